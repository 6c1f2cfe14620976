package io.escrowmq.saga;

import io.escrowmq.light.internal.JsonElement;
import java.util.Map;

/**
 * The members of a JSON object that a server wrote. Values keep their original text, so no number
 * is rounded.
 *
 * @param raw the values by name
 */
record JsonMembers(Map<String, String> raw) {

  /** Parses the text. Throws {@link IllegalArgumentException} if it is not an object. */
  static JsonMembers of(String json) {
    try {
      return new JsonMembers(JsonElement.rawMembers(json));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("this is not a saga message: it is not a JSON object", e);
    }
  }

  boolean has(String name) {
    return raw.containsKey(name);
  }

  String json(String name) {
    String json = raw.get(name);
    if (json == null) {
      throw new IllegalArgumentException("this is not a saga message: it has no \"" + name + "\"");
    }
    return json;
  }

  String text(String name) {
    return JsonElement.parse(json(name)).text();
  }
}
