package io.escrowmq.storage.check;

import io.escrowmq.node.plugin.ProviderRegistry;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import java.util.HashMap;
import java.util.Map;

/**
 * Opens the installed engine that an option names. The child processes of the contract kit find
 * only providers on the class path, and reach a plug-in through this provider.
 */
public final class RoutingStorageProvider implements StorageProvider {

  /** The key of the option that has the engine's id. */
  static final String ENGINE = "storage-check-engine";

  static StorageProvider engine(String id) {
    return ProviderRegistry.installed().engines().stream()
        .filter(engine -> engine.id().equals(id))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                OwnCommand.in("There is no engine '" + id + "'; see ./mq plugin list")));
  }

  @Override
  public String id() {
    return "storage-check";
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    Map<String, String> options = new HashMap<>(settings.options());
    StorageProvider engine = engine(String.valueOf(options.remove(ENGINE)));
    return engine.open(settings.withOptions(options), context);
  }
}
