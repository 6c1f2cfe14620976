package io.escrowmq.spi.storage.engine;

/** Scales buffers and caches down with the heap, so that one setting sizes a small server. */
public final class HeapScaling {
  /** The smallest heap with which everything has its full size. */
  private static final long FULL_SIZE_HEAP_BYTES = 512L << 20;

  private static final int MAX_DIVISOR = 8;

  private HeapScaling() {}

  /** Returns a size for this JVM's heap. A power of two stays a power of two. */
  public static long scale(long fullBytes) {
    return scale(fullBytes, Runtime.getRuntime().maxMemory());
  }

  static long scale(long fullBytes, long heapBytes) {
    long heap = Math.min(heapBytes, FULL_SIZE_HEAP_BYTES);
    // Add a sixth before rounding down to a power of two, because some garbage collectors exclude
    // one survivor space from the reported heap size.
    long rounded = Long.highestOneBit(heap + heap / 6);
    return fullBytes / Math.min(MAX_DIVISOR, FULL_SIZE_HEAP_BYTES / rounded);
  }
}
