package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.QueueHandover;
import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The consume services of a {@link NamedBroker}, which translate queue numbers to and from the
 * underlying broker.
 */
record NamedConsumeServices(BrokerServices broker, QueueNumberMapping queueNumberMapping)
    implements ConsumeServices {

  @Override
  public CompletionStage<PullAnswer> pull(PullRequest request) {
    return translated(request, broker.consuming()::pull);
  }

  @Override
  public CompletionStage<PullAnswer> pullRecordBatches(PullRequest request) {
    return translated(request, broker.consuming()::pullRecordBatches);
  }

  private CompletionStage<PullAnswer> translated(
      PullRequest request, Function<PullRequest, CompletionStage<PullAnswer>> pull) {
    return pull.apply(
            new PullRequest(
                new NamedConnection(request.connection(), queueNumberMapping),
                request.clientId(),
                request.consumerGroup(),
                queueNumberMapping.toInternal(request.queue()),
                request.offset(),
                request.maxMessages(),
                request.maxBytes(),
                request.commitOffset(),
                request.suspendMs(),
                request.subscription(),
                request.subscriptionVersion(),
                request.reader()))
        .thenApply(answer ->
            new PullAnswer(
                answer.status(),
                queueNumberMapping.toExternal(answer.messages()),
                answer.nextOffset(),
                answer.bounds(),
                answer.source(),
                answer.flags()));
  }

  @Override
  public PopServices popping() {
    return new NamedPopServices(broker.consuming().popping(), queueNumberMapping);
  }

  @Override
  public ProgressReport.Result report(ProgressReport report) {
    return broker
        .consuming()
        .report(
            report.withQueue(
                new NamedConnection(report.connection(), queueNumberMapping),
                queueNumberMapping.toInternal(report.queue())));
  }

  @Override
  public Set<QueueId> lock(String consumerGroup, String clientId, Collection<QueueId> queues) {
    return queueNumberMapping.toExternal(
        broker.consuming().lock(consumerGroup, clientId, queueNumberMapping.toInternal(queues)));
  }

  @Override
  public void unlock(String consumerGroup, String clientId, Collection<QueueId> queues) {
    broker.consuming().unlock(consumerGroup, clientId, queueNumberMapping.toInternal(queues));
  }

  @Override
  public QueueHandover handover() {
    return new NamedHandover(broker.consuming().handover(), queueNumberMapping);
  }

  /** Passes rebalance events to the underlying broker, with translated queue numbers. */
  private record NamedHandover(QueueHandover delegate, QueueNumberMapping queueNumberMapping)
      implements QueueHandover {

    @Override
    public void shares(String consumerGroup, String clientId) {
      delegate.shares(consumerGroup, clientId);
    }

    @Override
    public void committed(String consumerGroup, String clientId, QueueId queue) {
      delegate.committed(consumerGroup, clientId, queueNumberMapping.toInternal(queue));
    }

    @Override
    public CompletionStage<Void> turn(String consumerGroup, String clientId, QueueId queue) {
      return delegate.turn(consumerGroup, clientId, queueNumberMapping.toInternal(queue));
    }
  }
}
