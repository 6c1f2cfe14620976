package io.escrowmq.broker.offsets;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The recorded messages of one ordering key in one queue. Changed only by {@link KeyBacklogs}. */
public final class KeyBacklog {

  static final long NONE = Long.MAX_VALUE;

  /**
   * A message whose dead letter blocks its key.
   *
   * @param messageId the unique id, or empty
   * @param storeTimeMs the time at which the original was stored
   * @param rewound whether a reset has since moved the group before the message
   */
  public record DeadMessage(
      long offset, String messageId, long storeTimeMs, int attempts, boolean rewound) {}

  /** The last failure of the message at an offset. */
  record Failure(long offset, ConsumerFailure exception) {}

  final long key;
  final NavigableSet<Long> leased = new TreeSet<>();
  final WaitingOffsets waiting = new WaitingOffsets();
  final NavigableMap<Long, DeadMessage> dead = new TreeMap<>();
  @Nullable Failure failure;

  /** The offset under which the indexes of {@link KeyBacklogs} list the key. */
  long indexedAt = NONE;

  KeyBacklog(long key) {
    this.key = key;
  }

  long firstDead() {
    return dead.isEmpty() ? NONE : dead.firstKey();
  }

  /** Returns the offset of the message for which all later ones wait. */
  long first() {
    return Math.min(
        Math.min(firstDead(), waiting.get(0)), leased.isEmpty() ? NONE : leased.first());
  }

  /** Whether the key has facts that its leases do not store. */
  boolean needsRow() {
    return waiting.size() > 0 || !dead.isEmpty() || failure != null;
  }
}
