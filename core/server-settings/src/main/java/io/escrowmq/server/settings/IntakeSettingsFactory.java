package io.escrowmq.server.settings;

import io.escrowmq.node.IntakeSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Converts the intake settings to the node's types. */
final class IntakeSettingsFactory {

  private IntakeSettingsFactory() {}

  static Map<String, IntakeSettings> from(Map<String, EscrowSettings.Intake> intakes) {
    Map<String, IntakeSettings> all = new HashMap<>();
    intakes.forEach((name, intake) -> {
      Map<String, String> options = new HashMap<>();
      put(options, IntakeSettings.URL, intake.url());
      put(options, "username", intake.username());
      String file =
          EscrowSettings.PREFIX + ".intake." + name + ".password" + SecretFileReader.SUFFIX;
      put(
          options,
          "password",
          SecretFileReader.read(file, intake.passwordFile(), intake.password()));
      put(options, IntakeSettings.PASSWORD_FILE, Objects.toString(intake.passwordFile(), ""));
      put(options, "schema", intake.schema());
      all.put(name, IntakeSettings.of(options, intake.allowed(name)));
    });
    return all;
  }

  /**
   * Returns the intakes whose rows one shard moves into queues. A table in the store's database is
   * divided among the configured shards until the catalog is active. A table in another database is
   * handled only by the first shard, because the ids of the last moved rows, which prevent
   * duplicates, are recorded in the store of a single shard.
   */
  static Map<String, IntakeSettings> ofShard(
      Map<String, IntakeSettings> intakes, int shard, int shards) {
    Map<String, IntakeSettings> here = new HashMap<>();
    intakes.forEach((name, intake) -> {
      if (intake.isInStoreDatabase()) {
        here.put(name, intake.ofPart(shard, shards));
      } else if (shard == 0) {
        here.put(name, intake);
      }
    });
    return here;
  }

  private static void put(Map<String, String> options, String key, @Nullable String value) {
    if (value != null && !value.isBlank()) {
      options.put(key, value);
    }
  }
}
