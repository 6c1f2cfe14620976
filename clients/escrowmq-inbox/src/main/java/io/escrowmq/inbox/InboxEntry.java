package io.escrowmq.inbox;

import io.escrowmq.tables.internal.JournalKeys;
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
    return new InboxEntry(
        checked("group", group), checked("message key", messageKey), JournalKeys.sha256(content));
  }

  private static String checked(String what, String value) {
    if (value.isEmpty() || value.length() > Inbox.MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "the %s has %s characters, but must have 1 to %s"
              .formatted(what, value.length(), Inbox.MAX_CHARACTERS));
    }
    return value;
  }
}
