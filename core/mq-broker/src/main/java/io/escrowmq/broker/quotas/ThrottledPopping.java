package io.escrowmq.broker.quotas;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLeases;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Applies quotas to pops. A pop waits before it leases messages, because a delayed response would
 * use up the lease's time. Acknowledgements and lease changes are not throttled.
 */
record ThrottledPopping(PopServices popping, QuotaScope scope, RequestThrottler throttler)
    implements PopServices {

  @Override
  public CompletionStage<PopAnswer> pop(PopRequest request) {
    RateQuota quota = scope.ofRead(request.topic());
    if (quota == null) {
      return popping.pop(request);
    }
    return RequestThrottler.sharedRead(quota, () -> popWhenRepaid(request, quota));
  }

  private CompletionStage<PopAnswer> popWhenRepaid(PopRequest request, RateQuota quota) {
    return throttler.readWhenRepaid(
        quota,
        request.waitMs(),
        waitMs ->
            BrokerExceptions.unwrapped(
                popping
                    .pop(narrowed(request, quota, waitMs))
                    .thenApply(answer -> charged(quota, answer))));
  }

  private static PopRequest narrowed(PopRequest request, RateQuota quota, long waitMs) {
    return new PopRequest(
        request.connection(),
        request.consumerGroup(),
        request.topic(),
        request.queue(),
        request.stride(),
        quota.maxPopMessages(request.maxMessages()),
        request.invisibleMs(),
        // The connection recognizes a dropping consumer by its wait.
        request.connection().mayDropAtRetryLimit(request) ? Math.max(1, waitMs) : waitMs,
        request.subscription(),
        request.ordered(),
        request.attemptId(),
        request.batching(),
        request.reader());
  }

  private static PopAnswer charged(RateQuota quota, PopAnswer answer) {
    quota.take(answer.messages().size(), answer.messages().stream().mapToLong(Message::size).sum());
    return answer;
  }

  @Override
  public CompletionStage<List<Delivery.Outcome>> ack(
      String consumerGroup, List<Delivery> deliveries) {
    return popping.ack(consumerGroup, deliveries);
  }

  @Override
  public CompletionStage<Changed> changeInvisible(
      String consumerGroup, Delivery delivery, long invisibleMs) {
    return popping.changeInvisible(consumerGroup, delivery, invisibleMs);
  }

  @Override
  public CompletionStage<Changed> reportFailure(
      String consumerGroup, Delivery delivery, long invisibleMs, ConsumerFailure failure) {
    return popping.reportFailure(consumerGroup, delivery, invisibleMs, failure);
  }

  @Override
  public CompletionStage<Boolean> hasMessages(PopRequest request) {
    return popping.hasMessages(request);
  }

  @Override
  public CompletionStage<PopAnswer> peek(PopRequest request) {
    return popping.peek(request);
  }

  @Override
  public int waiting(String consumerGroup, String topic, int queue) {
    return popping.waiting(consumerGroup, topic, queue);
  }

  @Override
  public RequestModes modes() {
    return popping.modes();
  }

  @Override
  public PopLeases leases() {
    return popping.leases();
  }
}
