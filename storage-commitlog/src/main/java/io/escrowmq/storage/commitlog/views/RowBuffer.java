package io.escrowmq.storage.commitlog.views;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.LongConsumer;

/**
 * Buffers rows of a few longs each, in insertion order, and finds them by a hash. The rows are kept
 * in arrays, because inserting a row at a random key into a sorted database table takes ten times
 * as long. Frequently queried buffers have a hash table; the others are scanned, which takes 1 to 2
 * ms per million rows. Only the sequencer adds rows; lookups are thread-safe and see the published
 * rows.
 */
final class RowBuffer {

  /** The number of rows per array, stored column by column: 192 KiB for rows of three columns. */
  private static final int CHUNK = 1 << 13;

  private static final int CHUNK_BITS = Integer.numberOfTrailingZeros(CHUNK);

  /** The number of slots in one part of the hash table: 256 KiB. */
  private static final int PART = 1 << 16;

  private static final int PART_BITS = Integer.numberOfTrailingZeros(PART);
  private static final long MIX = 0x9E3779B97F4A7C15L;

  private final int words;
  private final long[][] chunks;

  /** An optional column of one byte per row. */
  private final byte[][] tags;

  /**
   * The hash table: for each slot, the number of its newest row plus one. The table is split into
   * parts, because allocating one large array can trigger a collection of the whole heap.
   */
  private final AtomicIntegerArray[] newest;

  private final int hashShift;
  private int size;
  private volatile int publishedCount;
  private volatile boolean sorted = true;

  /** Visits a row index; returns false to end the search. */
  @FunctionalInterface
  interface RowVisitor {
    boolean row(int row);
  }

  private RowBuffer(int words, int maxRows, int slots) {
    this.words = words;
    this.chunks = new long[(maxRows + CHUNK - 1) / CHUNK][];
    this.tags = new byte[chunks.length][];
    this.newest = new AtomicIntegerArray[(slots + PART - 1) / PART];
    Arrays.setAll(newest, part -> new AtomicIntegerArray(PART));
    this.hashShift = Long.SIZE - Integer.numberOfTrailingZeros(slots);
  }

  /**
   * Creates an empty buffer with a hash table, whose number of slots must be a power of two of at
   * least 65,536.
   */
  static RowBuffer hashed(int words, int maxRows, int slots) {
    return new RowBuffer(words, maxRows, slots);
  }

  /** Creates an empty buffer without a hash table; the first column must be the hash. */
  static RowBuffer plain(int words, int maxRows) {
    return new RowBuffer(words, maxRows, 0);
  }

  /** Returns the number of rows, including unpublished ones. Sequencer only. */
  int size() {
    return size;
  }

  boolean isFull() {
    return size == chunks.length * CHUNK;
  }

  /** Returns whether more than half of the capacity is used. */
  boolean isHalfFull() {
    return size > chunks.length * CHUNK / 2;
  }

  /** Adds a row, which is invisible until {@link #publish()}. */
  void add(long hash, long... numbers) {
    long[] chunk = chunks[size >> CHUNK_BITS];
    if (chunk == null) {
      chunk = new long[CHUNK * (newest.length == 0 ? words : words + 1)];
      chunks[size >> CHUNK_BITS] = chunk;
    }
    int at = size & CHUNK - 1;
    for (int word = 0; word < words; word++) {
      chunk[word * CHUNK + at] = numbers[word];
    }
    size++;
    if (newest.length > 0) {
      int slot = slot(hash);
      AtomicIntegerArray part = newest[slot >> PART_BITS];
      chunk[words * CHUNK + at] = part.getPlain(slot & PART - 1);
      part.setRelease(slot & PART - 1, size);
    }
  }

  /** Sets the tag of the row that was added last. Sequencer only. */
  void tagLast(byte tag) {
    int row = size - 1;
    if (tags[row >> CHUNK_BITS] == null) {
      tags[row >> CHUNK_BITS] = new byte[CHUNK];
    }
    tags[row >> CHUNK_BITS][row & CHUNK - 1] = tag;
  }

  byte tag(int row) {
    return tags[row >> CHUNK_BITS][row & CHUNK - 1];
  }

  /** Records that the next row sorts before earlier rows. */
  void markUnsorted() {
    sorted = false;
  }

  /**
   * Returns whether the published rows are in order. Read {@link #publishedCount()} first; the
   * result then holds for those rows.
   */
  boolean isSorted() {
    return sorted;
  }

  int publishedCount() {
    return publishedCount;
  }

  void publish() {
    publishedCount = size;
  }

  long get(int row, int word) {
    return chunks[row >> CHUNK_BITS][word * CHUNK + (row & CHUNK - 1)];
  }

  /** Sets the column {@code word} of a row to {@code number}. Sequencer only. */
  void set(int row, int word, long number) {
    chunks[row >> CHUNK_BITS][word * CHUNK + (row & CHUNK - 1)] = number;
  }

  /** Visits the published rows that may have the hash, newest first. */
  void find(long hash, RowVisitor visitor) {
    search(hash, publishedCount, visitor);
  }

  /** Visits those of the first {@code end} rows that may have the hash, newest first. */
  void findBefore(int end, long hash, RowVisitor visitor) {
    search(hash, end, visitor);
  }

  /** Visits all rows that may have the hash, newest first. Sequencer only. */
  void findAll(long hash, RowVisitor visitor) {
    search(hash, size, visitor);
  }

  /**
   * Visits the first column of the published rows that have one of two tags. All rows must have a
   * tag.
   */
  void forEachTagged(byte tag, byte otherTag, LongConsumer visitor) {
    int end = publishedCount;
    for (int first = 0; first < end; first += CHUNK) {
      byte[] column = tags[first >> CHUNK_BITS];
      int count = Math.min(CHUNK, end - first);
      for (int at = 0; at < count; at++) {
        if (column[at] == tag || column[at] == otherTag) {
          visitor.accept(get(first + at, 0));
        }
      }
    }
  }

  /** Visits the published rows in insertion order. */
  void forEach(RowVisitor visitor) {
    int end = publishedCount;
    int row = 0;
    while (row < end && visitor.row(row)) {
      row++;
    }
  }

  private void search(long hash, int end, RowVisitor visitor) {
    if (newest.length == 0) {
      int row = end - 1;
      while (row >= 0 && (get(row, 0) != hash || visitor.row(row))) {
        row--;
      }
      return;
    }
    int slot = slot(hash);
    int row = newest[slot >> PART_BITS].getAcquire(slot & PART - 1) - 1;
    while (row >= 0 && (row >= end || visitor.row(row))) {
      row = (int) get(row, words) - 1;
    }
  }

  private int slot(long hash) {
    return (int) (hash * MIX >>> hashShift);
  }
}
