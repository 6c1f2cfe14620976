package io.escrowmq.inbox;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * What a row of the inbox says of a message.
 *
 * @param contentHash SHA-256 of its content in hexadecimal digits; null if nobody told the content
 */
record Entry(String group, String messageKey, @Nullable String contentHash) {

  static Entry of(String group, String messageKey, byte[] content) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(content);
      return new Entry(group, messageKey, HexFormat.of().formatHex(hash));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }
}
