package io.escrowmq.protocol.http.shard;

import io.escrowmq.http.api.ReceiveOrder;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.Subscription;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's request for messages from any queue; see {@link PopRequest}.
 *
 * @param ordered whether the consumer asks for order; null for the group's setting
 * @param pushed whether each message costs a credit of a push consumer
 */
public record ReceiveCall(
    String group,
    String topic,
    int maxMessages,
    long leaseMs,
    long waitMs,
    Optional<Subscription> filter,
    @Nullable Boolean ordered,
    String attemptId,
    boolean pushed) {

  /** Returns a request for the available messages, up to the given number. */
  public ReceiveCall withoutWait(int messages) {
    return new ReceiveCall(group, topic, messages, leaseMs, 0, filter, ordered, attemptId, pushed);
  }

  /** Returns a request that is equal for all consumers that wait for the same messages. */
  public ReceiveCall asWatch(long watchMs) {
    return new ReceiveCall(group, topic, 1, 1, watchMs, filter, ordered, "", false);
  }

  CompletionStage<LeasedBatch> pop(ShardEndpoint shard, HttpCaller caller) {
    return caller
        .services()
        .consuming()
        .popping()
        .pop(toPop(caller))
        .thenApply(answer -> {
          LeasedBatch batch = LeasedBatch.of(caller.services().identity().name(), answer);
          if (pushed) {
            batch
                .deliveries()
                .forEach(it -> shard.credits().spend(group, it, Duration.ofMillis(leaseMs)));
          }
          return batch;
        });
  }

  PopRequest toPop(HttpCaller caller) {
    boolean inOrder = ReceiveOrder.isOrdered(caller.services(), group, ordered);
    return new PopRequest(
        caller,
        group,
        topic,
        PopRequest.ANY_QUEUE,
        QueueStride.ALL,
        maxMessages,
        leaseMs,
        waitMs,
        false,
        filter,
        inOrder,
        attemptId);
  }
}
