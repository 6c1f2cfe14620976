package io.escrowmq.light.internal;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queues the frames to be written to one connection. A thread that finds no write in progress
 * writes all queued frames, so the requests of many threads are batched without a linger time.
 * Thread-safe.
 */
public final class WriteQueue {

  private static final int BUFFER_BYTES = 64 << 10;

  /**
   * After writing this much, a caller leaves the rest to a writer thread, so that the caller does
   * not write for other threads indefinitely.
   */
  private static final int MAX_FLUSH_BYTES = 1 << 20;

  private final Executor writers;
  private final Consumer<IOException> onFailure;
  private final Queue<Supplier<RequestAttempt.@Nullable EncodedFrame>> waiting =
      new ConcurrentLinkedQueue<>();

  /**
   * True while a thread is writing. Only the thread that has set the flag may use the stream and
   * the buffer. Initially true, so that nothing is written before {@link #open}.
   */
  private final AtomicBoolean writing = new AtomicBoolean(true);

  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
  private OutputStream out = OutputStream.nullOutputStream();

  /** Creates a queue whose background writes run on {@code writers}. */
  public WriteQueue(Executor writers, Consumer<IOException> onFailure) {
    this.writers = writers;
    this.onFailure = onFailure;
  }

  /** Called when the connection is established. Writes the frames queued so far. */
  public void open(OutputStream stream) {
    out = stream;
    writers.execute(this::writeAll);
  }

  /**
   * Queues a frame. The supplier is called when the frame is due to be written, and may return null
   * to skip the frame.
   */
  public void add(Supplier<RequestAttempt.@Nullable EncodedFrame> frame) {
    waiting.add(frame);
  }

  /**
   * Writes on the calling thread, unless another thread is writing.
   *
   * @param contended whether other threads are using the connection. If so, the caller yields the
   *     processor to let them add their frames; otherwise nearly every frame would be a separate
   *     write
   */
  public void flush(boolean contended) {
    if (tryBecomeWriter()) {
      if (contended) {
        yieldForBatching();
      }
      write(MAX_FLUSH_BYTES);
      flushLater();
    }
  }

  @SuppressWarnings("ThreadPriorityCheck") // affects only performance
  private static void yieldForBatching() {
    Thread.yield();
  }

  /** Flushes on a writer thread. Does not block. */
  public void flushLater() {
    if (tryBecomeWriter()) {
      writers.execute(this::writeAll);
    }
  }

  private boolean tryBecomeWriter() {
    return !writing.get() && !waiting.isEmpty() && writing.compareAndSet(false, true);
  }

  private void writeAll() {
    do {
      write(Long.MAX_VALUE);
    } while (tryBecomeWriter());
  }

  /**
   * Writes frames and then clears the writing flag. If the connection fails, the flag stays set and
   * nothing more is written.
   */
  private void write(long maxBytes) {
    try {
      long bytes = 0;
      while (bytes < maxBytes && !waiting.isEmpty()) {
        RequestAttempt.EncodedFrame frame = waiting.remove().get();
        bytes += frame == null ? 0 : put(frame.head()) + put(frame.body());
      }
      drain();
      writing.set(false);
    } catch (IOException e) {
      onFailure.accept(e);
    }
  }

  private int put(ByteBuffer part) throws IOException {
    int bytes = part.remaining();
    if (bytes > buffer.remaining()) {
      drain();
    }
    if (bytes > buffer.remaining()) {
      out.write(part.array(), part.arrayOffset(), bytes);
    } else {
      buffer.put(part);
    }
    return bytes;
  }

  private void drain() throws IOException {
    if (buffer.position() > 0) {
      out.write(buffer.array(), 0, buffer.position());
      buffer.clear();
    }
  }
}
