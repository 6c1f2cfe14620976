package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlValues;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * An SQL/JSON path of members and array indexes, such as {@code lax $.items[0].price}. Numbers keep
 * their text, and never pass through a double.
 *
 * @param strict whether a missing value is an error. A lax path also looks for a member in each
 *     element of an array, and treats any other value as an array of one element
 * @param steps a {@code String} for each member, and an {@code Integer} for each index
 */
record JsonPath(boolean strict, List<Object> steps) {
  private static final int MAX_STEPS = 100;
  private static final JsonFactory JSON = new JsonFactory();
  private static final Pattern ROOT = Pattern.compile("(?i)\\s*(lax|strict)?\\s*\\$");
  private static final Pattern STEP =
      Pattern.compile(
          "\\.?\\[ *(\\d{1,9}) *]|\\.([\\p{L}\\p{N}_$@-]+)|\\.\"([^\"\\\\]*)\"|\\.?\\['([^'\\\\]*)']|\\.?\\[\"([^\"\\\\]*)\"]");

  /** Throws {@link IllegalArgumentException} if the path is malformed or unsupported. */
  static JsonPath parse(String text) {
    String path = text.strip();
    Matcher root = ROOT.matcher(path);
    Matcher step = STEP.matcher(path);
    List<Object> steps = new ArrayList<>();
    int end = root.lookingAt() ? root.end() : -1;
    while (end >= 0 && steps.size() < MAX_STEPS && step.region(end, path.length()).lookingAt()) {
      int group =
          IntStream.rangeClosed(1, step.groupCount())
              .filter(it -> step.start(it) >= 0)
              .findFirst()
              .orElseThrow();
      steps.add(group == 1 ? Integer.valueOf(step.group(1)) : step.group(group));
      end = step.end();
    }
    if (end != path.length()) {
      throw new IllegalArgumentException(
          "the JSON path "
              + SqlValues.quote(text)
              + " is not supported; write up to "
              + MAX_STEPS
              + " members and indexes, like '$.items[0].\"unit price\"', without wildcards, filters or escapes");
    }
    return new JsonPath("strict".equalsIgnoreCase(root.group(1)), List.copyOf(steps));
  }

  /**
   * Returns the text of each scalar at this path, with null for a JSON null. Throws {@link
   * IllegalArgumentException} if the document is malformed, the path leads to an object or array,
   * or a strict path finds nothing.
   */
  List<@Nullable String> find(String json) {
    List<@Nullable String> found = new ArrayList<>();
    try (JsonParser in = JSON.createParser(ObjectReadContext.empty(), json)) {
      if (in.nextToken() == null) {
        throw new IllegalArgumentException("the text is not valid JSON: it is empty");
      }
      collect(in, 0, found);
      if (in.nextToken() != null) {
        throw new IllegalArgumentException(
            "the text is not valid JSON: it has more than one value");
      }
    } catch (JacksonException e) {
      throw new IllegalArgumentException(
          "the text is not valid JSON: " + e.getOriginalMessage(), e);
    }
    if (strict && found.isEmpty()) {
      throw new IllegalArgumentException(
          "the strict JSON path finds no value; for an optional value, use a lax path");
    }
    return found;
  }

  /**
   * Consumes the value at the current token, and applies the steps from {@code step} on to that
   * value.
   */
  private void collect(JsonParser in, int step, List<@Nullable String> found) {
    if (step == steps.size()) {
      if (in.currentToken().isStructStart()) {
        throw new IllegalArgumentException(
            "the JSON path finds an object or array; add a member or an index to the path");
      }
      found.add(in.hasToken(JsonToken.VALUE_NULL) ? null : in.getString());
    } else if (in.isExpectedStartArrayToken()) {
      collectElements(in, step, found);
    } else if (!strict && steps.get(step).equals(0)) {
      collect(in, step + 1, found);
    } else if (in.isExpectedStartObjectToken()) {
      collectMembers(in, step, found);
    }
  }

  private void collectElements(JsonParser in, int step, List<@Nullable String> found) {
    for (int index = 0; in.nextToken() != JsonToken.END_ARRAY; index++) {
      if (steps.get(step).equals(index)) {
        collect(in, step + 1, found);
      } else if (!strict && in.isExpectedStartObjectToken()) {
        collectMembers(in, step, found);
      } else {
        in.skipChildren();
      }
    }
  }

  private void collectMembers(JsonParser in, int step, List<@Nullable String> found) {
    for (String name = in.nextName(); name != null; name = in.nextName()) {
      in.nextToken();
      if (steps.get(step).equals(name)) {
        collect(in, step + 1, found);
      } else {
        in.skipChildren();
      }
    }
  }
}
