package io.escrowmq.saga;

import io.escrowmq.light.internal.Json;
import java.util.Map;

/**
 * The members of an object of JSON that a server wrote. Values stay the text that they were: no
 * number is rounded.
 *
 * @param raw by name
 */
record Members(Map<String, String> raw) {

  /** Throws {@link IllegalArgumentException} if the text is no object. */
  static Members of(String json) {
    try {
      return new Members(Json.rawMembers(json));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "this is no message of a saga: it is no object of JSON", e);
    }
  }

  boolean has(String name) {
    return raw.containsKey(name);
  }

  String json(String name) {
    String json = raw.get(name);
    if (json == null) {
      throw new IllegalArgumentException(
          "this is no message of a saga: it has no \"" + name + "\"");
    }
    return json;
  }

  String text(String name) {
    return Json.parse(json(name)).text();
  }
}
