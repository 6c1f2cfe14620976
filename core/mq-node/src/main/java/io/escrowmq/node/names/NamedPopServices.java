package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLeases;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The POP services of a {@link NamedBroker}, which deliver only from the queues of that broker
 * name.
 */
record NamedPopServices(PopServices delegate, QueueNumberMapping queueNumberMapping)
    implements PopServices {

  @Override
  public CompletionStage<PopAnswer> pop(PopRequest request) {
    return delegate.pop(toInternal(request)).thenApply(this::toExternal);
  }

  @Override
  public CompletionStage<List<Delivery.Outcome>> ack(
      String consumerGroup, List<Delivery> deliveries) {
    return delegate.ack(consumerGroup, deliveries.stream().map(this::toInternal).toList());
  }

  @Override
  public CompletionStage<Changed> changeInvisible(
      String consumerGroup, Delivery delivery, long invisibleMs) {
    return delegate.changeInvisible(consumerGroup, toInternal(delivery), invisibleMs);
  }

  @Override
  public CompletionStage<Changed> reportFailure(
      String consumerGroup, Delivery delivery, long invisibleMs, ConsumerFailure failure) {
    return delegate.reportFailure(consumerGroup, toInternal(delivery), invisibleMs, failure);
  }

  @Override
  public CompletionStage<Boolean> hasMessages(PopRequest request) {
    return delegate.hasMessages(toInternal(request));
  }

  @Override
  public CompletionStage<PopAnswer> peek(PopRequest request) {
    return delegate.peek(toInternal(request)).thenApply(this::toExternal);
  }

  /**
   * Counts the waiting POP requests. A request for any queue is counted under every broker name,
   * whichever name received it.
   */
  @Override
  public int waiting(String consumerGroup, String topic, int queue) {
    return delegate.waiting(consumerGroup, topic, innerQueue(queue));
  }

  @Override
  public RequestModes modes() {
    return delegate.modes();
  }

  @Override
  public PopLeases leases() {
    return new Leases(delegate.leases(), this);
  }

  private record Leases(PopLeases leases, NamedPopServices name) implements PopLeases {

    @Override
    public CompletionStage<List<Delivery.Outcome>> hold(
        String consumerGroup, List<Delivery> deliveries, long invisibleMs) {
      return leases.hold(
          consumerGroup, deliveries.stream().map(name::toInternal).toList(), invisibleMs);
    }

    @Override
    public CompletionStage<Delivery.Outcome> giveUp(String consumerGroup, Delivery delivery) {
      return giveUp(consumerGroup, delivery, ConsumerFailure.UNKNOWN);
    }

    @Override
    public CompletionStage<Delivery.Outcome> giveUp(
        String consumerGroup, Delivery delivery, ConsumerFailure failure) {
      return leases.giveUp(consumerGroup, name.toInternal(delivery), failure);
    }

    @Override
    public CompletionStage<Changed> suspend(
        String consumerGroup, Delivery delivery, long invisibleMs) {
      return leases.suspend(consumerGroup, name.toInternal(delivery), invisibleMs);
    }
  }

  private int innerQueue(int queue) {
    return queue == PopRequest.ANY_QUEUE ? queue : queueNumberMapping.toInternal(queue);
  }

  private PopRequest toInternal(PopRequest request) {
    return new PopRequest(
        new NamedConnection(request.connection(), queueNumberMapping),
        request.consumerGroup(),
        request.topic(),
        innerQueue(request.queue()),
        new QueueStride(queueNumberMapping.index(), queueNumberMapping.count()),
        request.maxMessages(),
        request.invisibleMs(),
        request.waitMs(),
        request.subscription(),
        request.ordered(),
        request.attemptId(),
        request.batching(),
        request.reader());
  }

  private Delivery toInternal(Delivery delivery) {
    QueueId queue = queueNumberMapping.toInternal(delivery.queue());
    return new Delivery(queue, delivery.offset(), delivery.popTimeMs(), delivery.generation());
  }

  private PopAnswer toExternal(PopAnswer answer) {
    return new PopAnswer(
        answer.status(),
        queueNumberMapping.toExternal(answer.messages()),
        answer.lease(),
        answer.rest(),
        answer.sources());
  }
}
