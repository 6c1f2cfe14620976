package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.storage.commitlog.log.LogSegment;
import io.escrowmq.storage.commitlog.log.LogWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Copies a leader's frames from the ring into log chunks. Confined to the engine thread. */
final class LogChunkBuilder {

  private final ByteBuffer ring;
  private final List<LogWriter.WriteRequest> pendingFrames = new ArrayList<>();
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
    pendingFrames.clear();
  }

  /** Adds a sealed frame, which must start where the previous frame ended. */
  void add(LogWriter.WriteRequest frame) {
    if (frame.length() == 0) {
      return;
    }
    LogSegment segment = frame.segment();
    if (frame.position() == segment.firstFrame()) {
      copyPendingFrames();
      steps.add(new LogChunk.Segment(segment.base(), segment.end() - segment.base()));
    }
    pendingFrames.add(frame);
    to = frame.end();
  }

  /** Returns a chunk of all frames added since the last call. */
  LogChunk take() {
    copyPendingFrames();
    LogChunk chunk = new LogChunk(storeId, epoch, from, to, steps);
    steps = new ArrayList<>();
    from = to;
    return chunk;
  }

  private void copyPendingFrames() {
    if (pendingFrames.isEmpty()) {
      return;
    }
    int bytes = pendingFrames.stream().mapToInt(LogWriter.WriteRequest::length).sum();
    ByteBuffer copy = ByteBuffer.allocate(bytes);
    for (LogWriter.WriteRequest frame : pendingFrames) {
      ByteBuffer external = frame.external();
      ByteBuffer source = external == null ? ring : external;
      copy.put(copy.position(), source, frame.offset(), frame.length());
      copy.position(copy.position() + frame.length());
    }
    pendingFrames.clear();
    steps.add(new LogChunk.Frames(copy.flip()));
  }
}
