package io.escrowmq.spi.storage.engine;

/**
 * Shrinks buffers and caches in proportion to a small heap, so that a small server needs only a
 * lower heap size and no other settings.
 */
public final class HeapScaling {
  /** From this heap size on, buffers and caches have their full size. */
  private static final long FULL_SIZE_HEAP_BYTES = 512L << 20;

  private static final int MAX_DIVISOR = 8;

  private HeapScaling() {}

  /** Divides a buffer's full size by 1, 2, 4 or 8, depending on this JVM's maximum heap size. */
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
