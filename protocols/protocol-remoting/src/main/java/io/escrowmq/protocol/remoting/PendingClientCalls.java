package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.admin.RemotingClient.Reply;
import io.escrowmq.protocol.remoting.wire.HeaderEncoding;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tracks the requests that the server has sent to one client and that await a response. Their
 * correlation ids (the header field {@code opaque}) start at 2^30, so that they do not collide with
 * those of the server's one-way requests. Thread-safe.
 */
final class PendingClientCalls {
  private static final int FIRST_OPAQUE = 1 << 30;

  private final Map<Integer, CompletableFuture<Reply>> pending = new ConcurrentHashMap<>();
  private final AtomicInteger nextOpaque = new AtomicInteger(FIRST_OPAQUE);
  private volatile boolean closed;

  /** A request frame to be sent, and the future of its response. */
  record PendingCall(RemotingWriteQueue.Outbound frame, CompletableFuture<Reply> reply) {}

  /**
   * Creates and registers a request. The response future fails with {@link
   * java.util.concurrent.TimeoutException} if no response arrives in time, and with {@link
   * IOException} if the connection closes.
   */
  PendingCall register(
      int code,
      Map<String, String> fields,
      List<ByteBuffer> body,
      HeaderEncoding encoding,
      Duration timeout) {
    int opaque = nextOpaque.getAndIncrement();
    CompletableFuture<Reply> reply = new CompletableFuture<>();
    pending.put(opaque, reply);
    if (closed) {
      fail(reply);
    }
    var _ =
        reply
            .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
            .whenComplete((_, _) -> pending.remove(opaque));
    RemotingCommand command = RemotingCommand.request(code, opaque, false, fields, encoding);
    return new PendingCall(
        new RemotingWriteQueue.Outbound(command, body, RemotingResponse::noRelease), reply);
  }

  /**
   * Completes the request that a response belongs to. Late and unsolicited responses are dropped.
   */
  void onResponse(RemotingCommand command, ByteBuffer body) {
    CompletableFuture<Reply> waiting = pending.remove(command.opaque());
    if (waiting != null) {
      ByteBuffer copy = ByteBuffer.allocate(body.remaining()).put(body).flip();
      waiting.complete(new Reply(command, copy));
    }
  }

  /** Fails all pending and future requests, because the connection has closed. */
  void close() {
    closed = true;
    pending.values().forEach(PendingClientCalls::fail);
  }

  private static void fail(CompletableFuture<Reply> reply) {
    reply.completeExceptionally(new IOException("the client's connection closed"));
  }
}
