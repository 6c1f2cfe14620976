package io.escrowmq.storage.check;

import io.escrowmq.commandline.StoreOption;
import io.escrowmq.spi.storage.ScratchStores;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import java.util.List;
import java.util.Map;

/** The engine of a plug-in that is checked, with the operator's options for the engine. */
record PluginTarget(StorageProvider engine, ScratchStores stores, Map<String, String> options) {

  /**
   * Parses the command line's values.
   *
   * @param settings each in the form {@code KEY=VALUE}
   * @throws IllegalArgumentException if the engine cannot be checked, or a setting is invalid
   */
  static PluginTarget of(String id, List<String> settings) {
    StorageProvider engine = RoutingStorageProvider.engine(id);
    ScratchStores stores =
        engine
            .scratchStores()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "The engine "
                        + id
                        + " cannot be checked, because it has no temporary stores. Name jdbc, or"
                        + " a plug-in that implements StorageProvider.scratchStores"));
    settings.forEach(setting -> CheckTarget.requireEngineKey("storage." + id + ".", setting));
    StorageSettings given = StoreOption.location("--storage", id, settings).settings();
    engine.check(given);
    return new PluginTarget(engine, stores, given.options());
  }

  /** Masks the values of the options that the engine declares as secrets. */
  String maskSecrets(String text) {
    String masked = text;
    for (StorageOption option : engine.options()) {
      String value = options.getOrDefault(option.key(), "");
      if (option.kind() == StorageOption.Kind.SECRET
          && value.length() >= CheckTarget.MIN_MASKED_LENGTH) {
        masked = masked.replace(value, "...");
      }
    }
    return masked;
  }
}
