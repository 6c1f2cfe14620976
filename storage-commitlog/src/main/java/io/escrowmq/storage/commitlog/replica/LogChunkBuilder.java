package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.storage.commitlog.log.LogSegment;
import io.escrowmq.storage.commitlog.log.LogWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Groups a leader's frames into log chunks. The chunks share the ring buffer's memory, and are
 * valid only until their space in the ring is released. Confined to the engine thread.
 */
final class LogChunkBuilder {

  private final ByteBuffer ring;

  /** The latest frames, which are contiguous in memory and not yet added to {@link #steps}. */
  private LogWriter.@Nullable WriteRequest pending;

  private List<LogChunk.Step> steps = new ArrayList<>();
  private long storeId;
  private long epoch;
  private long from;
  private long to;

  LogChunkBuilder(ByteBuffer ring) {
    this.ring = ring;
  }

  /** Starts building the chunks of a new leader epoch at the end of the log. */
  void begin(long newStoreId, long newEpoch, long end) {
    storeId = newStoreId;
    epoch = newEpoch;
    from = end;
    to = end;
    steps = new ArrayList<>();
    pending = null;
  }

  /** Adds a sealed frame, which must start where the previous frame ended. */
  void add(LogWriter.WriteRequest frame) {
    if (frame.length() == 0) {
      return;
    }
    to = frame.end();
    if (pending != null && pending.continuedBy(frame)) {
      pending = pending.with(frame);
      return;
    }
    finishStep();
    LogSegment segment = frame.segment();
    if (frame.position() == segment.firstFrame()) {
      steps.add(new LogChunk.Segment(segment.base(), segment.end() - segment.base()));
    }
    pending = frame;
  }

  /** Returns a chunk of all frames added since the last call. */
  LogChunk take() {
    finishStep();
    LogChunk chunk = new LogChunk(storeId, epoch, from, to, steps);
    steps = new ArrayList<>();
    from = to;
    return chunk;
  }

  private void finishStep() {
    LogWriter.WriteRequest frames = pending;
    if (frames != null) {
      ByteBuffer external = frames.external();
      ByteBuffer source = external == null ? ring : external;
      steps.add(new LogChunk.Frames(source.slice(frames.offset(), frames.length())));
      pending = null;
    }
  }
}
