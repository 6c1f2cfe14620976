package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.wire.FileBackedFrameWriter;
import io.escrowmq.protocol.remoting.wire.FrameEncoder;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.spi.storage.FileRange;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Queues the outbound frames of one connection. Any thread may add frames. The connection's event
 * loop takes all queued frames, packs small ones into one buffer and flushes once, so
 * acknowledgements that complete together are sent together.
 */
final class RemotingWriteQueue {
  private static final int WRITE_BUFFER_BYTES = 32 * 1024;

  /**
   * The number of {@link #drainPeriodically} calls between drains, which bounds how many small
   * frames accumulate in memory.
   */
  private static final int CALLS_PER_DRAIN = 64;

  private final Channel channel;
  private final Runnable afterDrain;
  private final Queue<Outbound> queued = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private int callsSinceDrain;

  /**
   * Creates the write queue of one channel.
   *
   * @param afterDrain run on the event loop after each drain
   */
  RemotingWriteQueue(Channel channel, Runnable afterDrain) {
    this.channel = channel;
    this.afterDrain = afterDrain;
    channel.config().setMessageSizeEstimator(FileBackedFrameWriter.SIZE_ESTIMATOR);
  }

  /**
   * An outbound frame.
   *
   * @param fileRanges maps the index of a body buffer to a file range with the same bytes, if there
   *     is one, so that the buffer can be sent with {@code sendfile}
   * @param release run exactly once, whether or not the frame is sent
   */
  record Outbound(
      RemotingCommand command,
      List<ByteBuffer> body,
      Map<Integer, FileRange> fileRanges,
      Runnable release) {
    Outbound(RemotingCommand command, List<ByteBuffer> body, Runnable release) {
      this(command, body, Map.of(), release);
    }
  }

  /** Enqueues a frame. */
  void add(Outbound frame) {
    queued.add(frame);
    scheduleDrain();
  }

  /** Enqueues a frame after the responses that the event loop is currently processing. */
  void addLater(Outbound frame) {
    try {
      channel.eventLoop().execute(() -> add(frame));
    } catch (RejectedExecutionException e) {
      // The event loops have shut down and the connection is closed, so nothing can be sent.
      frame.release().run();
    }
  }

  /** Schedules a drain on the event loop, unless one is already scheduled. */
  void scheduleDrain() {
    if (scheduled.compareAndSet(false, true)) {
      try {
        channel.eventLoop().execute(this::drain);
      } catch (RejectedExecutionException e) {
        // The event loops have shut down and the connection is closed, so nothing can be sent.
        releaseAll();
      }
    }
  }

  /**
   * Drains the queue once every {@link #CALLS_PER_DRAIN} calls and returns whether it did. For
   * callers that add one frame per call. Must be called on the event loop.
   */
  boolean drainPeriodically() {
    callsSinceDrain++;
    if (callsSinceDrain < CALLS_PER_DRAIN) {
      return false;
    }
    drain();
    return true;
  }

  /** Writes and flushes all queued frames. Must be called on the event loop. */
  void drain() {
    callsSinceDrain = 0;
    scheduled.set(false);
    if (!channel.isActive()) {
      releaseAll();
      return;
    }
    ByteBuf buffer = null;
    boolean wrote = false;
    for (Outbound frame = queued.poll(); frame != null; frame = queued.poll()) {
      if (frame.fileRanges().isEmpty() || !FileBackedFrameWriter.isSupported(channel)) {
        buffer = append(buffer, frame);
      } else {
        write(buffer);
        buffer = null;
        FileBackedFrameWriter.write(
            channel, frame.command(), frame.body(), frame.fileRanges(), frame.release());
      }
      wrote = true;
    }
    write(buffer);
    if (wrote) {
      channel.flush();
    }
    afterDrain.run();
  }

  private void write(@Nullable ByteBuf buffer) {
    if (buffer != null) {
      var _ = channel.write(buffer, channel.voidPromise());
    }
  }

  private ByteBuf append(@Nullable ByteBuf buffer, Outbound frame) {
    int bytes = FrameEncoder.HEADER_ESTIMATE_BYTES + FrameEncoder.bodyBytes(frame.body());
    ByteBuf out = buffer;
    if (out != null && out.writableBytes() < bytes) {
      write(out);
      out = null;
    }
    if (out == null) {
      boolean more = !queued.isEmpty();
      out = channel.alloc().ioBuffer(more ? Math.max(WRITE_BUFFER_BYTES, bytes) : bytes);
    }
    try {
      FrameEncoder.encode(frame.command(), frame.body(), out);
    } finally {
      frame.release().run();
    }
    return out;
  }

  private void releaseAll() {
    for (Outbound frame = queued.poll(); frame != null; frame = queued.poll()) {
      frame.release().run();
    }
  }
}
