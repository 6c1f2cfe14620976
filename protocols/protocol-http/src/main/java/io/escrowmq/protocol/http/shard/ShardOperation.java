package io.escrowmq.protocol.http.shard;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A kind of call to a shard.
 *
 * @param code identifies the operation between servers
 * @param resultCodec returns the codec for a request's result
 */
public record ShardOperation<Q, R>(
    int code,
    Mode mode,
    WireCodec<Q> requestCodec,
    Function<Q, WireCodec<R>> resultCodec,
    Handler<Q, R> handler) {

  /** Where a call runs, and whether a stopping shard waits for the call. */
  public enum Mode {
    /** On the calling thread, so calls keep their order. */
    NON_BLOCKING,
    /** On a virtual thread. */
    BLOCKING,
    /** On a virtual thread. The call changes nothing, so a stopping shard does not wait. */
    WAITING
  }

  /** Runs a call. The caller has the services of the shard. */
  @FunctionalInterface
  public interface Handler<Q, R> {
    CompletionStage<R> run(ShardEndpoint shard, HttpCaller caller, Q request);
  }
}
