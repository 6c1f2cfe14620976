package io.escrowmq.protocol.http.routing;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopLeases;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopRequest.Batching;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.RequestModes;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Lets a {@link io.escrowmq.spi.protocol.messages.PushSubscription} pop through a router. The
 * subscription has one pop at a time, and delivers or gives back the messages before the next pop.
 * Consumers settle messages by their receipts, not through this class.
 */
public final class PushPopAdapter implements PopServices, PopLeases {

  private final BrokerRouter router;
  private final HttpCaller caller;
  private final ReceiveCall request;
  private volatile String broker = "";

  public PushPopAdapter(BrokerRouter router, HttpCaller caller, ReceiveCall request) {
    this.router = router;
    this.caller = caller;
    this.request = request;
  }

  /** Returns the broker of the latest pop. */
  public String broker() {
    return broker;
  }

  @Override
  public CompletionStage<PopAnswer> pop(PopRequest pop) {
    ReceiveCall call =
        new ReceiveCall(
            request.group(),
            request.topic(),
            pop.maxMessages(),
            request.leaseMs(),
            pop.waitMs(),
            request.filter(),
            request.ordered(),
            "",
            Batching.PREFETCHED);
    return router
        .receive(caller, call, 1)
        .thenApply(batches -> {
          if (batches.isEmpty()) {
            return new PopAnswer(
                PopAnswer.Status.NOTHING_NEW, List.of(), new PopLease(0, 0, 0), 0, List.of());
          }
          broker = batches.getFirst().broker();
          return batches.getFirst().answer();
        });
  }

  @Override
  public PopLeases leases() {
    return this;
  }

  /** A closed subscription gives its undelivered messages back with this call. */
  @Override
  public CompletionStage<List<Delivery.Outcome>> hold(
      String consumerGroup, List<Delivery> deliveries, long invisibleMs) {
    router.release(caller, request, broker, deliveries);
    return completedFuture(Collections.nCopies(deliveries.size(), Delivery.Outcome.DONE));
  }

  @Override
  public CompletionStage<Delivery.Outcome> giveUp(String consumerGroup, Delivery delivery) {
    throw unsupported();
  }

  @Override
  public CompletionStage<List<Delivery.Outcome>> ack(
      String consumerGroup, List<Delivery> deliveries) {
    throw unsupported();
  }

  @Override
  public CompletionStage<Changed> changeInvisible(
      String consumerGroup, Delivery delivery, long invisibleMs) {
    throw unsupported();
  }

  @Override
  public CompletionStage<Boolean> hasMessages(PopRequest pop) {
    throw unsupported();
  }

  @Override
  public CompletionStage<PopAnswer> peek(PopRequest pop) {
    throw unsupported();
  }

  @Override
  public int waiting(String consumerGroup, String topic, int queue) {
    throw unsupported();
  }

  @Override
  public RequestModes modes() {
    throw unsupported();
  }

  private static UnsupportedOperationException unsupported() {
    return new UnsupportedOperationException("a push subscription only pops and gives back");
  }
}
