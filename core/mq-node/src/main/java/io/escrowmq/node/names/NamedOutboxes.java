package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The outbox services of a {@link NamedBroker}, with the queues and positions of that broker name.
 */
record NamedOutboxes(OutboxServices outboxes, NamedSendServices sending, int nameIndex)
    implements OutboxServices {

  @Override
  public CompletionStage<OutboxAppendResult> append(OutboxBatch batch) {
    return outboxes.append(
        new OutboxBatch(
            batch.lease().withBrokerNameIndex(nameIndex),
            batch.sequence(),
            batch.identity(),
            batch.messages().stream().map(sending::toInternal).toList()));
  }

  @Override
  public CompletionStage<OutboxPosition> claim(OutboxLease lease) {
    return outboxes.claim(lease.withBrokerNameIndex(nameIndex));
  }

  @Override
  public CompletionStage<Optional<List<Boolean>>> reconcile(
      OutboxLease lease, OutboxReconciliation request) {
    return outboxes.reconcile(lease.withBrokerNameIndex(nameIndex), request);
  }

  @Override
  public CompletionStage<SourceUse> probe(OutboxLease lease, long undecidedMs) {
    return outboxes.probe(lease.withBrokerNameIndex(nameIndex), undecidedMs);
  }

  @Override
  public CompletionStage<OutboxReport.Response> report(OutboxLease lease, OutboxReport report) {
    return outboxes.report(lease.withBrokerNameIndex(nameIndex), report);
  }

  @Override
  public CompletionStage<Void> wake(String source, String user) {
    return outboxes.wake(source, user);
  }

  @Override
  public CompletionStage<Boolean> awaitWake(OutboxLease lease, Duration wait) {
    return outboxes.awaitWake(lease.withBrokerNameIndex(nameIndex), wait);
  }

  @Override
  public OutboxAdmin admin() {
    return outboxes.admin();
  }
}
