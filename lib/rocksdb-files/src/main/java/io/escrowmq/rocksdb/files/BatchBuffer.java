package io.escrowmq.rocksdb.files;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Collects changes in RocksDB's serialized write batch format, so that many changes take one JNI
 * call instead of one per row. Not thread-safe.
 *
 * <p>The format (RocksDB, {@code write_batch.cc}): sequence (8 bytes, zero), count (4 bytes, little
 * endian), then per record a tag, the column family, the key, for a put the value, and for a range
 * its end; numbers and lengths are little-endian base-128.
 */
public final class BatchBuffer {

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final int COUNT_AT = 8;
  private static final int HEADER_BYTES = 12;
  private static final byte PUT = 0x05;
  private static final byte DELETE = 0x04;
  private static final byte DELETE_RANGE = 0x0E;
  private static final int MAX_VARINT_BYTES = 5;
  private static final int RECORD_OVERHEAD = 1 + 3 * MAX_VARINT_BYTES;
  private static final int INITIAL_BYTES = 64 << 10;

  /** A buffer that has grown beyond this size is not reused. */
  private static final int MAX_RETAINED_BYTES = 16 << 20;

  private byte[] bytes = new byte[INITIAL_BYTES];
  private int size = HEADER_BYTES;
  private int count;

  public void put(int family, byte[] key, byte[] value) {
    begin(PUT, family, key, value.length);
    System.arraycopy(value, 0, bytes, size, value.length);
    size += value.length;
  }

  /** Puts a row without a value. */
  public void mark(int family, byte[] key) {
    begin(PUT, family, key, 0);
  }

  /** Puts a row and returns a view of its value in the buffer, valid until the next call. */
  public ByteBuffer put(int family, byte[] key, ByteBuffer value) {
    int length = value.remaining();
    begin(PUT, family, key, length);
    value.get(bytes, size, length);
    size += length;
    return ByteBuffer.wrap(bytes, size - length, length).slice();
  }

  /** Deletes all rows from the first key (inclusive) to the second (exclusive). */
  public void deleteRange(int family, byte[] from, byte[] to) {
    begin(DELETE_RANGE, family, from, to.length);
    System.arraycopy(to, 0, bytes, size, to.length);
    size += to.length;
  }

  public void delete(int family, byte[] key) {
    ensure(RECORD_OVERHEAD + key.length);
    bytes[size++] = DELETE;
    varint(family);
    key(key);
    count++;
  }

  /** Returns whether nothing was collected since the last {@link #take()}. */
  public boolean isEmpty() {
    return count == 0;
  }

  /** Returns the current size of the serialized batch. */
  public int sizeBytes() {
    return size;
  }

  /** Returns the serialized batch and resets the buffer. */
  public byte[] take() {
    INT.set(bytes, COUNT_AT, count);
    byte[] taken = Arrays.copyOf(bytes, size);
    if (bytes.length > MAX_RETAINED_BYTES) {
      bytes = new byte[INITIAL_BYTES];
    }
    size = HEADER_BYTES;
    count = 0;
    return taken;
  }

  private void begin(byte tag, int family, byte[] key, int valueLength) {
    ensure(RECORD_OVERHEAD + key.length + valueLength);
    bytes[size++] = tag;
    varint(family);
    key(key);
    varint(valueLength);
    count++;
  }

  private void key(byte[] key) {
    varint(key.length);
    System.arraycopy(key, 0, bytes, size, key.length);
    size += key.length;
  }

  private void varint(int value) {
    int left = value;
    while ((left & ~0x7F) != 0) {
      bytes[size++] = (byte) (left & 0x7F | 0x80);
      left >>>= 7;
    }
    bytes[size++] = (byte) left;
  }

  private void ensure(int more) {
    int needed = Math.addExact(size, more);
    if (needed > bytes.length) {
      long doubled = Math.min(2L * bytes.length, Integer.MAX_VALUE - 8);
      bytes = Arrays.copyOf(bytes, (int) Math.max(needed, doubled));
    }
  }
}
