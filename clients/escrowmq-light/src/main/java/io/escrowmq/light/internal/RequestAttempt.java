package io.escrowmq.light.internal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** One attempt of a request on one connection. Thread-safe. */
public final class RequestAttempt {

  /** Receives the result of an attempt exactly once. Must not block. */
  public interface ResponseHandler {
    void onResponse(InboundFrame response);

    /**
     * Called when the request fails without a response.
     *
     * @param written false if the server has certainly received no part of the request
     */
    void onFailure(IOException cause, boolean written);
  }

  /**
   * The request's frame. Null once the writer has taken the frame, or the attempt has failed before
   * the write.
   */
  private final AtomicReference<@Nullable EncodedFrame> unwritten;

  private final long sinceNanos;
  private final long timeoutNanos;
  private final ResponseHandler responseHandler;

  /** The encoded header and body of a frame. */
  public record EncodedFrame(ByteBuffer head, ByteBuffer body) {}

  public RequestAttempt(
      EncodedFrame frame, long nowNanos, long timeoutNanos, ResponseHandler responseHandler) {
    this.unwritten = new AtomicReference<>(frame);
    this.sinceNanos = nowNanos;
    this.timeoutNanos = timeoutNanos;
    this.responseHandler = responseHandler;
  }

  /** Takes the frame to write. Returns null if the attempt has already failed. */
  public @Nullable EncodedFrame take() {
    return unwritten.getAndSet(null);
  }

  public long ageNanos(long nowNanos) {
    return nowNanos - sinceNanos;
  }

  public long timeoutNanos() {
    return timeoutNanos;
  }

  public void onResponse(InboundFrame response) {
    responseHandler.onResponse(response);
  }

  public void onFailure(IOException cause) {
    responseHandler.onFailure(cause, take() == null);
  }
}
