package io.escrowmq.server.rest.bodies;

import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * Formats JSON over several lines. Only the whitespace between tokens changes: the digits of
 * numbers, the order of members and duplicate members are preserved.
 */
final class JsonPrettyPrinter {

  private static final int MAX_GROWTH_FACTOR = 8;
  private static final JsonMapper JSON = new JsonMapper();

  private JsonPrettyPrinter() {}

  /**
   * Returns the formatted text. Returns empty if the text is not an object or an array, or is
   * nested so deeply that indentation would inflate it too much.
   */
  static Optional<String> of(String text) {
    String trimmed = text.strip();
    if (!trimmed.startsWith("{") && !trimmed.startsWith("[")) {
      return Optional.empty();
    }
    try (JsonParser parser = JSON.createParser(trimmed.toCharArray())) {
      return layOut(trimmed, parser);
    } catch (JacksonException _) {
      return Optional.empty();
    }
  }

  private static Optional<String> layOut(String text, JsonParser parser) {
    StringBuilder out = new StringBuilder();
    JsonToken token = parser.nextToken();
    int from = 0;
    int depth = 1;
    while (depth > 0 && out.length() <= MAX_GROWTH_FACTOR * text.length()) {
      JsonToken next = parser.nextToken();
      int to = (int) parser.currentTokenLocation().getCharOffset();
      boolean comma = copyToken(text.substring(from, to).strip(), out);
      depth -= next.isStructEnd() ? 1 : 0;
      // An empty object or array stays on one line.
      if (comma || token.isStructStart() != next.isStructEnd()) {
        out.append('\n').repeat(' ', 2 * depth);
      }
      depth += next.isStructStart() ? 1 : 0;
      token = next;
      from = to;
    }
    boolean complete = depth == 0 && from == text.length() - 1;
    return complete ? Optional.of(out.append(text.charAt(from)).toString()) : Optional.empty();
  }

  /** Copies a token's source text and its separator. Returns whether the separator is a comma. */
  private static boolean copyToken(String source, StringBuilder out) {
    boolean comma = source.endsWith(",");
    if (comma || source.endsWith(":")) {
      out.append(source.substring(0, source.length() - 1).strip()).append(comma ? "," : ": ");
    } else {
      out.append(source);
    }
    return comma;
  }
}
