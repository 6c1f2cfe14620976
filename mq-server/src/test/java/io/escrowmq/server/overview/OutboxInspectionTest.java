package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import org.junit.jupiter.api.Test;

final class OutboxInspectionTest {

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
}
