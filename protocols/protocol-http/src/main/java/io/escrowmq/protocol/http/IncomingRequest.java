package io.escrowmq.protocol.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.protocol.http.content.ContentEncoding;
import io.escrowmq.protocol.net.FrameMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The state of a request from its first line to its response. The rest of a rejected request is
 * read and discarded, up to a limit, so that the client receives the reason and can reuse its
 * connection. Confined to the event loop, except for {@link #decode}.
 */
final class IncomingRequest {

  /**
   * The maximum number of bytes that are discarded after a rejection. A client that sends more is
   * disconnected.
   */
  private static final int MAX_DROPPED_BYTES = 8 << 20;

  private static final int INITIAL_BUFFER_BYTES = 256;

  private final HttpRequest head;
  private final FrameMemory.Reservation memory;
  private final long maxBytes;
  private ByteBuf body = Unpooled.EMPTY_BUFFER;
  private @Nullable RoutedRequest request;
  private @Nullable Throwable refusal;
  private long droppedBytes;
  private boolean complete;
  private boolean freed;
  private CompletableFuture<?> admitted = completedFuture(true);

  IncomingRequest(HttpRequest head, FrameMemory.Reservation memory, long maxBytes) {
    this.head = head;
    this.memory = memory;
    this.maxBytes = maxBytes;
  }

  /** Records that the request was routed. */
  void accept(RoutedRequest accepted, HttpConnection connection) {
    this.admitted = connection.admit(accepted);
    this.request = accepted;
  }

  /** Completes when the connection fits the user's quota, which another server may keep. */
  CompletableFuture<?> admitted() {
    return admitted;
  }

  /** Records that the request is rejected for the given reason. */
  void refuse(Throwable reason) {
    refusal = reason;
    free();
  }

  /** Appends a part of the body. */
  void add(ByteBuf part, ByteBufAllocator allocator) {
    int more = part.readableBytes();
    if (refusal != null || isPublic()) {
      droppedBytes += more;
    } else if (body.readableBytes() + (long) more > maxBytes) {
      refuse(RequestRouter.tooLong(maxBytes));
    } else if (!reserve(body.readableBytes() + (long) more)) {
      refuse(noMemory());
    } else if (more > 0) {
      if (body.capacity() == 0) {
        body = allocator.buffer(Math.max(more, INITIAL_BUFFER_BYTES));
      }
      body.writeBytes(part);
    }
  }

  /**
   * Returns whether the route needs no login. The body of such a request is not kept, so that
   * unauthenticated clients occupy no memory.
   */
  private boolean isPublic() {
    return request != null && request.route().kind() == HttpRoute.Kind.PUBLIC;
  }

  /**
   * Returns the body, decompressed if the request has a Content-Encoding. The decompressed bytes
   * count against the size limit and the memory for requests. May be called on any thread.
   */
  ByteBuffer decode(ByteBuffer received) {
    return ContentEncoding.of(head.headers())
        .map(format -> ContentEncoding.decompress(format, received, maxBytes, this::admit))
        .orElse(received);
  }

  private void admit(long decompressedBytes) {
    if (decompressedBytes > maxBytes) {
      throw RequestRouter.tooLong(maxBytes);
    }
    if (!reserve(decompressedBytes)) {
      throw noMemory();
    }
  }

  private synchronized boolean reserve(long bytes) {
    return !freed && memory.reserve(bytes);
  }

  private static HttpRequestException noMemory() {
    return HttpRequestException.overloaded(
        "There is no memory for the request: too many other requests are in flight",
        "Try again. If this persists, raise "
            + HttpSettings.PREFIX
            + ".max-unfinished-size and the server's memory.");
  }

  /** Records that the whole request has arrived. */
  void complete() {
    complete = true;
  }

  boolean isComplete() {
    return complete;
  }

  /**
   * Returns whether a rejected request must be answered without waiting for the rest of its body.
   */
  boolean hasExceededDropLimit() {
    return refusal != null && droppedBytes > MAX_DROPPED_BYTES;
  }

  /**
   * Returns whether a client that expects 100 Continue is sent the rejection at once, before its
   * body. Alibaba's Java SDK always expects 100 Continue, and after an early rejection sometimes
   * reports only a closed connection. Its requests are therefore rejected after the body, unless
   * the body exceeds {@code MAX_DROPPED_BYTES}.
   */
  boolean isRefusedAtOnce() {
    return refusal != null
        && (!AlibabaRoutes.isFor(head) || HttpUtil.getContentLength(head, 0L) > MAX_DROPPED_BYTES);
  }

  /** Returns the reason for the rejection, or null. */
  @Nullable Throwable refusal() {
    return refusal;
  }

  /** Returns the routed request; null if it was rejected before routing. */
  @Nullable RoutedRequest request() {
    return request;
  }

  /**
   * Returns whether the request waits for messages, so that the response timeout does not apply.
   */
  boolean isLongPoll() {
    return request != null && request.route().kind() == HttpRoute.Kind.LONG_POLL;
  }

  /** Returns the body; the caller must release it. */
  ByteBuf takeBody() {
    ByteBuf taken = body;
    body = Unpooled.EMPTY_BUFFER;
    return taken;
  }

  HttpRequest head() {
    return head;
  }

  /** Returns whether the response includes a body. */
  boolean wantsBody() {
    return !HttpMethod.HEAD.equals(head.method());
  }

  /**
   * Returns whether the client wants to reuse the connection, and the start of the next request can
   * be determined.
   */
  boolean keepsAlive() {
    return HttpUtil.isKeepAlive(head) && RequestRouter.hasKnownLength(head);
  }

  /** Releases the request's memory. */
  synchronized void free() {
    freed = true;
    takeBody().release();
    memory.free();
  }
}
