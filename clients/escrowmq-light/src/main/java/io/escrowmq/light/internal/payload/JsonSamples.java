package io.escrowmq.light.internal.payload;

import io.escrowmq.light.internal.JsonElement;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and reads parts of a payload to learn how the library treats their classes. A failure
 * gives an empty result, because a part need not be convertible on its own.
 */
record JsonSamples(JsonLibrary library) {
  private static final Logger log = LoggerFactory.getLogger(JsonSamples.class);

  /** Returns the JSON of a value, with its type id if it has one. */
  Optional<String> write(Object value) {
    try {
      return Optional.of(library.write(value).strip());
    } catch (Exception e) { // any exception of the application's library or getters
      log.debug("A {} cannot be written on its own", value.getClass(), e);
      return Optional.empty();
    }
  }

  /** Returns the JSON of a value without a type id, which Jackson omits in a list of objects. */
  Optional<String> writeWithoutType(Object value) {
    return write(Collections.singletonList(value))
        .map(JsonSamples::items)
        .filter(items -> items.size() == 1)
        .map(items -> items.get(0))
        .or(() -> write(value));
  }

  /** Returns the result of writing a value and reading it as the given class. */
  Optional<Object> roundTrip(Object value, Class<?> type) {
    try {
      return Optional.<Object>ofNullable(library.read(library.write(value), type))
          .filter(type::isInstance);
    } catch (Exception e) { // any exception of the application's library or constructors
      log.debug("A {} cannot be read back as {}", value.getClass(), type, e);
      return Optional.empty();
    }
  }

  /** Returns the members of an object; none for any other text. */
  static Map<String, String> members(String json) {
    try {
      return json.startsWith("{") ? JsonElement.rawMembers(json) : Map.of();
    } catch (IllegalArgumentException e) {
      log.debug("The library does not write standard JSON", e);
      return Map.of("", json);
    }
  }

  /** Returns the items of an array; none for any other text. */
  static List<String> items(String json) {
    try {
      return json.startsWith("[") ? JsonElement.rawItems(json) : List.of();
    } catch (IllegalArgumentException e) {
      log.debug("The library does not write standard JSON", e);
      return List.of();
    }
  }
}
