package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.saga.coordinator.OperatorActions;
import io.escrowmq.saga.coordinator.SagaCancellation;
import io.escrowmq.saga.coordinator.SagaInputMessage;
import io.escrowmq.saga.coordinator.SagaMessageParser;
import io.escrowmq.saga.coordinator.SagaMessages;
import io.escrowmq.saga.coordinator.SagaRowCodec;
import io.escrowmq.saga.coordinator.SagaStarter;
import io.escrowmq.saga.coordinator.SagaStateMachine;
import io.escrowmq.saga.coordinator.SagaTime;
import io.escrowmq.saga.coordinator.StartProperties;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Simulates the server's side of one saga. The saga is encoded to its stored row and decoded again
 * between any two events. Methods return the commands that the server sends.
 */
final class PlayedSaga {
  private static final String ID = "0".repeat(32);

  private final Map<String, String> payloads = new HashMap<>();
  private final List<String> conflicts = new ArrayList<>();
  private final NavigableSet<Long> timers = new TreeSet<>();
  private byte[] row = {};
  private long nowMs = 1;
  private long rewoundAtMs;
  private SagaEnd end;
  private boolean mustBeUndone;

  /** Returns an action that restores the present state of the saga. */
  Runnable backUp() {
    byte[] savedRow = row;
    Map<String, String> savedPayloads = Map.copyOf(payloads);
    List<Long> savedTimers = List.copyOf(timers);
    return () -> {
      row = savedRow;
      payloads.clear();
      payloads.putAll(savedPayloads);
      timers.clear();
      timers.addAll(savedTimers);
      end = null;
      mustBeUndone = false;
      rewoundAtMs = ++nowMs;
    };
  }

  List<String> start(String body) {
    Optional<String> cancelReason =
        row.length == 0
            ? Optional.empty()
            : Optional.of(saga().earlyCancellations().getFirst().reason());
    return write(
        new SagaStarter(
                (SagaInputMessage.Start) read(body), new StartProperties("", false), "secret")
            .start(ID, SagaTime.at(nowMs), rewoundAtMs, cancelReason));
  }

  List<String> cancel(String body) {
    SagaInputMessage.Cancel cancel = (SagaInputMessage.Cancel) read(body);
    if (row.length == 0) {
      return write(SagaCancellation.keepUntilStart(ID, cancel, "", List.of(), SagaTime.at(nowMs)));
    }
    SagaCancellation.Result result = new SagaCancellation(turn()).execute(cancel.reason());
    mustBeUndone |= result.cancellation() == SagaDesk.Cancellation.ACCEPTED;
    return write(result.effects());
  }

  /** Whether the server has accepted a cancellation. */
  boolean mustBeUndone() {
    return mustBeUndone;
  }

  List<String> startAgain(String body) {
    return write(
        new SagaStarter((SagaInputMessage.Start) read(body), new StartProperties("", true), "other")
            .startAgain(turn()));
  }

  String report() {
    return SagaMessages.report(saga(), key -> Optional.ofNullable(payloads.get(key)));
  }

  List<String> answer(String body) {
    SagaInputMessage.Answer answer = (SagaInputMessage.Answer) read(body);
    assertThat(answer.token().isOf(saga())).isTrue();
    return write(turn().answer(answer));
  }

  List<String> pass(Duration time) {
    nowMs += time.toMillis();
    if (timers.isEmpty() || timers.first() > nowMs) {
      return List.of();
    }
    timers.removeFirst();
    return write(turn().tick(0));
  }

  /**
   * Fires the saga's next timer. A parked saga has no timer, so it gets an operator's retry
   * instead.
   */
  List<String> retry() {
    if (saga().status() == SagaStatus.PARKED) {
      return steer(SagaWish.Kind.RETRY);
    }
    return pass(Duration.ofMillis(Math.max(0, timers.first() - nowMs)));
  }

  /** Whether the saga is parked with the request to look up the end that the application knows. */
  boolean asksForTheReportedEnd() {
    return saga().status() == SagaStatus.PARKED
        && toString().contains("while its first command was composed");
  }

  List<String> turnBack() {
    return steer(SagaWish.Kind.TURN_BACK);
  }

  private List<String> steer(SagaWish.Kind kind) {
    Optional<SagaStateMachine.Effects> effects =
        new OperatorActions(turn(), Optional.empty())
            .execute(SagaWish.of(kind), "ann", "test")
            .effects();
    return effects.isEmpty() ? List.of() : write(effects.get());
  }

  /** Returns the saga's end, or null while the saga is open. */
  SagaEnd end() {
    return end;
  }

  List<String> conflicts() {
    return conflicts;
  }

  private static SagaInputMessage read(String body) {
    return SagaMessageParser.read(ByteBuffer.wrap(body.getBytes(UTF_8)), 0);
  }

  private io.escrowmq.saga.coordinator.SagaInstance saga() {
    return SagaRowCodec.read(row);
  }

  private SagaStateMachine turn() {
    return new SagaStateMachine(
            saga(), key -> Optional.ofNullable(payloads.get(key)), SagaTime.at(nowMs))
        .after(rewoundAtMs);
  }

  private List<String> write(SagaStateMachine.Effects effects) {
    if (effects.changed()) {
      row = SagaRowCodec.write(effects.saga());
      assertThat(row.length).isLessThan(effects.saga().maxRowBytes());
    }
    payloads.putAll(effects.payloads());
    conflicts.addAll(effects.conflicts());
    if (effects.timerAtMs() != io.escrowmq.saga.coordinator.SagaInstance.NEVER) {
      timers.add(effects.timerAtMs());
    }
    List<String> commands = new ArrayList<>();
    for (SagaMessages.OutgoingMessage outgoingMessage : effects.messages()) {
      assertThat(end).as("nothing is sent after the end").isNull();
      if (outgoingMessage.topic().endsWith("-ended")) {
        end = SagaEnd.parse(outgoingMessage.body());
      } else {
        commands.add(outgoingMessage.body());
      }
    }
    return commands;
  }

  @Override
  public String toString() {
    return saga().details(_ -> Optional.empty(), nowMs).toString();
  }
}
