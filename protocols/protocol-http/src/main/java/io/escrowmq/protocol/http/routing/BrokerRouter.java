package io.escrowmq.protocol.http.routing;

import io.escrowmq.http.api.routing.TransactionCall;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.LeasedBatch;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.protocol.http.shard.SendCall;
import io.escrowmq.protocol.http.shard.ShardOperation;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.netty.channel.Channel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The brokers behind a listener: one broker, or all shards of a cluster. Methods may block unless
 * stated otherwise. Thread-safe.
 */
public interface BrokerRouter {

  /** Returns the brokers' names, indexed by shard. Does not block. */
  List<String> brokers();

  /** Whether a load balancer should send requests here. */
  boolean isReady();

  /** Calls a shard once. Throws nothing. */
  <Q, R> CompletableFuture<R> call(
      int shard, ShardOperation<Q, R> operation, HttpCaller caller, Q request);

  /** Like {@link #call}, but waits a few seconds for a shard that is moving. */
  <Q, R> CompletableFuture<R> callWhenServed(
      int shard, ShardOperation<Q, R> operation, HttpCaller caller, Q request);

  /**
   * Stores messages in the given order, and returns the result of each. Does not block, and does
   * not use the bodies afterwards.
   */
  List<CompletableFuture<SentOnce>> send(HttpCaller caller, List<SendCall> messages);

  /** Throws if a shard of this server, if there is one, would refuse the message. Never blocks. */
  void check(HttpCaller caller, SendCall message);

  /**
   * Leases messages. No batch of the result is empty.
   *
   * @param maxBatches the maximum number of brokers that lease messages
   */
  CompletionStage<List<LeasedBatch>> receive(
      HttpCaller caller, ReceiveCall request, int maxBatches);

  /** Runs a request about a transaction on the transaction's broker. */
  <R> CompletionStage<R> transaction(HttpCaller caller, TransactionCall<R> call);

  /**
   * Returns the function that counts a connection against the quota of each request's user. The
   * function does not block, and throws or fails beyond the quota.
   */
  Function<HttpCaller, CompletableFuture<?>> connectionQuota(Channel connection);

  /** Gives back messages that did not reach their consumer. After a failure, the leases expire. */
  default void release(
      HttpCaller caller, ReceiveCall request, String broker, List<Delivery> deliveries) {
    var _ =
        callWhenServed(
            brokers().indexOf(broker),
            ShardOperations.RELEASE,
            caller,
            new ShardOperations.Undelivered(request, deliveries));
  }

  /** Returns the error for a consumer that may not wait. */
  static BrokerException tooManyWaiting() {
    return new BrokerException(
        ErrorCode.OVERLOADED,
        "No message is available, and too many consumers are waiting",
        "Retry later, or without 'waitMs'.");
  }
}
