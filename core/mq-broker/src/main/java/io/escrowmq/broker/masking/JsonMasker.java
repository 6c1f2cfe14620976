package io.escrowmq.broker.masking;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Replaces the values of fields in a JSON text, and keeps all other characters, so that amounts
 * keep their digits. A field matches at any depth and in any case, and arrays are not part of its
 * path. Thread-safe.
 */
final class JsonMasker {
  private static final String MASK = "\"***\"";
  private static final JsonFactory JSON =
      JsonFactory.builder().disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES).build();

  /** The fields with a leading dot, so that a suffix of a path is a whole name. */
  private final List<String> suffixes;

  private final int longestSuffix;

  /** Creates a masker for fields in lower case, such as {@code payer.iban}. */
  JsonMasker(Set<String> fields) {
    this.suffixes = fields.stream().map(field -> "." + field).toList();
    this.longestSuffix = suffixes.stream().mapToInt(String::length).max().orElse(0);
  }

  /** Returns the masked text, or empty unless the text is exactly one JSON object or array. */
  Optional<String> mask(String text) {
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), text.toCharArray())) {
      JsonToken first = parser.nextToken();
      if (first == null || !first.isStructStart()) {
        return Optional.empty();
      }
      StringBuilder masked = new StringBuilder(text.length());
      int copied = 0;
      while (!parser.streamReadContext().inRoot()) {
        if (isMasked(parser.nextToken(), parser)) {
          masked
              .append(text, copied, (int) parser.currentTokenLocation().getCharOffset())
              .append(MASK);
          parser.skipChildren().finishToken();
          copied = (int) parser.currentLocation().getCharOffset();
        }
      }
      return parser.nextToken() == null
          ? Optional.of(masked.append(text, copied, text.length()).toString())
          : Optional.empty();
    } catch (JacksonException _) {
      // The exception quotes the text, so it must not be logged or shown.
      return Optional.empty();
    }
  }

  private boolean isMasked(JsonToken token, JsonParser parser) {
    if (!token.isScalarValue() && !token.isStructStart()) {
      return false;
    }
    String path = pathEnd(parser.streamReadContext());
    return suffixes.stream().anyMatch(path::endsWith)
        || (token == JsonToken.VALUE_STRING && embedsField(parser.getString()));
  }

  /** Returns enough of the end of the current path to compare it with every field. */
  private String pathEnd(TokenStreamContext innermost) {
    StringBuilder path = new StringBuilder();
    for (TokenStreamContext at = innermost;
        at != null && path.length() < longestSuffix;
        at = at.getParent()) {
      String name = at.currentName();
      if (name != null) {
        path.insert(0, "." + name);
      }
    }
    return path.toString().toLowerCase(Locale.ROOT);
  }

  /**
   * Whether a string may itself be JSON, XML or a form with a masked field, as the payload in an
   * envelope often is.
   */
  private boolean embedsField(String value) {

    String lower = value.toLowerCase(Locale.ROOT);
    boolean json = lower.contains("{");
    boolean markup = json || lower.contains("<") || lower.contains("&lt;");
    return (json && lower.contains("\\u"))
        || suffixes.stream()
            .map(it -> it.substring(it.lastIndexOf('.') + 1))
            .anyMatch(name -> lower.contains(markup ? name : name + "="));
  }
}
