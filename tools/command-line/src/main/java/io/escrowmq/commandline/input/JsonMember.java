package io.escrowmq.commandline.input;

import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * A member of a JSON object, or an element of an array.
 *
 * @param name empty for an element
 * @param token the value's first token
 * @param text the value of a string; for any other value, the text exactly as it was written,
 *     because parsing and serializing would change numbers such as {@code 19.90}
 */
record JsonMember(String name, JsonToken token, String text) {

  private static final JsonMapper JSON = new JsonMapper();

  /** Returns the members of a valid object, or the elements of a valid array. */
  static List<JsonMember> allIn(String json) {
    List<JsonMember> members = new ArrayList<>();
    try (JsonParser parser = JSON.createParser(json.toCharArray())) {
      boolean named = parser.nextToken() == JsonToken.START_OBJECT;
      for (JsonToken token = parser.nextValue(); !token.isStructEnd(); token = parser.nextValue()) {
        String name = named ? parser.currentName() : "";
        int start = offset(parser);
        String text =
            token.isStructStart()
                ? json.substring(start, offset(parser.skipChildren()) + 1)
                : parser.getString();
        members.add(new JsonMember(name, token, text));
      }
    }
    return members;
  }

  private static int offset(JsonParser parser) {
    return (int) parser.currentTokenLocation().getCharOffset();
  }

  boolean isNull() {
    return token == JsonToken.VALUE_NULL;
  }

  /** Whether the value is a string, a number or a boolean. */
  boolean isSimple() {
    return token.isScalarValue() && !isNull();
  }
}
