package io.escrowmq.storage.commitlog.views;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;

/** Encodes database keys so that unsigned byte order is the desired order. Stateless. */
final class ViewKeys {

  // The key prefixes of a queue's row and of the mapping from uid to name.
  private static final byte BY_NAME = 'n';
  private static final byte BY_UID = 'u';

  private ViewKeys() {}

  static byte[] queueByName(QueueId queue) {
    byte[] topic = queue.topic().getBytes(UTF_8);
    return ByteBuffer.allocate(1 + topic.length + 1 + Integer.BYTES)
        .put(BY_NAME)
        .put(topic)
        .put((byte) 0)
        .putInt(queue.queue())
        .array();
  }

  static byte[] queueByUid(long uid) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(BY_UID).putLong(uid).array();
  }

  static boolean isQueueByName(byte[] key) {
    return key[0] == BY_NAME;
  }

  static byte[] firstQueueByName() {
    return new byte[] {BY_NAME};
  }

  static QueueId queueOf(byte[] nameKey) {
    int topicBytes = nameKey.length - 2 - Integer.BYTES;
    int queue = ByteBuffer.wrap(nameKey).getInt(nameKey.length - Integer.BYTES);
    return new QueueId(new String(nameKey, 1, topicBytes, UTF_8), queue);
  }

  static byte[] block(long uid, long block) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(uid).putLong(block).array();
  }

  static byte[] body(long bodyPosition, long uid, long offset) {
    return ByteBuffer.allocate(3 * Long.BYTES)
        .putLong(bodyPosition)
        .putLong(uid)
        .putLong(offset)
        .array();
  }
}
