package io.escrowmq.saga.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.sagas.SagaWish;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SagaRowCodecTest {
  /** The saga of {@link #proposed}, as the first format has it. It has to be read for ever. */
  private static final String FORMAT_1 =
      "AQAgMzNlOWU3NGNjYTA5YWQwZmJmOGJlYjM1Y2IyNWI4ODUAAXMAAWsABnNlY3JldAAgOWU3MjUwYzdhNjM5"
          + "MjE5NTE3MGFhM2Y0ZmQzM2Q0OGEAAAAAAAAD6AIAAWEAAAxCRUZPUkVfUElWT1QAAAAAAAA27oAABURPSU5H"
          + "AAAAAAAAA+gAAAAAAAALuAAAAAEBAAdSRVNUSU5HAAFiAQAFUElWT1QAAAAAAAA27oAAB1dBSVRJTkcAAAAA"
          + "AAAAAAAAAAAAAAAAAAAAAAAABURPSU5HAAAAAAAAAAAAAAAAAAAAAAAAC7gABAAAAAAAAAPoAAdTVEFSVEVE"
          + "AAAAAAAAAAAAAAPoAARTRU5UAAFhAAJkbwAAAAAAAAfQAAZGQUlMRUQAAWEABGRvd24AAAAAAAAJxAAIUFJP"
          + "UE9TRUQAAWEAF2EgZG9uZSBieSBhbm46IHRpY2tldCA3AQAERE9ORQABYQACe30AA2FubgAIdGlja2V0IDcA"
          + "AAAAAAAJxAAAAAAAAPQk";

  private static SagaInstance proposed() {
    SagaInputMessage start =
        SagaMessageParserTest.read(
            """
            {"saga":"s","key":"k","steps":[{"name":"a","command":1},{"name":"b","command":2,"pivot":true}]}\
            """);
    SagaStateMachine.Effects first =
        new SagaStarter((SagaInputMessage.Start) start, new StartProperties("", false), "secret")
            .start("33e9e74cca09ad0fbf8beb35cb25b885", SagaTime.at(1_000));
    SagaInstance sagaInstance = first.saga();
    PayloadStore payloadStore = key -> Optional.ofNullable(first.payloads().get(key));
    var _ =
        new SagaStateMachine(sagaInstance, payloadStore, SagaTime.at(2_000))
            .answer(
                new SagaInputMessage.Answer(
                    CommandToken.of(sagaInstance, 0, StepAction.DO),
                    SagaInputMessage.Result.FAILED,
                    "down",
                    false,
                    "",
                    new SagaInputMessage.Options(0, 1_000, "", "")));
    var _ =
        new OperatorActions(
                new SagaStateMachine(sagaInstance, payloadStore, SagaTime.at(2_500)),
                Optional.of(Duration.ofMinutes(1)))
            .execute(new SagaWish(SagaWish.Kind.DONE, "a", "{}"), "ann", "ticket 7");
    return sagaInstance;
  }

  @Test
  void aSagaOfTheFirstFormatGoesOn() {
    assertThat(Base64.getEncoder().encodeToString(SagaRowCodec.write(proposed())))
        .isEqualTo(FORMAT_1);

    SagaInstance sagaInstance = SagaRowCodec.read(Base64.getDecoder().decode(FORMAT_1));
    assertThat(sagaInstance).usingRecursiveComparison().isEqualTo(proposed());
    assertThat(
            new SagaStateMachine(sagaInstance, _ -> Optional.of("1"), SagaTime.at(3_000))
                .tick(0)
                .messages())
        .singleElement()
        .extracting(SagaMessages.OutgoingMessage::body)
        .isEqualTo(
"""
{"saga":"s","key":"k","step":"a","id":"b07f7593cd1024844ca3919afddf9277",\
"action":"do","place":"before-pivot",\
"token":"33e9e74cca09ad0fbf8beb35cb25b885-0-do-9a1de1fd6d9b386d9e8ee8e166186144","attempt":2,"command":1}\
""");
  }

  @Test
  void optionalFieldsFollowThoseOfTheFirstRelease() {
    SagaInstance extended = proposed();
    extended.hasHeaders = true;
    extended.steps.get(1).limitIsExplicit = true;
    byte[] row = SagaRowCodec.write(extended);

    assertThat(HexFormat.of().formatHex(row))
        .isEqualTo(
            HexFormat.of().formatHex(Base64.getDecoder().decode(FORMAT_1))
                + "01"
                + "00"
                + "0000000000000002");
    assertThat(SagaRowCodec.read(row)).usingRecursiveComparison().isEqualTo(extended);
  }

  @Test
  void theFieldsOfARewindFollowThoseOfRelease110() {
    SagaInstance restored = proposed();
    restored.rewoundAtMs = 4_096;
    restored.steps.getFirst().rechecked = true;
    byte[] row = SagaRowCodec.write(restored);

    assertThat(HexFormat.of().formatHex(row))
        .isEqualTo(
            HexFormat.of().formatHex(Base64.getDecoder().decode(FORMAT_1))
                + "00000000000000000000"
                + "0000000000001000"
                + "0000000000000001");
    assertThat(SagaRowCodec.read(row)).usingRecursiveComparison().isEqualTo(restored);
  }

  @Test
  void theCauseFollowsTheFieldsOfRelease120() {
    SagaInstance cancelled = proposed();
    cancelled.undo.cause = UndoCause.CANCELLED;
    cancelled.undo.cancelReason = "no";

    byte[] row = SagaRowCodec.write(cancelled);

    assertThat(HexFormat.of().formatHex(row))
        .isEqualTo(
            HexFormat.of().formatHex(Base64.getDecoder().decode(FORMAT_1))
                + "00000000000000000000"
                + "0000000000000000"
                + "000943414e43454c4c4544"
                + "00026e6f"
                + "0000");
    assertThat(SagaRowCodec.read(row)).usingRecursiveComparison().isEqualTo(cancelled);
  }

  /** Without its cause, a saga is written as release 1.2.0 writes it. */
  @ParameterizedTest
  @CsvSource({
    "REFUSED, true",
    "REFUSED, false",
    "TIMED_OUT, true",
    "TIMED_OUT, false",
    "CANCELLED, true",
    "CANCELLED, false"
  })
  void aSagaThatRelease120HasTurnedBackGetsItsCause(UndoCause cause, boolean hasNotes) {
    SagaInstance saga = proposed();
    var stateMachine = new SagaStateMachine(saga, _ -> Optional.of("1"), SagaTime.at(9_000_000));
    switch (cause) {
      case REFUSED -> stateMachine.refused(saga.steps.getFirst(), "full", true);
      case TIMED_OUT -> stateMachine.tick(0);
      case CANCELLED -> new SagaCancellation(stateMachine).execute("no");
    }
    saga.undo.cause = null;
    saga.notes.removeIf(_ -> !hasNotes);

    assertThat(SagaRowCodec.read(SagaRowCodec.write(saga)).undo.cause).isEqualTo(cause);
  }

  @Test
  void aNewerFormatIsRefused() {
    assertThatThrownBy(() -> SagaRowCodec.read(new byte[] {2}))
        .hasMessageContaining("newer server");
  }
}
