package io.escrowmq.protocol.http.relay;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.http.api.routing.ShardResults;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.ShardOperation;
import io.escrowmq.protocol.http.shard.WireCodec;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a shard. Calls are written in the order in which they are made, also during the
 * handshake. A call that the shard has certainly not run fails with {@code NOT_SERVING}, and any
 * other with an unknown outcome. Except for {@link #call}, confined to the event loop.
 */
final class RelayConnection extends RelayFrameHandler {

  private static final int MAX_PENDING_CALLS = 500_000;

  private final String broker;
  private final EventLoop loop;
  private final RelayCodec codec = new RelayCodec();
  private final Map<Long, PendingCall<?>> pending = new HashMap<>();
  private final Queue<Runnable> unwritten = new ArrayDeque<>();
  private volatile @Nullable Channel channel;
  private volatile @Nullable String endReason;
  private long lastId;

  private record PendingCall<R>(
      ShardOperation.Mode mode, WireCodec<R> codec, CompletableFuture<R> result) {
    void complete(ByteReader payload) {
      result.complete(codec.reader().apply(payload));
    }
  }

  RelayConnection(String broker, EventLoop loop) {
    this.broker = broker;
    this.loop = loop;
  }

  boolean hasEnded() {
    return endReason != null;
  }

  boolean hasConnected() {
    return channel != null;
  }

  <Q, R> CompletableFuture<R> call(ShardOperation<Q, R> operation, HttpCaller caller, Q request) {
    ByteWriter out = new ByteWriter().int8(operation.code());
    codec.writeCaller(caller, out);
    operation.requestCodec().writer().accept(request, out);
    PendingCall<R> call =
        new PendingCall<>(
            operation.mode(), operation.resultCodec().apply(request), new CompletableFuture<>());
    loop.execute(() -> send(call, out));
    return call.result();
  }

  private void send(PendingCall<?> call, ByteWriter payload) {
    Channel connected = channel;
    if (hasEnded()) {
      call.result().completeExceptionally(notServing());
    } else if (pending.size() + unwritten.size() >= MAX_PENDING_CALLS) {
      call.result()
          .completeExceptionally(
              new BrokerException(
                  ErrorCode.OVERLOADED,
                  "too many requests are waiting for broker " + broker,
                  "Try again."));
    } else if (connected == null) {
      unwritten.add(() -> send(call, payload));
    } else {
      pending.put(++lastId, call);
      var _ = write(connected, CALL, lastId, payload.toArray());
    }
  }

  private BrokerException notServing() {
    return new BrokerException(
        ErrorCode.NOT_SERVING,
        "broker " + broker + " is not reachable: " + endReason,
        "Retry in a moment. If this persists, check that all servers have the same escrowmq.http settings, and can reach the HTTP ports of each other's shards.");
  }

  void connected(Channel proven) {
    install(proven.pipeline());
    channel = proven;
    sendUnwritten();
  }

  private void sendUnwritten() {
    while (!unwritten.isEmpty()) {
      unwritten.remove().run();
    }
  }

  /** Refuses further calls. */
  void end(String reason) {
    if (!hasEnded()) {
      endReason = reason;
      sendUnwritten();
    }
  }

  @Override
  void onFrame(int type, long id, ByteReader payload) {
    PendingCall<?> call = pending.get(id);
    if (type == GOING_AWAY) {
      end("the broker is moving to another server");
      Map.copyOf(pending)
          .forEach((callId, it) -> {
            if (callId > id || it.mode() == ShardOperation.Mode.WAITING) {
              pending.remove(callId);
              it.result().completeExceptionally(notServing());
            }
          });
    } else if (call != null && type == RESULT) {
      call.complete(payload);
      pending.remove(id);
    } else if (call != null && type == FAILURE) {
      call.result().completeExceptionally(RelayCodec.readFailure(payload));
      pending.remove(id);
    }
    closeIfDone();
  }

  private void closeIfDone() {
    Channel connected = channel;
    if (connected != null && hasEnded() && pending.isEmpty()) {
      var _ = connected.close();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    end("the connection has closed");
    pending
        .values()
        .forEach(call ->
            call.result()
                .completeExceptionally(
                    ShardResults.outcomeUnknown(
                        "the connection to broker " + broker + " has closed")));
    pending.clear();
  }
}
