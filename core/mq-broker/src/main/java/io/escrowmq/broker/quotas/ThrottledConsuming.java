package io.escrowmq.broker.quotas;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.QueueHandover;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Applies quotas to pulls. A pull is served at once and its response is delayed, because the offset
 * that a pull commits would be stale after a wait.
 */
record ThrottledConsuming(ConsumeServices consuming, QuotaScope scope, RequestThrottler throttler)
    implements ConsumeServices {

  /**
   * The default byte limit of a pull that sets none. A quota may lower the limit of such a pull,
   * but never raises it above this default.
   */
  private static final int MAX_IMPLICIT_PULL_BYTES = BrokerSettings.Limits.DEFAULT.pullBytes();

  @Override
  public CompletionStage<PullAnswer> pull(PullRequest request) {
    return throttled(request, consuming::pull);
  }

  @Override
  public CompletionStage<PullAnswer> pullRecordBatches(PullRequest request) {
    return throttled(request, consuming::pullRecordBatches);
  }

  private CompletionStage<PullAnswer> throttled(
      PullRequest request, Function<PullRequest, CompletionStage<PullAnswer>> pull) {
    RateQuota quota = scope.ofRead(request.queue().topic());
    if (quota == null) {
      return pull.apply(request);
    }
    if (quota.isExhausted()) {
      return throttler.refuse(quota);
    }
    return RequestThrottler.sharedRead(
        quota,
        () ->
            BrokerExceptions.unwrapped(
                pull.apply(narrowed(request, quota))
                    .thenCompose(answer ->
                        throttler.after(charge(quota, request, answer)).thenApply(_ -> answer))));
  }

  private static PullRequest narrowed(PullRequest request, RateQuota quota) {
    int maxBytes = quota.maxReadBytes(request.maxBytes());
    boolean implicit =
        request.maxBytes() == Integer.MAX_VALUE && maxBytes > MAX_IMPLICIT_PULL_BYTES;
    return new PullRequest(
        request.connection(),
        request.clientId(),
        request.consumerGroup(),
        request.queue(),
        request.offset(),
        quota.maxReadMessages(request.maxMessages()),
        implicit ? request.maxBytes() : maxBytes,
        request.commitOffset(),
        request.suspendMs(),
        request.subscription(),
        request.subscriptionVersion(),
        request.reader());
  }

  private static long charge(RateQuota quota, PullRequest request, PullAnswer answer) {
    long messages = 0;
    long bytes = 0;
    for (Message record : answer.messages()) {
      // The first record batch may begin before the requested offset.
      messages +=
          RecordBatch.messageCount(record) - Math.max(0, request.offset() - record.queueOffset());
      bytes += record.size();
    }
    return messages == 0 ? 0 : quota.charge(messages, bytes);
  }

  @Override
  public ProgressReport.Result report(ProgressReport report) {
    return consuming.report(report);
  }

  @Override
  public Set<QueueId> lock(String consumerGroup, String clientId, Collection<QueueId> queues) {
    return consuming.lock(consumerGroup, clientId, queues);
  }

  @Override
  public void unlock(String consumerGroup, String clientId, Collection<QueueId> queues) {
    consuming.unlock(consumerGroup, clientId, queues);
  }

  @Override
  public PopServices popping() {
    return new ThrottledPopping(consuming.popping(), scope, throttler);
  }

  @Override
  public QueueHandover handover() {
    return consuming.handover();
  }
}
