package io.escrowmq.light.internal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** One try of a request on one connection. Thread-safe. */
public final class Call {

  /** Hears how a call ended, once. Must not block. */
  public interface Receiver {
    void answered(Frame answer);

    /**
     * No answer will be told.
     *
     * @param written false if the server has surely got nothing of it
     */
    void lost(IOException why, boolean written);
  }

  /** Null once it was taken, to be written or not to be. */
  private final AtomicReference<@Nullable Bytes> unwritten;

  private final long sinceNanos;
  private final long limitNanos;
  private final Receiver receiver;

  /** A frame. */
  public record Bytes(ByteBuffer head, ByteBuffer body) {}

  public Call(Bytes frame, long nowNanos, long limitNanos, Receiver receiver) {
    this.unwritten = new AtomicReference<>(frame);
    this.sinceNanos = nowNanos;
    this.limitNanos = limitNanos;
    this.receiver = receiver;
  }

  /** What is to be written; null if the call has ended meanwhile. */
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
