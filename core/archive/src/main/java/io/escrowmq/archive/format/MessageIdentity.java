package io.escrowmq.archive.format;

import io.escrowmq.spi.storage.Message;
import java.util.Optional;

/**
 * Recognizes the same message in several archive objects of one queue. The offset alone is not
 * sufficient, because a store that was reset to an earlier state reuses offsets. The message's
 * bytes cannot be compared either, because a copied store gives the same message a different
 * position.
 */
public record MessageIdentity(long offset, long storeTimeMs, Optional<String> uniqueKey) {

  public static MessageIdentity of(Message message) {
    return new MessageIdentity(message.queueOffset(), message.storeTimeMs(), message.uniqueKey());
  }
}
