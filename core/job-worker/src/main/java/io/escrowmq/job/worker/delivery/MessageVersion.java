package io.escrowmq.job.worker.delivery;

import io.escrowmq.codec.OriginalPlace;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.StoredMessage;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The place of a message among all messages of its topic. As in a query, the store time orders the
 * messages of different queues.
 *
 * @param queueHash identifies the broker and the queue
 * @param position the position in the broker's store
 */
record MessageVersion(long storeMs, long queueHash, long offset, long position) {
  /** POP delivers resent dead letters with offsets from this one on. */
  private static final long FIRST_RESENT_OFFSET = 1_000_000_000_000_000L;

  /**
   * Returns a message's version. A resent dead letter has the version of its original. A dead
   * letter without an original place predates all stored versions.
   */
  static MessageVersion of(Received message) {
    return of(
        Wire.broker(message).orElse(""),
        Wire.stored(message),
        message.property(OriginalPlace.PROPERTY).orElse(""));
  }

  static MessageVersion of(String broker, StoredMessage stored, String originalPlace) {
    OriginalPlace place =
        stored.offset() < FIRST_RESENT_OFFSET
            ? new OriginalPlace(
                stored.storeMs(), stored.queue(), stored.offset(), stored.position())
            : OriginalPlace.parse(originalPlace)
                .orElse(new OriginalPlace(0, -1, stored.offset(), 0));
    return new MessageVersion(
        place.storeMs(),
        (broker + "/" + place.queue()).hashCode(),
        place.offset(),
        place.position());
  }

  static MessageVersion parse(String text) {
    long[] parts =
        Arrays.stream(text.split(" ", -1))
            .mapToLong(it -> Long.parseLong(it, Character.MAX_RADIX))
            .toArray();
    return new MessageVersion(parts[0], parts[1], parts[2], parts[3]);
  }

  String text() {
    return LongStream.of(storeMs, queueHash, offset, position)
        .mapToObj(it -> Long.toString(it, Character.MAX_RADIX))
        .collect(Collectors.joining(" "));
  }

  boolean isOlderThan(MessageVersion other) {
    if (storeMs != other.storeMs) {
      return storeMs < other.storeMs;
    }
    return queueHash == other.queueHash ? offset < other.offset : position < other.position;
  }
}
