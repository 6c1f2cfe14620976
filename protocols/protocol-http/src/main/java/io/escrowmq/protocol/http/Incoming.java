package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.FrameMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import org.jspecify.annotations.Nullable;

/**
 * A request from its first line to its answer. If it is refused, what still comes of it is dropped,
 * up to a limit: so the client hears the reason, and can go on with its connection. For the event
 * loop.
 */
final class Incoming {

  /** Who sends more than this to be refused is cut off. */
  private static final int MOST_DROPPED_BYTES = 8 << 20;

  private static final int FIRST_BYTES = 256;

  private final HttpRequest head;
  private final FrameMemory.Share memory;
  private final long mostBytes;
  private ByteBuf body = Unpooled.EMPTY_BUFFER;
  private @Nullable Request request;
  private @Nullable Throwable refusal;
  private long droppedBytes;
  private boolean complete;

  Incoming(HttpRequest head, FrameMemory.Share memory, long mostBytes) {
    this.head = head;
    this.memory = memory;
    this.mostBytes = mostBytes;
  }

  /** Somebody wants it. */
  void accept(Request accepted) {
    this.request = accepted;
  }

  /** Nobody wants it, for this reason. */
  void refuse(Throwable reason) {
    refusal = reason;
    free();
  }

  /** Takes a further part of the body. */
  void add(ByteBuf part, ByteBufAllocator allocator) {
    int more = part.readableBytes();
    if (refusal != null) {
      droppedBytes += more;
    } else if (body.readableBytes() + (long) more > mostBytes) {
      refuse(Reception.tooLong(mostBytes));
    } else if (!memory.hold(body.readableBytes() + (long) more)) {
      refuse(
          new Refusal(
                  429,
                  "OVERLOADED",
                  "There is no memory for the request: too much of others is on its way",
                  "Try again. If it lasts, raise "
                      + HttpSettings.PREFIX
                      + ".max-unfinished-size and the server's memory.")
              .with("Retry-After", "1"));
    } else if (more > 0) {
      if (body.capacity() == 0) {
        body = allocator.buffer(Math.max(more, FIRST_BYTES));
      }
      body.writeBytes(part);
    }
  }

  /** All of it has arrived. */
  void complete() {
    complete = true;
  }

  boolean isComplete() {
    return complete;
  }

  /** Whether it is to be answered although it goes on. */
  boolean isHopeless() {
    return refusal != null && droppedBytes > MOST_DROPPED_BYTES;
  }

  /**
   * Whether a client that asks before it sends the body is told of the refusal instead. Alibaba's
   * SDK for Java always asks, and now and then reports only the end of the connection that follows
   * such an answer: it may send a short body, and hears the reason after that.
   */
  boolean isRefusedAtOnce() {
    return refusal != null
        && (!AlibabaRoutes.isFor(head) || HttpUtil.getContentLength(head, 0L) > MOST_DROPPED_BYTES);
  }

  /** Why it is refused; null if it is not. */
  @Nullable Throwable refusal() {
    return refusal;
  }

  /** What it is; null if it is refused. */
  @Nullable Request request() {
    return request;
  }

  /** Whether its answer may take as long as no message comes. */
  boolean isForMessages() {
    return request != null && request.route().kind() == Route.Kind.WAITING;
  }

  /** Its body, for somebody who releases it. */
  ByteBuf takeBody() {
    ByteBuf taken = body;
    body = Unpooled.EMPTY_BUFFER;
    return taken;
  }

  HttpRequest head() {
    return head;
  }

  /** Whether the answer has more than headers. */
  boolean wantsBody() {
    return !HttpMethod.HEAD.equals(head.method());
  }

  /** Whether the client wants to send another one on the same connection, and it can be found. */
  boolean keepsAlive() {
    return HttpUtil.isKeepAlive(head) && Reception.hasKnownLength(head);
  }

  /** Its memory is not needed any more. */
  void free() {
    takeBody().release();
    memory.free();
  }
}
