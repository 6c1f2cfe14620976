package io.escrowmq.inbox;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The values of a message's row in the inbox.
 *
 * @param contentHash the SHA-256 of the message's content in hexadecimal; null in a stored row that
 *     was written without content
 */
record InboxEntry(String group, String messageKey, @Nullable String contentHash) {

  private static final Pattern SAGA_END_ID = Pattern.compile("F0DE5A6A[0-9A-F]{24}");

  /**
   * Whether the key identifies a saga's outcome, which a restored broker reports again with other
   * details.
   */
  boolean isSagaEnd() {
    return SAGA_END_ID.matcher(messageKey).matches();
  }

  static InboxEntry of(String group, String messageKey, byte[] content) {
    return new InboxEntry(group, messageKey, hashOf(content));
  }

  static String hashOf(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the Java platform lacks SHA-256", e);
    }
  }
}
