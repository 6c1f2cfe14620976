package io.escrowmq.stream.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteReader;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The bytes of requests and responses, which libraries and servers of release 1.2 share. */
final class RequestFormatsTest {
  private static ByteReader hex(String text) {
    return new ByteReader(HexFormat.of().parseHex(text));
  }

  @Test
  void aCommitMayOmitTheProperties() {
    assertThat(Commit.read(hex("0261026200" + "02" + "026f0000000000" + "00")).outputs())
        .singleElement()
        .satisfies(it -> {
          assertThat(it.name()).isEqualTo("o");
          assertThat(it.properties()).isEmpty();
        });
  }

  @Test
  void aResponseBeginsWithTheFieldsOfFormatOne() {
    ReadEvents.Answer answer =
        new ReadEvents.Answer(
            3, 1, 2, List.of(), List.of(), 2, List.of(new ReadEvents.Writer("t", "w", -5)), 0);
    assertThat(HexFormat.of().formatHex(answer.bytes())).startsWith("0602040000");
    assertThat(ReadEvents.Answer.read(new ByteReader(answer.bytes()))).isEqualTo(answer);
  }

  @Test
  void incarnationsAreTheLastFields() {
    String request = "0261026200020200" + "0001000002";
    String response = "0602040000" + "0400";

    ReadEvents asking = ReadEvents.read(hex(request + "02" + "0002690e"));
    assertThat(asking.options().positions()).containsExactly(new ReadEvents.Position(0, "i", 7));
    assertThat(HexFormat.of().formatHex(asking.bytes())).isEqualTo(request + "020002690e");

    ReadEvents.Answer answer = ReadEvents.Answer.read(hex(response + "026a" + "02" + "000a"));
    assertThat(answer.incarnation()).isEqualTo("j");
    assertThat(answer.lost()).containsExactly(new ReadEvents.LostPosition(0, 5));
    assertThat(HexFormat.of().formatHex(answer.bytes())).isEqualTo(response + "026a02000a");
  }

  @Test
  void pastDelaysFollowTheLostPositions() {
    String response = "0602040000" + "0400" + "0000" + "02" + "0274" + "02" + "0a0e";

    ReadEvents.Answer answer = ReadEvents.Answer.read(hex(response));

    assertThat(answer.delays())
        .containsExactly(new DelayHistory("t", List.of(new DelayHistory.Delay(5, 7))));
    assertThat(HexFormat.of().formatHex(answer.bytes())).isEqualTo(response);
  }

  @Test
  void theAppendedFieldsComeBack() {
    ReadEvents request =
        new ReadEvents(
            "a",
            "b",
            0,
            1,
            true,
            List.of(),
            new ReadEvents.Options(
                List.of("t"),
                0,
                List.of(new ReadEvents.Report(TaskName.partition(1), Map.of("f", Long.MIN_VALUE))),
                "why"));
    assertThat(ReadEvents.read(new ByteReader(request.bytes()))).isEqualTo(request);

    List<Commit.Output> outputs =
        List.of(
            new Commit.Output("o", false, 0, "", 0, new byte[0]),
            new Commit.Output("o", false, 0, "", 0, new byte[0], "p"));
    assertThat(
            Commit.read(new ByteReader(new Commit("a", "b", List.of(), outputs, List.of()).bytes()))
                .outputs())
        .map(Commit.Output::properties)
        .containsExactly("", "p");

    PackedEvents events =
        PackedEvents.of(
            List.of(
                new ReadEvents.Event(1, 2, 0, "", "", new byte[1]),
                new ReadEvents.Event(1, 2, 0, "", "", new byte[1], 3, "p")));
    assertThat(events.get(0).properties()).isEmpty();
    assertThat(events.get(1).properties()).isEqualTo("p");
    assertThat(events.get(1).sequence()).isEqualTo(3);
  }

  @Test
  void theFlagThatDeletesRemovedStoresIsSentOnlyIfItIsSet() {
    Layout layout = new Layout("1", List.of("b"), 32, true);
    Plan plan = new Plan(List.of("i"), List.of(), List.of(), "t", "d");
    String withoutFlag = "0261" + "02" + "02310202624002" + "020269000002740264" + "0202690e";
    Map.of(false, withoutFlag, true, withoutFlag + "02")
        .forEach((deletes, bytes) -> {
          Open request =
              new Open(
                  "a", Optional.of(new Open.Definition(layout, plan, Map.of("i", 7L), deletes)));
          assertThat(HexFormat.of().formatHex(request.bytes())).isEqualTo(bytes);
          assertThat(Open.read(hex(bytes))).isEqualTo(request);
        });
  }
}
