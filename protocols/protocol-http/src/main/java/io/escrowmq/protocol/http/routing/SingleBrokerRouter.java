package io.escrowmq.protocol.http.routing;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.http.api.routing.TransactionCall;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.LeasedBatch;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.protocol.http.shard.SendCall;
import io.escrowmq.protocol.http.shard.ShardEndpoint;
import io.escrowmq.protocol.http.shard.ShardOperation;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.protocol.net.ConnectionQuotaSlots;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Passes every request to the listener's own broker. */
public record SingleBrokerRouter(ShardEndpoint endpoint) implements BrokerRouter {

  @Override
  public List<String> brokers() {
    return List.of(endpoint.services().identity().name());
  }

  @Override
  public boolean isReady() {
    return endpoint.services().operations().isReady();
  }

  @Override
  public <Q, R> CompletableFuture<R> call(
      int shard, ShardOperation<Q, R> operation, HttpCaller caller, Q request) {
    return endpoint.run(operation, caller, request);
  }

  @Override
  public <Q, R> CompletableFuture<R> callWhenServed(
      int shard, ShardOperation<Q, R> operation, HttpCaller caller, Q request) {
    return call(shard, operation, caller, request);
  }

  @Override
  public List<CompletableFuture<SentOnce>> send(HttpCaller caller, List<SendCall> messages) {
    List<CompletableFuture<SentOnce>> results = new ArrayList<>(messages.size());
    messages.forEach(message -> results.add(endpoint.run(ShardOperations.SEND, caller, message)));
    return results;
  }

  @Override
  public void check(HttpCaller caller, SendCall message) {
    caller.services().sending().check(message.request());
  }

  @Override
  public CompletionStage<List<LeasedBatch>> receive(
      HttpCaller caller, ReceiveCall request, int maxBatches) {
    return endpoint
        .run(ShardOperations.POP, caller, request)
        .thenApply(batch -> {
          if (!batch.deliveries().isEmpty()) {
            return List.of(batch);
          }
          batch.answer().close();
          if (batch.answer().status() == PopAnswer.Status.TOO_MANY_WAITING) {
            throw BrokerRouter.tooManyWaiting();
          }
          return List.of();
        });
  }

  @Override
  public <R> CompletionStage<R> transaction(HttpCaller caller, TransactionCall<R> call) {
    return endpoint
        .run(ShardOperations.TRANSACTION, caller, new ShardOperations.TransactionRequest(call))
        .thenApply(call.resultType()::cast);
  }

  @Override
  public Function<HttpCaller, CompletableFuture<?>> connectionQuota(Channel connection) {
    ConnectionQuotaSlots slots = new ConnectionQuotaSlots(connection);
    return caller -> {
      slots.require(caller.services(), caller.userName());
      return completedFuture(true);
    };
  }
}
