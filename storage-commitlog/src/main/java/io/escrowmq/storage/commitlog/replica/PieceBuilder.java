package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.storage.commitlog.log.LogWriter;
import io.escrowmq.storage.commitlog.log.Segment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Copies a leader's frames from the ring into log chunks. Confined to the engine thread.
 */
final class PieceBuilder {

  private final ByteBuffer ring;
  private final List<LogWriter.Piece> run = new ArrayList<>();
  private List<LogPiece.Step> steps = new ArrayList<>();
  private long storeId;
  private long epoch;
  private long from;
  private long to;

  PieceBuilder(ByteBuffer ring) {
    this.ring = ring;
  }

  /**
   * Starts building the chunks of a new leader epoch at the end of the log.
   */
  void begin(long newStoreId, long newEpoch, long end) {
    storeId = newStoreId;
    epoch = newEpoch;
    from = end;
    to = end;
    steps = new ArrayList<>();
    run.clear();
  }

  /**
   * Adds a sealed frame, which must start where the previous frame ended.
   */
  void add(LogWriter.Piece frame) {
    if (frame.length() == 0) {
      return;
    }
    Segment segment = frame.segment();
    if (frame.position() == segment.firstFrame()) {
      copyRun();
      steps.add(new LogPiece.Segment(segment.base(), segment.end() - segment.base()));
    }
    run.add(frame);
    to = frame.end();
  }

  /**
   * Returns a chunk of all frames added since the last call.
   */
  LogPiece take() {
    copyRun();
    LogPiece piece = new LogPiece(storeId, epoch, from, to, steps);
    steps = new ArrayList<>();
    from = to;
    return piece;
  }

  private void copyRun() {
    if (run.isEmpty()) {
      return;
    }
    int bytes = run.stream().mapToInt(LogWriter.Piece::length).sum();
    ByteBuffer copy = ByteBuffer.allocate(bytes);
    for (LogWriter.Piece frame : run) {
      ByteBuffer external = frame.external();
      ByteBuffer source = external == null ? ring : external;
      copy.put(copy.position(), source, frame.offset(), frame.length());
      copy.position(copy.position() + frame.length());
    }
    run.clear();
    steps.add(new LogPiece.Frames(copy.flip()));
  }
}
