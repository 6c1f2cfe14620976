package io.escrowmq.saga;

import io.escrowmq.light.internal.Json;
import java.util.Map;

/**
 * The members of a JSON object that a server wrote. Values keep their original text, so no number is rounded.
 * @param raw the values by name
 */
record Members(Map<String, String> raw) {

  /**
   * Parses the text. Throws {@link IllegalArgumentException} if it is not an object.
   */
  static Members of(String json) {
    try {
      return new Members(Json.rawMembers(json));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "this is not a saga message: it is not a JSON object", e);
    }
  }

  boolean has(String name) {
    return raw.containsKey(name);
  }

  String json(String name) {
    String json = raw.get(name);
    if (json == null) {
      throw new IllegalArgumentException(
          "this is not a saga message: it has no \"" + name + "\"");
    }
    return json;
  }

  String text(String name) {
    return Json.parse(json(name)).text();
  }
}
