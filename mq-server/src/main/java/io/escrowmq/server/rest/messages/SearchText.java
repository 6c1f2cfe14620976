package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.bodies.DecompressedBody;
import io.escrowmq.server.rest.bodies.JsonEscapes;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A case-insensitive search text for messages. A body matches as it is stored and as it is
 * displayed.
 *
 * @param unformatted the text without the differences that formatting makes
 */
record SearchText(String text, String unformatted) {
  private static final String PUNCTUATION = "{}[]:,<>";

  /** Only this many bytes at the beginning of a body are searched. */
  static final int MAX_BODY_BYTES = 64 * 1024;

  SearchText(String text) {
    this(text.toLowerCase(Locale.ROOT), withoutFormatting(text));
  }

  /**
   * Decodes escapes, removes the whitespace beside the punctuation of JSON and XML, and turns other
   * whitespace into one space.
   */
  private static String withoutFormatting(String formatted) {
    String decoded = JsonEscapes.decode(formatted).toLowerCase(Locale.ROOT);
    StringBuilder out = new StringBuilder(decoded.length());
    boolean afterWord = false;
    boolean space = false;
    for (int i = 0; i < decoded.length(); i++) {
      char character = decoded.charAt(i);
      if (character <= ' ') {
        space = afterWord;
      } else {
        afterWord = PUNCTUATION.indexOf(character) < 0;
        if (space && afterWord) {
          out.append(' ');
        }
        out.append(character);
        space = false;
      }
    }
    return out.toString();
  }

  /** Returns empty if the text is null or blank. */
  static Optional<SearchText> of(@Nullable String text) {
    return text == null || text.isBlank() ? Optional.empty() : Optional.of(new SearchText(text));
  }

  /** Whether the text occurs in the unique id, the keys, the tag or the body. */
  boolean isInKeysOrBody(Message message) {
    String properties = message.propertiesText();
    return isIn(MessageProperties.find(properties, MessageProperties.UNIQUE_KEY))
        || isIn(MessageProperties.find(properties, MessageProperties.KEYS))
        || isIn(MessageProperties.find(properties, MessageProperties.TAGS))
        || isInBody(message);
  }

  /** Whether the text occurs in {@code name=value} of a property that the application set. */
  boolean isInProperties(Message message) {
    String all = message.propertiesText();
    return isIn(all.replace(MessageProperties.NAME_END, '='))
        && MessageProperties.parse(all).entrySet().stream()
            .filter(it -> !PropertyNames.isSystem(it.getKey()))
            .anyMatch(it -> isIn(it.getKey() + "=" + it.getValue()));
  }

  /** Whether the body is longer than a search reads, or cannot be decompressed. */
  static boolean skipsPartOf(Message message) {
    DecompressedBody body = DecompressedBody.of(message, MAX_BODY_BYTES);
    return body.truncated() || body.compression().isPresent();
  }

  private boolean isInBody(Message message) {
    DecompressedBody body = DecompressedBody.of(message, MAX_BODY_BYTES);
    if (body.compression().isPresent()) {
      return false;
    }
    String stored = StandardCharsets.UTF_8.decode(body.bytes().duplicate()).toString();
    return isIn(stored)
        || (!unformatted.isEmpty() && withoutFormatting(stored).contains(unformatted));
  }

  private boolean isIn(Optional<String> found) {
    return found.isPresent() && isIn(found.get());
  }

  private boolean isIn(String found) {
    return found.toLowerCase(Locale.ROOT).contains(text);
  }
}
