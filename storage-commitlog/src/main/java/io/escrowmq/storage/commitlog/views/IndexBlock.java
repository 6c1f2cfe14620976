package io.escrowmq.storage.commitlog.views;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The index of 128 consecutive offsets of a queue, as spans. A span is a single message, or the
 * part of a record batch that lies in this block. One thread appends spans. Published spans never
 * change; moving a body replaces the whole block.
 *
 * <pre>
 * byte  type   field of a span
 *    0  int64  position of the body's record
 *    8  int64  message position, or the batch's first queue offset
 *   16  int64  store time in milliseconds
 *   24  int32  size
 *   28  int16  entries of the batch, 0 for a single message
 *   30  int16  offset of the message in its record
 * </pre>
 *
 * A block with one offset in each span is stored as its spans. Any other block is followed by the
 * end of each span (int16) and a version byte. The odd length distinguishes the two encodings.
 */
final class IndexBlock {

  /** The number of offsets in a full block; blocks start at multiples of this number. */
  static final int ENTRIES = 128;

  private static final int LONGS = 4;
  private static final int SPAN_BYTES = LONGS * Long.BYTES;
  private static final int INITIAL_SPANS = 4;
  private static final byte VERSION = 1;

  private final long start;
  private final long[] words;

  /** For each offset in the block, the index of the span that covers the offset. */
  private final byte[] spanOf;

  private IndexBlock(long start, long[] words, byte[] spanOf) {
    this.start = start;
    this.words = words;
    this.spanOf = spanOf;
  }

  /**
   * Returns the block in which a queue starts at the given offset. The earlier offsets of the block
   * have no messages, and get entries of zeros.
   */
  static IndexBlock empty(long offset) {
    int unused = (int) (offset - startOf(offset));
    long[] words = new long[Math.max(INITIAL_SPANS, unused) * LONGS];
    return new IndexBlock(startOf(offset), words, oneOffsetEach(unused));
  }

  static long startOf(long offset) {
    return offset & -ENTRIES;
  }

  static IndexBlock decode(long block, byte[] value) {
    boolean singles = value.length % 2 == 0;
    int spans = value.length / (singles ? SPAN_BYTES : SPAN_BYTES + Short.BYTES);
    ByteBuffer in = ByteBuffer.wrap(value);
    long[] words = new long[spans * LONGS];
    in.asLongBuffer().get(words);
    byte[] spanOf = oneOffsetEach(singles ? spans : 0);
    for (int span = 0, from = 0; !singles && span < spans; span++) {
      int end = in.getShort(spans * SPAN_BYTES + span * Short.BYTES);
      Arrays.fill(spanOf, from, end, (byte) span);
      from = end;
    }
    return new IndexBlock(block * ENTRIES, words, spanOf);
  }

  /** Returns whether an encoded block covers all its offsets. */
  static boolean isFull(byte[] value) {
    return value.length % 2 == 0
        ? value.length == ENTRIES * SPAN_BYTES
        : ByteBuffer.wrap(value).getShort(value.length - 1 - Short.BYTES) == ENTRIES;
  }

  /** Returns whether an encoded block maps all its offsets to one single message. */
  static boolean isCollapsed(byte[] value) {
    return value.length == SPAN_BYTES + Short.BYTES + 1 && !decode(0, value).get(0).isBatched();
  }

  private static byte[] oneOffsetEach(int spans) {
    byte[] spanOf = new byte[ENTRIES];
    for (int i = 0; i < spans; i++) {
      spanOf[i] = (byte) i;
    }
    return spanOf;
  }

  /** Encodes the spans that cover the block's first {@code count} offsets. */
  byte[] encode(int count) {
    int spans = spansBefore(count);
    boolean singles = spans == count;
    ByteBuffer value =
        ByteBuffer.allocate(singles ? spans * SPAN_BYTES : spans * (SPAN_BYTES + Short.BYTES) + 1);
    value.asLongBuffer().put(words, 0, spans * LONGS);
    if (!singles) {
      value.position(spans * SPAN_BYTES);
      for (int end = 1; end <= count; end++) {
        if (end == count || spanOf[end] != spanOf[end - 1]) {
          value.putShort((short) end);
        }
      }
      value.put(VERSION);
    }
    return value.array();
  }

  long start() {
    return start;
  }

  long sizeBytes() {
    return (long) words.length * Long.BYTES + ENTRIES;
  }

  /** Returns this block, or a larger copy if a span that starts at the offset does not fit. */
  IndexBlock roomFor(long offset) {
    int needed = (spansBefore((int) (offset - start)) + 1) * LONGS;
    if (needed <= words.length) {
      return this;
    }
    int length = Math.min(ENTRIES * LONGS, Math.max(needed, 2 * words.length));
    return new IndexBlock(start, Arrays.copyOf(words, length), spanOf.clone());
  }

  /**
   * Appends a span.
   *
   * @param end the offset after the span, within this block
   * @param entry the entry of the span's first offset
   */
  void add(long offset, long end, IndexEntry entry) {
    int span = spansBefore((int) (offset - start));
    int at = span * LONGS;
    words[at] = entry.body().position();
    words[at + 1] = entry.isBatched() ? offset - entry.indexInBatch() : entry.position();
    words[at + 2] = entry.storeTimeMs();
    words[at + 3] = sizes(entry.body(), entry.batchEntries());
    Arrays.fill(spanOf, (int) (offset - start), (int) (end - start), (byte) span);
  }

  IndexEntry get(long offset) {
    int at = wordsAt(offset);
    long sizes = words[at + 3];
    int batchEntries = (char) (sizes >>> Short.SIZE);
    BodyRef body = new BodyRef(words[at], (char) sizes, (int) (sizes >>> Integer.SIZE));
    long position = batchEntries == 0 ? words[at + 1] : words[at] + offset - words[at + 1];
    return new IndexEntry(body, position, words[at + 2], batchEntries);
  }

  long storeTimeMs(long offset) {
    return words[wordsAt(offset) + 2];
  }

  /** Returns a copy in which a single message has a new body location. Batches are never moved. */
  IndexBlock moved(long offset, BodyRef body) {
    long[] changed = words.clone();
    changed[wordsAt(offset)] = body.position();
    changed[wordsAt(offset) + 3] = sizes(body, 0);
    return new IndexBlock(start, changed, spanOf.clone());
  }

  private static long sizes(BodyRef body, int batchEntries) {
    return (long) body.size() << Integer.SIZE | (long) batchEntries << Short.SIZE | body.offset();
  }

  private int wordsAt(long offset) {
    return spanOf[(int) (offset - start)] * LONGS;
  }

  private int spansBefore(int slot) {
    return slot == 0 ? 0 : spanOf[slot - 1] + 1;
  }
}
