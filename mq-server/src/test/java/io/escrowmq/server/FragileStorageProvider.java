package io.escrowmq.server;

import io.escrowmq.server.settings.SettingDescriptor;
import io.escrowmq.server.settings.SettingsCatalog;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorageProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * An engine that goes read-only as soon as a file {@code poison} lies in its directory, refuses to
 * open a directory with a file {@code corrupt}, and behaves like the in-memory engine otherwise.
 */
public final class FragileStorageProvider implements StorageProvider {

  static final String ID = "fragile";
  static final String REASON = "a sync failed: injected";

  /** For {@link java.util.ServiceLoader}. */
  public FragileStorageProvider() {}

  /** Returns the catalog of settings without those of this engine, which exists only in tests. */
  public static List<SettingDescriptor> settingsOfTheProduct() {
    return SettingsCatalog.instance().settings().stream()
        .filter(it -> !it.key().startsWith("escrowmq.storage." + ID + "."))
        .toList();
  }

  static Path directory(Path dataDir) {
    return dataDir.resolve(ID);
  }

  static void poison(Path dataDir) throws IOException {
    Files.createDirectories(directory(dataDir));
    Files.createFile(directory(dataDir).resolve("poison"));
  }

  static void corrupt(Path dataDir) throws IOException {
    Files.createDirectories(directory(dataDir));
    Files.createFile(directory(dataDir).resolve("corrupt"));
  }

  @Override
  public String id() {
    return ID;
  }

  @Override
  public List<StorageOption> options() {
    return List.of(
        StorageOption.secret("unlock-phrase", "A secret that its name does not reveal."),
        StorageOption.secret("url", "A URL whose path is a secret."));
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    if (Files.exists(settings.directory().resolve("corrupt"))) {
      throw new StorageException.Corrupt("segment 7 has a bad checksum at 4096");
    }
    return new FragileStorage(
        new InMemoryStorageProvider().open(settings, context),
        settings.directory().resolve("poison"));
  }

  private static final class FragileStorage extends ForwardingStorage {

    private final Path poison;

    FragileStorage(Storage memory, Path poison) {
      super(memory);
      this.poison = poison;
    }

    @Override
    public Maintenance maintenance() {
      return new FragileMaintenance(super.maintenance(), poison);
    }
  }

  private record FragileMaintenance(Maintenance memory, Path poison) implements Maintenance {

    @Override
    public StorageHealth health() {
      return Files.exists(poison)
          ? new StorageHealth(
              StorageHealth.State.READ_ONLY, REASON, "Replace the disk and restart the server.")
          : memory.health();
    }

    @Override
    public void retain() {
      memory.retain();
    }

    @Override
    public void checkpoint() {
      memory.checkpoint();
    }

    @Override
    public Verification verify() {
      return memory.verify();
    }

    @Override
    public Map<String, Long> statistics() {
      return memory.statistics();
    }
  }
}
