package io.escrowmq.light;

import io.escrowmq.light.internal.Call;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The frames that wait to be written to one connection. Whoever finds nobody writing writes all of
 * them at once, so that the requests of many threads travel together and none waits for others to
 * come. Thread-safe.
 */
final class Outbox {

  private static final int BUFFER_BYTES = 64 << 10;

  /** After so much a thread leaves the rest to a writer, lest it write for others for ever. */
  private static final int SHARE_BYTES = 1 << 20;

  private final Transport transport;
  private final Consumer<IOException> broken;
  private final Queue<Supplier<Call.@Nullable Bytes>> waiting = new ConcurrentLinkedQueue<>();

  /** Who set it owns stream and buffer. At first that is whoever connects. */
  private final AtomicBoolean writing = new AtomicBoolean(true);

  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
  private OutputStream out = OutputStream.nullOutputStream();

  Outbox(Transport transport, Consumer<IOException> broken) {
    this.transport = transport;
    this.broken = broken;
  }

  /** The connection is there: writes what has waited for it. */
  void open(OutputStream stream) {
    out = stream;
    transport.write(this::writeAll);
  }

  /** A frame that is asked for when its turn has come, and may be null by then. */
  void add(Supplier<Call.@Nullable Bytes> frame) {
    waiting.add(frame);
  }

  /**
   * Writes on this thread, unless somebody is writing.
   *
   * @param crowded whether other threads use the connection too. They get a moment to add their
   *     frames: without it nearly each is a write of its own
   */
  void flush(boolean crowded) {
    if (takesTurn()) {
      if (crowded) {
        letOthersAdd();
      }
      write(SHARE_BYTES);
      flushLater();
    }
  }

  @SuppressWarnings("ThreadPriorityCheck") // only speed depends on it
  private static void letOthersAdd() {
    Thread.yield();
  }

  /** Has a writer thread do it; does not block. */
  void flushLater() {
    if (takesTurn()) {
      transport.write(this::writeAll);
    }
  }

  private boolean takesTurn() {
    return !writing.get() && !waiting.isEmpty() && writing.compareAndSet(false, true);
  }

  private void writeAll() {
    do {
      write(Long.MAX_VALUE);
    } while (takesTurn());
  }

  /** Ends the turn, unless the connection breaks: then nobody writes any more. */
  private void write(long mostBytes) {
    try {
      long bytes = 0;
      while (bytes < mostBytes && !waiting.isEmpty()) {
        Call.Bytes frame = waiting.remove().get();
        bytes += frame == null ? 0 : put(frame.head()) + put(frame.body());
      }
      drain();
      writing.set(false);
    } catch (IOException e) {
      broken.accept(e);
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
