package io.escrowmq.broker.checkpoints;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse.Status;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CheckpointStateMachineTest {
  private final CheckpointStateMachine state =
      new CheckpointStateMachine(new CheckpointRow(0, 1, 1, 0, 0, Set.of("original")), 0);

  @Test
  void aCopyIsNotAdmittedByACheckpointThatTheOriginalPresentsLate() {
    assertThat(present("copy", 2)).isEqualTo(Status.WAIT);
    assertThat(present("second", 2)).isEqualTo(Status.WAIT);
    assertThat(present("original", 2)).isEqualTo(Status.ACCEPTED);

    assertThat(present("copy", 2)).isEqualTo(Status.WAIT);
    assertThat(state.needsCheckpoint(request("original", 2))).isTrue();
    assertThat(present("original", 3)).isEqualTo(Status.ACCEPTED);
    assertThat(present("second", 3)).isEqualTo(Status.ACCEPTED);
    assertThat(present("copy", 2)).isEqualTo(Status.BEHIND);
  }

  private Status present(String member, long sequence) {
    CheckpointStateMachine.Decision decision = state.decide(request(member, sequence), 0, 0);
    state.onStored(decision.row(), 0);
    return decision.status();
  }

  /** A checkpoint's id is its sequence. */
  private static CheckpointRequest request(String member, long sequence) {
    return new CheckpointRequest(
        "credits",
        Set.of("transfers"),
        "broker-a",
        "",
        "db",
        member,
        CheckpointRequest.Action.POLL,
        new InboxCheckpoint(0, sequence, sequence, ""),
        false,
        0,
        "",
        CheckpointRequest.NO_REBUILDS);
  }
}
