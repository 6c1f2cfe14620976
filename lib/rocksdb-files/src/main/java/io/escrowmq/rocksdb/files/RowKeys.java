package io.escrowmq.rocksdb.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes the keys of holds and table rows so that RocksDB's unsigned byte order sorts them by
 * their fields, in order. The keys are persisted and must never change. Stateless.
 */
public final class RowKeys {

  private RowKeys() {}

  public static byte[] id(HoldId id) {
    return ByteBuffer.allocate(HoldId.BYTES).putLong(id.high()).putLong(id.low()).array();
  }

  /** Returns the index key that sorts held messages by kind and id. */
  public static byte[] ofKind(HoldKind kind, HoldId id) {
    return ByteBuffer.allocate(1 + HoldId.BYTES)
        .put((byte) kind.code())
        .putLong(id.high())
        .putLong(id.low())
        .array();
  }

  /** Returns the key that orders a hold by kind and wake-up time. */
  public static byte[] due(HoldKind kind, long wakeAtMs, HoldId id) {
    return ByteBuffer.allocate(1 + Long.BYTES + HoldId.BYTES)
        .put((byte) kind.code())
        .putLong(wakeAtMs ^ Long.MIN_VALUE)
        .putLong(id.high())
        .putLong(id.low())
        .array();
  }

  public static byte[] decidedAt(long decidedAtMs, HoldId id) {
    return ByteBuffer.allocate(Long.BYTES + HoldId.BYTES)
        .putLong(decidedAtMs)
        .putLong(id.high())
        .putLong(id.low())
        .array();
  }

  /** Returns the hold id at the end of a key. */
  public static HoldId lastId(byte[] key) {
    ByteBuffer buffer = ByteBuffer.wrap(key);
    int at = key.length - HoldId.BYTES;
    return new HoldId(buffer.getLong(at), buffer.getLong(at + Long.BYTES));
  }

  /**
   * Returns the key of a table row; for an empty key, the common prefix of all rows of the table.
   */
  public static byte[] row(String table, Bytes key) {
    byte[] name = table.getBytes(UTF_8);
    byte[] bytes = key.toArray();
    return ByteBuffer.allocate(name.length + 1 + bytes.length)
        .put(name)
        .put((byte) 0)
        .put(bytes)
        .array();
  }

  static String tableOf(byte[] rowKey) {
    int end = 0;
    while (rowKey[end] != 0) {
      end++;
    }
    return new String(rowKey, 0, end, UTF_8);
  }

  public static boolean startsWith(byte[] key, byte[] prefix) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }

  /** Returns the smallest key above all keys with the prefix, which must have a byte below 0xff. */
  public static byte[] afterPrefix(byte[] prefix) {
    int length = prefix.length;
    while (prefix[length - 1] == (byte) 0xff) {
      length--;
    }
    byte[] end = Arrays.copyOf(prefix, length);
    end[length - 1]++;
    return end;
  }

  /** Returns the smallest key that is greater than the given one. */
  public static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }
}
