package io.escrowmq.light.internal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a request on one connection. Thread-safe.
 */
public final class Call {

  /**
   * Receives the result of an attempt exactly once. Must not block.
   */
  public interface Receiver {
    void answered(Frame answer);

    /**
     * Called when the request fails without a response.
     * @param written false if the server has certainly received no part of the request
     */
    void lost(IOException why, boolean written);
  }

  /**
   * Null once the frame has been taken, either for writing or to cancel the write.
   */
  private final AtomicReference<@Nullable Bytes> unwritten;

  private final long sinceNanos;
  private final long limitNanos;
  private final Receiver receiver;

  /**
   * The encoded header and body of a frame.
   */
  public record Bytes(ByteBuffer head, ByteBuffer body) {}

  public Call(Bytes frame, long nowNanos, long limitNanos, Receiver receiver) {
    this.unwritten = new AtomicReference<>(frame);
    this.sinceNanos = nowNanos;
    this.limitNanos = limitNanos;
    this.receiver = receiver;
  }

  /**
   * Takes the frame to write. Returns null if the attempt has already failed.
   */
  public @Nullable Bytes take() {
    return unwritten.getAndSet(null);
  }

  public long ageNanos(long nowNanos) {
    return nowNanos - sinceNanos;
  }

  public long limitNanos() {
    return limitNanos;
  }

  public void answered(Frame answer) {
    receiver.answered(answer);
  }

  public void lost(IOException why) {
    receiver.lost(why, take() == null);
  }
}
