package io.escrowmq.broker.letters;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.runtime.QueueMessages;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Finds the dead letters of one queue that a later dead letter of the same message has replaced.
 * Reads each dead letter once, and keeps eight bytes for it. Blocks. Not thread-safe.
 */
final class DeadLetterFingerprints {
  private static final long UNKNOWN = 0;
  private static final int MAX_COMPARED_AT_ONCE = 1 << 16;

  private final MessageLog log;
  private final QueueId queue;
  private final long firstOffset;
  private final BitSet replaced = new BitSet();
  private long[] fingerprints = new long[0];
  private int size;

  DeadLetterFingerprints(MessageLog log, QueueId queue, long firstOffset) {
    this.log = log;
    this.queue = queue;
    this.firstOffset = firstOffset;
  }

  long firstOffset() {
    return firstOffset;
  }

  long endOffset() {
    return firstOffset + size;
  }

  /** Reads the new dead letters before an offset. */
  void readUntil(long end) {
    while (endOffset() < end) {
      int newSize = size + (int) Math.min(MAX_COMPARED_AT_ONCE, end - endOffset());
      if (newSize > fingerprints.length) {
        fingerprints = Arrays.copyOf(fingerprints, newSize + newSize / 2);
      }
      QueueMessages.between(log, queue, endOffset(), firstOffset + newSize)
          .forEach(it -> fingerprints[(int) (it.queueOffset() - firstOffset)] = fingerprintOf(it));
      Set<Long> later = new HashSet<>();
      for (int index = newSize - 1; index >= 0; index--) {
        if (later.contains(fingerprints[index])) {
          replaced.set(index);
        } else if (index >= size && fingerprints[index] != UNKNOWN) {
          later.add(fingerprints[index]);
        }
      }
      size = newSize;
    }
  }

  LongStream replaced() {
    return replaced.stream().mapToLong(index -> firstOffset + index);
  }

  /** Returns the offset of the newest dead letter of the same message. */
  long newestOf(long offset) {
    if (!isReplaced(offset)) {
      return offset;
    }
    int index = size - 1;
    while (fingerprints[index] != fingerprints[(int) (offset - firstOffset)]) {
      index--;
    }
    return firstOffset + index;
  }

  boolean isReplaced(long offset) {
    return offset >= firstOffset
        && offset < endOffset()
        && replaced.get((int) (offset - firstOffset));
  }

  /**
   * Uses the original's offset id, which the dead letters of all releases have. A unique key alone
   * may belong to several messages.
   */
  private static long fingerprintOf(Message deadLetter) {
    Optional<String> originalId = deadLetter.property(MessageProperties.ORIGIN_MESSAGE_ID);
    if (originalId.isEmpty()) {
      return UNKNOWN;
    }
    MessageDigest digest = HashFunctions.newSha256();
    String origins = String.join(" ", MessageOrigin.all(deadLetter));
    digest.update(
        String.join("\0", origins, originalId.get(), deadLetter.uniqueKey().orElse(""), "")
            .getBytes(UTF_8));
    digest.update(deadLetter.body().duplicate());
    return ByteBuffer.wrap(digest.digest()).getLong();
  }
}
