package io.escrowmq.server.rest;

import java.time.Instant;
import java.util.Comparator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Combines the members of brokers' JSON objects. An absent member is unknown, and does not count.
 */
public final class JsonFigures {
  private JsonFigures() {}

  /** Adds the named numbers of a part to the sum. */
  public static void add(ObjectNode sum, JsonNode part, String... names) {
    for (String name : names) {
      if (part.path(name).isIntegralNumber()) {
        sum.put(name, sum.path(name).asLong(0) + part.path(name).asLong());
      } else if (part.path(name).isNumber()) {
        sum.put(name, sum.path(name).asDouble(0) + part.path(name).asDouble());
      }
    }
  }

  /** Keeps the larger value of each named number. */
  public static void max(ObjectNode sum, JsonNode part, String... names) {
    for (String name : names) {
      if (part.path(name).asDouble(-1) > sum.path(name).asDouble(-1)) {
        sum.set(name, part.path(name));
      }
    }
  }

  /** Returns a time in milliseconds since the epoch; 0 if the member is absent. */
  public static long timeMs(JsonNode member) {
    return member.stringValueOpt().map(it -> Instant.parse(it).toEpochMilli()).orElse(0L);
  }

  /** Orders objects by a time, earliest first. */
  public static Comparator<JsonNode> byTime(String name) {
    return Comparator.comparingLong(it -> timeMs(it.path(name)));
  }

  /** Orders objects by a text. */
  public static Comparator<JsonNode> byText(String name) {
    return Comparator.comparing(it -> it.path(name).asString(""));
  }
}
