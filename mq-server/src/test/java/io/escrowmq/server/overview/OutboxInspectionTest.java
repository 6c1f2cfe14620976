package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.intake.IntakeStatus;
import io.escrowmq.broker.intake.TableStall;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import io.escrowmq.spi.storage.IntakeFigures;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class OutboxInspectionTest {
  @Test
  void anIntakeHasTheFindingsOfAnOutbox() {
    assertThat(problems(60_000, 0, 9_999)).isEmpty();
    assertThat(problems(0, 1, 0)).containsOnlyKeys(Code.OUTBOX_REJECTED);
    assertThat(problems(60_001, 0, 0)).containsOnlyKeys(Code.OUTBOX_NOT_SENDING);
    assertThat(problems(60_001, 1, 10_000))
        .containsOnlyKeys(Code.OUTBOX_NOT_SENDING, Code.OUTBOX_REJECTED)
        .containsValue("The server cannot send the rows of intake bank: locked out");
  }

  @Test
  void aRunningRelayThatHasStoppedKeepingIsReported() {
    OutboxLease lease = new OutboxLease("bank", 2, "receiver");
    OutboxStatus.Keeping stopped = new OutboxStatus.Keeping(0, true);
    assertThat(
            OutboxInspection.problemsOf(
                new OutboxStatus(lease, OutboxReport.NONE, 0, false, stopped)))
        .containsOnlyKeys(OutboxProblem.OUTBOX_NOT_KEEPING);
    assertThat(
            OutboxInspection.problemsOf(
                new OutboxStatus(lease, OutboxReport.NONE, 0, true, stopped)))
        .containsOnlyKeys(OutboxProblem.OUTBOX_SILENT);
  }

  private static Map<Code, String> problems(long oldestMs, long rejectedRows, long stalledMs) {
    return OutboxInspection.problemsOfIntake(
        new IntakeStatus(
            "bank",
            new IntakeFigures(1, oldestMs, rejectedRows),
            stalledMs == 0
                ? Optional.empty()
                : Optional.of(new TableStall("locked out", stalledMs))));
  }
}
