package io.escrowmq.server.settings;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Resolves settings that a server's arguments give more than once. Spring Boot would join all
 * values with commas, even those of a port or a directory.
 */
public final class RepeatedArguments {

  /** For each separator, the last segments of the normalized keys of lists with that separator. */
  private static final Map<String, String> LISTS =
      Map.of(
          ",",
              "morebrokernames|members|allowedhosts|proxyprotocolfrom|up|down|scopes|oneserviceperuser|ldap\\.url|(archive|outbox\\.[^.]+)\\.topics",
          ";", "servers|maskedfields|roles\\.\\w+",
          " ", "javaoptions");

  private RepeatedArguments() {}

  /** Keeps the last value of each single-valued setting, and joins the values of each list. */
  public static String[] merge(String... arguments) {
    SpringSettingsCatalog spring = new SpringSettingsCatalog();
    List<String> merged = new ArrayList<>();
    Map<String, Integer> positions = new HashMap<>();
    for (String argument : arguments) {
      int equals = argument.indexOf('=');
      String key =
          argument.startsWith("--") && equals > 0
              ? SettingsCatalog.normalize(argument.substring(2, equals))
              : "";
      Integer position = key.isEmpty() ? null : positions.putIfAbsent(key, merged.size());
      if (position == null) {
        merged.add(argument);
      } else {
        merged.set(
            position,
            separator(key, spring)
                .map(it -> merged.get(position) + it + argument.substring(equals + 1))
                .orElse(argument));
      }
    }
    return merged.toArray(String[]::new);
  }

  private static Optional<String> separator(String key, SpringSettingsCatalog spring) {
    if (!key.startsWith(EscrowSettings.PREFIX + ".")) {
      return spring.isSingleValued(key) ? Optional.empty() : Optional.of(",");
    }
    return LISTS.keySet().stream()
        .filter(it -> key.matches(".*\\.(" + LISTS.get(it) + ")"))
        .findFirst();
  }
}
