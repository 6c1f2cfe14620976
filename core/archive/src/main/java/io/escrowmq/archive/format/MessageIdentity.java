package io.escrowmq.archive.format;

import io.escrowmq.spi.storage.Message;
import java.util.Optional;

/**
 * Recognizes one message of a queue in several objects. The offset is not sufficient, because a
 * store that went back in time assigns offsets again. The bytes can differ, because a copied store
 * has other positions.
 */
public record MessageIdentity(long offset, long storeTimeMs, Optional<String> uniqueKey) {

  public static MessageIdentity of(Message message) {
    return new MessageIdentity(message.queueOffset(), message.storeTimeMs(), message.uniqueKey());
  }
}
