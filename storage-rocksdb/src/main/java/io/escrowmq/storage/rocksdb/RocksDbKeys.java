package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;

/**
 * Encodes keys so that unsigned byte order is the desired order; see {@code
 * docs/internals/formats/rocksdb.md}. Stateless.
 */
final class RocksDbKeys {

  // Key prefixes in the store family: the store's counters, buckets, and hold counts.
  private static final byte STATE = 's';
  private static final byte BUCKET = 'b';
  private static final byte COUNT = 'c';

  // Key prefixes in a bucket: messages, index entries, and queues that have messages in the bucket.
  static final byte MESSAGE = 'm';
  private static final byte INDEX = 'i';
  private static final byte QUEUE = 'q';

  private static final int HASH_AT = 1;
  private static final int TIME_AT = HASH_AT + Long.BYTES;
  private static final int OFFSET_AT = TIME_AT + Long.BYTES;
  private static final int UID_AT = OFFSET_AT + Long.BYTES;
  private static final int INDEX_BYTES = UID_AT + Integer.BYTES;

  private RocksDbKeys() {}

  static byte[] state() {
    return new byte[] {STATE};
  }

  static byte[] bucket(long ordinal) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(BUCKET).putLong(ordinal).array();
  }

  static byte[] count(HoldKind kind, String topic) {
    byte[] name = topic.getBytes(UTF_8);
    return ByteBuffer.allocate(2 + name.length)
        .put(COUNT)
        .put((byte) kind.code())
        .put(name)
        .array();
  }

  static byte[] counts() {
    return new byte[] {COUNT};
  }

  static HoldKind kindOfCount(byte[] key) {
    return HoldKind.ofCode(key[1]);
  }

  static String topicOfCount(byte[] key) {
    return new String(key, 2, key.length - 2, UTF_8);
  }

  static byte[] queue(QueueId queue) {
    byte[] topic = queue.topic().getBytes(UTF_8);
    return ByteBuffer.allocate(topic.length + 1 + Integer.BYTES)
        .put(topic)
        .put((byte) 0)
        .putInt(queue.queue())
        .array();
  }

  static QueueId queueOf(byte[] name) {
    int topicBytes = name.length - 1 - Integer.BYTES;
    int number = ByteBuffer.wrap(name).getInt(name.length - Integer.BYTES);
    return new QueueId(new String(name, 0, topicBytes, UTF_8), number);
  }

  static byte[] span(int uid, long firstOffset) {
    return ByteBuffer.allocate(Integer.BYTES + Long.BYTES).putInt(uid).putLong(firstOffset).array();
  }

  static int uidOfSpan(byte[] key) {
    return ByteBuffer.wrap(key).getInt();
  }

  static long firstOffsetOfSpan(byte[] key) {
    return ByteBuffer.wrap(key).getLong(Integer.BYTES);
  }

  static byte[] run(int run) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(run).array();
  }

  static byte[] kind(HoldKind kind) {
    return new byte[] {(byte) kind.code()};
  }

  static byte[] message(int uid, long offset) {
    return ByteBuffer.allocate(1 + Integer.BYTES + Long.BYTES)
        .put(MESSAGE)
        .putInt(uid)
        .putLong(offset)
        .array();
  }

  static boolean isMessageOf(byte[] key, int uid) {
    return key[0] == MESSAGE && ByteBuffer.wrap(key).getInt(1) == uid;
  }

  static long offsetOfMessage(byte[] key) {
    return ByteBuffer.wrap(key).getLong(1 + Integer.BYTES);
  }

  static byte[] queueInBucket(int uid) {
    return ByteBuffer.allocate(1 + Integer.BYTES).put(QUEUE).putInt(uid).array();
  }

  static byte[] queuesInBucket() {
    return new byte[] {QUEUE};
  }

  static int uidOfQueueInBucket(byte[] key) {
    return ByteBuffer.wrap(key).getInt(1);
  }

  static byte[] index(long hash, long storeTimeMs, long offset, int uid) {
    return ByteBuffer.allocate(INDEX_BYTES)
        .put(INDEX)
        .putLong(hash)
        .putLong(~storeTimeMs)
        .putLong(~offset)
        .putInt(uid)
        .array();
  }

  /** Returns the key prefix that all index entries of a hash share. */
  static byte[] indexPrefix(long hash) {
    return ByteBuffer.allocate(TIME_AT).put(INDEX).putLong(hash).array();
  }

  static long timeOfIndex(byte[] key) {
    return ~ByteBuffer.wrap(key).getLong(TIME_AT);
  }

  static long offsetOfIndex(byte[] key) {
    return ~ByteBuffer.wrap(key).getLong(OFFSET_AT);
  }

  static int uidOfIndex(byte[] key) {
    return ByteBuffer.wrap(key).getInt(UID_AT);
  }
}
