package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.spi.storage.engine.Threads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Writes sealed frames to their segments with group commit: all frames that arrive during one sync
 * form the next group. One thread writes at a time: the writer's own, or a caller of {@link
 * #writeInline}. A failed write or sync is permanent: nothing after the last successful sync is
 * ever reported as durable, and the writer stops.
 */
public final class LogWriter implements LogOutput, AutoCloseable {

  /**
   * A contiguous chunk of the log to be written.
   *
   * @param external the buffer outside the ring, or null for ring memory
   * @param offset the offset of the bytes in that memory
   * @param ringEnd the ring position up to which space is released once the chunk is written
   */
  public record WriteRequest(
      LogSegment segment,
      long position,
      @Nullable ByteBuffer external,
      int offset,
      int length,
      long ringEnd,
      boolean sync) {

    /**
     * Returns the log position after the chunk. A padding frame covers more of the log than its own
     * length.
     */
    public long end() {
      boolean pad = external != null && length > 0 && FrameDecoder.isPad(external, offset);
      return pad ? segment.end() : position + length;
    }

    /** Returns whether the next request follows this one directly, in the ring and in the log. */
    public boolean continuedBy(WriteRequest next) {
      return external == null
          && next.external == null
          && segment.equals(next.segment)
          && position + length == next.position
          && offset + length == next.offset;
    }

    /** Merges this request with the one that {@linkplain #continuedBy directly follows} it. */
    public WriteRequest with(WriteRequest next) {
      return new WriteRequest(
          segment, position, null, offset, length + next.length, next.ringEnd, sync || next.sync);
    }
  }

  private final FrameRingBuffer<?> frameRingBuffer;
  private final ByteBuffer memory;
  private final LogDevice device;
  private final int groupBytes;
  private final Signal wakeUp = new Signal();
  private final Runnable onProgress;
  private final ConcurrentLinkedQueue<WriteRequest> queue = new ConcurrentLinkedQueue<>();
  private final Thread thread;
  private volatile boolean stopping;
  private volatile boolean busy;

  /** Held while a group is written and synced. */
  private final ReentrantLock writing = new ReentrantLock();

  /**
   * Whether writing or syncing a group has failed. No later group is written, because that would
   * leave a gap in the log.
   */
  private volatile boolean failed;

  /**
   * Creates the writer without starting it. A group is closed once it has {@code groupBytes} bytes,
   * and is synced if any of its chunks requests that. {@code onProgress} runs on the writer thread
   * after each of that thread's groups.
   */
  public LogWriter(
      FrameRingBuffer<?> frameRingBuffer, LogDevice device, int groupBytes, Runnable onProgress) {
    this.frameRingBuffer = frameRingBuffer;
    this.memory = frameRingBuffer.view();
    this.device = device;
    this.groupBytes = groupBytes;
    this.onProgress = onProgress;
    this.thread = Thread.ofPlatform().name("commitlog-syncer").unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  @Override
  public void submit(WriteRequest writeRequest) {
    queue.add(writeRequest);
  }

  @Override
  public void wake() {
    if (!queue.isEmpty()) {
      wakeUp.raise();
    }
  }

  @Override
  public boolean canWriteInline() {
    return !queue.isEmpty() && !busy && device.failure().isEmpty();
  }

  @Override
  public void writeInline() {
    if (writing.tryLock()) {
      try {
        workOnGroup();
      } finally {
        writing.unlock();
      }
    }
    wake();
  }

  @Override
  public long written() {
    return device.written();
  }

  @Override
  public long durable() {
    return device.durable();
  }

  @Override
  public long provenDurable() {
    return device.durable();
  }

  @Override
  public Optional<StorageException> refusal() {
    return device.failure();
  }

  @Override
  public Optional<StorageException> failure() {
    return device.failure();
  }

  @Override
  public Optional<StorageException> staleness() {
    return Optional.empty();
  }

  /**
   * Returns true while a group is being written and synced. The writer calls {@code onProgress}
   * afterwards, so submitters need not wake the engine thread, which then takes all new batches at
   * once. Under load, one wake-up per group is much cheaper than one per message.
   */
  @Override
  public boolean isBusy() {
    return busy;
  }

  /** Writes and syncs the submitted chunks, and stops. */
  @Override
  public void close() {
    stopping = true;
    wakeUp.raise();
    Threads.awaitEnd(thread);
  }

  private void run() {
    while (!failed) {
      wakeUp.await(() -> !queue.isEmpty() || stopping);
      if (stopping && queue.isEmpty()) {
        device.force();
        return;
      }
      writing.lock();
      try {
        workOnGroup();
      } finally {
        writing.unlock();
      }
      // Wake the engine thread only after unlocking, so that it can write the next group itself.
      onProgress.run();
    }
  }

  private void workOnGroup() {
    if (failed) {
      return;
    }
    busy = true;
    try {
      if (writeGroup()) {
        device.forceWritten();
      }
    } catch (IOException | RuntimeException | Error e) {
      failed = true;
      device.fail(e);
    } finally {
      busy = false;
    }
  }

  /** Writes the queued chunks, up to the group size. Returns whether the group must be synced. */
  private boolean writeGroup() throws IOException {
    boolean sync = false;
    long bytes = 0;
    while (bytes < groupBytes) {
      WriteRequest writeRequest = queue.poll();
      if (writeRequest == null) {
        break;
      }
      WriteRequest next = queue.peek();
      while (next != null && writeRequest.length() < groupBytes && writeRequest.continuedBy(next)) {
        queue.remove();
        writeRequest = writeRequest.with(next);
        next = queue.peek();
      }
      write(writeRequest);
      sync |= writeRequest.sync();
      bytes += writeRequest.length();
    }
    return sync;
  }

  private void write(WriteRequest writeRequest) throws IOException {
    ByteBuffer source = writeRequest.external();
    if (source == null) {
      source = memory;
    }
    source.limit(writeRequest.offset() + writeRequest.length()).position(writeRequest.offset());
    long end = writeRequest.position() + writeRequest.length();
    device.write(writeRequest.segment(), source, writeRequest.position(), end);
    memory.clear();
    frameRingBuffer.release(writeRequest.ringEnd());
  }
}
