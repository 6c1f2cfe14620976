package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.log.FrameReader;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.log.RecordReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads log chunks for members that lack them. Thread-safe. */
record LogChunkReader(LogSegments segments, FrameReader frames) {

  /**
   * Reads whole frames, about {@code wantedBytes} in total, from the log position {@code from};
   * {@code limit} is the end of the log.
   */
  LogChunk read(long from, long limit, int wantedBytes) {
    List<LogChunk.Step> steps = new ArrayList<>();
    long position = from;
    int bytes = 0;
    while (position < limit && (bytes == 0 || bytes < wantedBytes)) {
      FrameReader.Extent found = frames(position, limit, wantedBytes - bytes);
      if (position == found.segment().base()) {
        long capacity = found.segment().end() - found.segment().base();
        steps.add(new LogChunk.Segment(position, capacity));
      }
      steps.add(new LogChunk.Frames(found.bytes()));
      bytes += found.bytes().remaining();
      position = found.end();
    }
    return new LogChunk(segments.storeId(), 0, from, position, steps);
  }

  private FrameReader.Extent frames(long from, long limit, int wantedBytes) {
    try {
      return frames
          .read(from, limit, wantedBytes)
          .orElseThrow(() ->
              StorageException.refused(
                  "the log no longer has position " + from,
                  "Start from a copy of this member's files."));
    } catch (IOException e) {
      throw RecordReader.unreadable("the log at position " + from, e);
    }
  }
}
