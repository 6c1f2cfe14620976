package io.escrowmq.http.api.routing;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.routing.TransactionRouter.ShardTransport;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Names the database in the failures of a shard whose database is unavailable. A failure keeps its
 * code, which says whether the call may have had an effect. Thread-safe.
 */
record OutageNamingTransport(ShardDirectory directory, ShardTransport transport)
    implements ShardTransport {

  static final String REMEDY =
      "Repeat the request when the database is back; './mq cluster status' reports the cause.";

  @Override
  public <R> CompletionStage<R> call(int shard, TransactionCall<R> call) {
    return transport
        .call(shard, call)
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(named(shard, failure)));
  }

  /** Whether a call has failed because the shard's database is unavailable. */
  boolean isOutage(int shard, RuntimeException failure) {
    return ShardResults.isUnavailable(failure)
        && directory.unavailableDatabaseOf(shard).isPresent();
  }

  private RuntimeException named(int shard, Throwable failure) {
    RuntimeException cause = ShardResults.unwrap(failure);
    return directory
        .unavailableDatabaseOf(shard)
        .filter(_ -> ShardResults.isUnavailable(cause))
        .map(database -> withPrefix("database " + database + " is unavailable: ", cause))
        .orElse(cause);
  }

  private static RuntimeException withPrefix(String prefix, RuntimeException failure) {
    return switch (failure) {
      case BrokerException it ->
          new BrokerException(it.code(), prefix + it.getMessage(), REMEDY, it);
      case HttpProblemException it ->
          new HttpProblemException(it.statusCode(), it.code(), prefix + it.detail(), REMEDY);
      default -> failure;
    };
  }
}
