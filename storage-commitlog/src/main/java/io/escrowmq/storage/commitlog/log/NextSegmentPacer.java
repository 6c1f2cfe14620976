package io.escrowmq.storage.commitlog.log;

/**
 * Paces the preparation of the next segment while the active segment fills. Confined to the thread
 * that appends to the log.
 */
final class NextSegmentPacer {

  /** How many times the target progress of the next segment is updated while one segment fills. */
  private static final int STEPS = 256;

  /**
   * The next segment is prepared while the filled fraction of the active segment rises from {@code
   * BEGIN} to {@code READY}.
   */
  private static final double BEGIN = 0.25;

  private static final double READY = 0.8;

  /**
   * New segments are not zero-filled once the log writes at least this many bytes per sync on
   * average. Zero-filling spares each sync a metadata write, but writes every byte twice, which for
   * syncs of this size costs more than it saves.
   */
  private static final int LARGE_SYNC_BYTES = 32 * 1024;

  /** How many times the bytes per sync are measured while one segment fills. */
  private static final int WINDOWS = 16;

  private final LogSegments segments;
  private final SegmentPreallocator preallocator;
  private final long segmentBytes;
  private long nextStep;
  private long windowStart = -1;
  private long windowSyncs;
  private boolean largeSyncs;

  NextSegmentPacer(LogSegments segments, SegmentPreallocator preallocator, long segmentBytes) {
    this.segments = segments;
    this.preallocator = preallocator;
    this.segmentBytes = segmentBytes;
  }

  /** Records that a new segment has become active. */
  void begin(long position) {
    nextStep = position;
    windowStart = -1;
  }

  /** Records that the active segment is filled up to the position. */
  void filled(LogSegment active, long position) {
    if (position >= nextStep) {
      long length = active.end() - active.base();
      nextStep = position + length / STEPS;
      measureSyncs(active, position);
      double filled = (double) (position - active.base()) / length;
      if (filled > BEGIN && segments.at(active.end()).isEmpty()) {
        double part = Math.min(1, (filled - BEGIN) / (READY - BEGIN));
        preallocator.prepare(active.end(), capacityAfter(active, 0), part, hasLargeSyncs());
      }
    }
  }

  /**
   * Returns whether the syncs are so large that zero-filling new segments costs more than it saves.
   */
  boolean hasLargeSyncs() {
    return largeSyncs;
  }

  private void measureSyncs(LogSegment active, long position) {
    if (windowStart >= 0) {
      long bytes = position - windowStart;
      if (bytes < (active.end() - active.base()) / WINDOWS) {
        return;
      }
      largeSyncs = bytes >= LARGE_SYNC_BYTES * (active.syncs() - windowSyncs);
    }
    windowStart = position;
    windowSyncs = active.syncs();
  }

  /** Returns the size of the next segment, which must be able to hold the frame. */
  long capacityAfter(LogSegment active, int frameBytes) {
    long grown = Math.min(segmentBytes, 2 * (active.end() - active.base()));
    long needed = SegmentHeader.BYTES + (long) frameBytes;
    return Math.max(grown, (needed + SegmentHeader.BYTES - 1) & -SegmentHeader.BYTES);
  }
}
