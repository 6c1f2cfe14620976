package io.escrowmq.light.internal.payload;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds the keys of maps that are written as the {@code toString} that Java generates, from which
 * no reader can restore them. Thread-safe.
 */
final class MapKeys {
  private final Map<Class<?>, Optional<String>> losses = new ConcurrentHashMap<>();

  /** Describes the loss, if the keys of this class do not arrive. */
  Optional<String> lossOf(Object key, JsonSamples samples) {
    if (!PayloadParts.isObject(key.getClass())) {
      return Optional.empty();
    }
    return losses.computeIfAbsent(
        key.getClass(),
        type ->
            samples.write(Collections.singletonMap(key, "x")).stream()
                .flatMap(json -> JsonSamples.members(json).keySet().stream())
                .filter(name -> isGenerated(name, type))
                .findFirst()
                .map(name ->
                    "A %s has no text form, so it does not arrive as the key of a map. Annotate the accessor of its value with @JsonValue, or use a String as the key"
                        .formatted(type.getName())));
  }

  private static boolean isGenerated(String name, Class<?> type) {
    return name.startsWith(type.getName() + "@")
        || (type.isRecord() && name.startsWith(type.getSimpleName() + "["));
  }
}
