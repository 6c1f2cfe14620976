package io.escrowmq.storage.commitlog.views;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * Reads and writes the named numbers in the views' database, such as the position of the last
 * checkpoint. Stateless.
 */
final class MetadataRows {

  // The last checkpoint; see LogViews.Checkpoint.
  static final String STORE_ID = "store-id";
  static final String POSITION = "position";
  static final String STORE_TIME = "store-time";

  // The last replicated entry of the checkpoint, in replicated stores only.
  static final String AGREED_EPOCH = "agreed-epoch";
  static final String AGREED_INDEX = "agreed-index";
  static final String AGREED_END = "agreed-end";

  // The newest entry in the packed rows of the key index; see KeyRowPacker.
  static final String PACKED_KEYS_TIME = "packed-keys-time";
  static final String PACKED_KEYS_POSITION = "packed-keys-position";

  // The packed rows that have a summary; see KeySummary.
  static final String KEY_SUMMARY_DAY = "key-summary-day";
  static final String KEY_SUMMARY_POSITION = "key-summary-position";

  // The bodies before this position need no repair; see MovedBodyRepair.
  static final String BODIES_CHECKED_POSITION = "bodies-checked-position";

  private MetadataRows() {}

  static byte[] key(String name) {
    return name.getBytes(UTF_8);
  }

  static String name(byte[] key) {
    return new String(key, UTF_8);
  }

  static void put(RowSink sink, String name, long value) {
    sink.put(ViewFamily.META, key(name), ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  /** Returns the stored value, or 0 if there is none. */
  static long number(ViewStore store, String name) {
    byte[] value = store.get(ViewFamily.META, key(name));
    return value == null ? 0 : ByteBuffer.wrap(value).getLong();
  }
}
