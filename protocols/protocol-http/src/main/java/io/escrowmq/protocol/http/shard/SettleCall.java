package io.escrowmq.protocol.http.shard;

import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.Delivery.Outcome;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.CommittedRow;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's action on messages that one broker has leased.
 *
 * @param timeMs the new lease, or the delay of a retry, where 0 stands for the group's backoff
 * @param error the consumer's description of its failure, or empty
 * @param rows the rows that the consumer has committed; null from a server of release 1.2
 */
public record SettleCall(
    Kind kind,
    String group,
    List<Delivery> deliveries,
    long timeMs,
    String error,
    @Nullable List<CommittedRow> rows) {

  /** The actions. */
  public enum Kind {
    ACK,
    EXTEND,
    RETRY,
    DEAD
  }

  /** Returns one outcome for each delivery. */
  CompletionStage<List<Outcome>> run(ShardEndpoint shard, HttpCaller caller) {
    if (kind == Kind.ACK && rows != null && !rows.isEmpty()) {
      caller.services().offsets().verification().expect(group, rows);
    }
    return apply(caller.services().consuming().popping())
        .thenApply(outcomes -> {
          if (kind == Kind.EXTEND) {
            shard.credits().extended(group, deliveries, Duration.ofMillis(timeMs));
          } else {
            shard.credits().settled(group, deliveries);
          }
          return outcomes;
        });
  }

  private CompletionStage<List<Outcome>> apply(PopServices popping) {
    ConsumerFailure failure = new ConsumerFailure("", error);
    return switch (kind) {
      case ACK -> popping.ack(group, deliveries);
      case EXTEND -> popping.leases().hold(group, deliveries, timeMs);
      case RETRY ->
          each(delivery ->
              popping
                  .reportFailure(group, delivery, timeMs, failure)
                  .thenApply(PopServices.Changed::outcome));
      case DEAD -> each(delivery -> popping.leases().giveUp(group, delivery, failure));
    };
  }

  private CompletionStage<List<Outcome>> each(Function<Delivery, CompletionStage<Outcome>> action) {
    List<CompletableFuture<Outcome>> outcomes =
        deliveries.stream().map(delivery -> action.apply(delivery).toCompletableFuture()).toList();
    return CompletableFuture.allOf(outcomes.toArray(CompletableFuture[]::new))
        .thenApply(_ -> outcomes.stream().map(CompletableFuture::join).toList());
  }
}
