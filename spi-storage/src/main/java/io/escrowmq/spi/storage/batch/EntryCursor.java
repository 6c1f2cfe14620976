package io.escrowmq.spi.storage.batch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.MessageProperties;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Iterates over the entries of a {@link RecordBatch} without allocating. The accessors describe the
 * entry that the last {@link #next()} reached. Not thread-safe.
 */
public final class EntryCursor {

  private static final int MAX_VARLONG_SHIFT = 63;

  private final RecordBatch batch;
  private final byte[] table;
  private int at;
  private int index = -1;
  private int bodyAt;
  private int bodyLength;
  private int propertiesLength;
  private int previousPropertiesAt;
  private int previousPropertiesLength = -1;
  private int flag;
  private long timeDeltaMs;

  EntryCursor(RecordBatch batch, byte[] table) {
    this.batch = batch;
    this.table = table;
  }

  /**
   * Moves to the next entry, and returns false after the last one.
   *
   * @throws InvalidRecordBatchException if the entry's lengths exceed the batch, or the entries do
   *     not fill the batch
   */
  public boolean next() {
    if (index + 1 == batch.count()) {
      if (at != table.length || bodyAt + bodyLength != batch.bodiesBytes()) {
        throw new InvalidRecordBatchException("bytes are left over after the last entry");
      }
      return false;
    }
    if (++index > 0) {
      previousPropertiesAt = at - propertiesLength;
      previousPropertiesLength = propertiesLength;
    }
    bodyAt += bodyLength;
    bodyLength = atMost(varlong(), batch.bodiesBytes() - bodyAt, "body");
    long shape = varlong();
    timeDeltaMs = (shape & PayloadLayout.HAS_TIME_DELTA) == 0 ? 0 : signed(varlong());
    flag = (shape & PayloadLayout.HAS_FLAG) == 0 ? 0 : readFlag();
    propertiesLength =
        atMost(shape >>> PayloadLayout.PROPERTIES_SHIFT, table.length - at, "properties text");
    at += propertiesLength;
    if (propertiesLength > 0 && table[at - 1] != MessageProperties.VALUE_END) {
      throw invalid("has properties that do not end with the separator U+0002");
    }
    return true;
  }

  /**
   * Returns the index of the entry. Adding it to the batch's queue offset and position gives those
   * of the entry.
   */
  public int index() {
    return index;
  }

  /** Returns the application's flag. */
  public int flag() {
    return flag;
  }

  /** Returns the send time by the producer's clock, in milliseconds since the epoch. */
  public long bornTimeMs() {
    return batch.envelope().bornTimeMs() + timeDeltaMs;
  }

  public int bodyLength() {
    return bodyLength;
  }

  /** Returns a read-only view of the body. The first call decompresses the batch's bodies. */
  public ByteBuffer body() {
    return batch.bodies().slice(bodyAt, bodyLength);
  }

  /** Returns the size of the entry's own properties in bytes. */
  public int propertiesLength() {
    return propertiesLength;
  }

  /** Returns the entry's own properties, without a sequential id and the envelope's properties. */
  public String propertiesText() {
    return new String(table, at - propertiesLength, propertiesLength, UTF_8);
  }

  /**
   * Returns whether the entry's own properties equal those of the previous entry, so that a result
   * derived from these properties can be used again.
   */
  public boolean repeatsProperties() {
    return propertiesLength == previousPropertiesLength
        && (propertiesLength == 0
            || Arrays.equals(
                table,
                at - propertiesLength,
                at,
                table,
                previousPropertiesAt,
                previousPropertiesAt + propertiesLength));
  }

  /** Returns the start of the body within the uncompressed bodies. */
  int bodyAt() {
    return bodyAt;
  }

  void writeProperties(ByteBuffer target) {
    target.put(table, at - propertiesLength, propertiesLength);
  }

  private long varlong() {
    return at < table.length && table[at] >= 0 ? table[at++] : multiByteVarlong();
  }

  private long multiByteVarlong() {
    long value = 0;
    for (int shift = 0; shift <= MAX_VARLONG_SHIFT && at < table.length; shift += 7) {
      byte next = table[at++];
      value |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw invalid("has an incomplete number");
  }

  private static long signed(long zigzag) {
    return zigzag >>> 1 ^ -(zigzag & 1);
  }

  private int readFlag() {
    at += atMost(Integer.BYTES, table.length - at, "flag");
    return ByteBuffer.wrap(table).getInt(at - Integer.BYTES);
  }

  private int atMost(long length, int available, String field) {
    if (length < 0 || length > available) {
      throw invalid(
          "has a %s of %s bytes, but only %s bytes are left".formatted(field, length, available));
    }
    return (int) length;
  }

  private InvalidRecordBatchException invalid(String reason) {
    return new InvalidRecordBatchException("entry " + index + " " + reason);
  }
}
