package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.machine.InstalledDefaults;
import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.node.backup.StoreAmendments;
import io.escrowmq.server.settings.CommandSettingsBinder;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.server.settings.SettingsReport;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of the commands that change all shards of a store whose servers are stopped. */
final class StoppedStoreOptions {
  private static final String PREFIX = EscrowSettings.PREFIX + ".";
  private static final List<String> STORE_SETTINGS =
      List.of(PREFIX + "storage.", PREFIX + "cluster.", PREFIX + "data-dir");

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "The server's settings file, which names the store; default: the file of this installation")
  private @Nullable Path file;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "A setting of the store, for example data-dir=/var/lib/copy; repeatable")
  private Map<String, String> overrides = new LinkedHashMap<>();

  /** Returns the store's name for messages, without secrets. */
  String name() {
    return StoreOption.location(settings()).name();
  }

  /** Writes one batch to each shard, in the order of their numbers. */
  void amend(Function<Storage, List<Mutation>> change) {
    amend(Optional.empty(), change);
  }

  /** Like the other {@code amend}, but only for the shards of one database, if it is named. */
  void amend(Optional<String> database, Function<Storage, List<Mutation>> change) {
    EscrowSettings settings = settings();
    StoreLocation store = StoreOption.location(settings);
    StorageContext context = StorageContext.system();
    Function<Storage, List<Mutation>> checked =
        shard -> {
          // A backup of one database may be older than some of its shards.
          if (database.isEmpty() && !StoreAmendments.hasIds(shard)) {
            throw noStore(store);
          }
          return change.apply(shard);
        };
    CopyProgress.of(
        command,
        _ -> {
          if (settings.cluster().shards() > 0 && !OfflineStore.isSharded(store)) {
            OfflineStore.amendShared(store, context, settings.cluster().lease(), database, checked);
          } else if (database.isPresent()) {
            throw CliException.usage(
                "--database needs a cluster whose servers share databases",
                "Omit --database: " + store.name() + " goes back as a whole.");
          } else if (OfflineStore.exists(store)) {
            OfflineStore.amend(store, context, checked);
          } else {
            throw noStore(store);
          }
          return store;
        });
  }

  private static CliException noStore(StoreLocation store) {
    return new CliException(
        ExitCode.NOT_FOUND,
        "no server has used " + store.name() + ", or one of its shards",
        "Restore all shards, and name the server's settings with --config FILE or --set.");
  }

  private EscrowSettings settings() {
    SettingsReport report =
        SettingsReport.of(
            InstalledDefaults.existing(file == null ? InstalledDefaults.settings() : file));
    if (!report.problems().isEmpty()) {
      throw report.problems().getFirst();
    }
    if (overrides.isEmpty()) {
      return report.settings();
    }
    Map<String, String> given = new LinkedHashMap<>();
    overrides.forEach(
        (key, value) -> given.put(key.startsWith(PREFIX) ? key : PREFIX + key, value));
    Map<String, String> values = new LinkedHashMap<>();
    report.set().stream()
        .filter(it -> STORE_SETTINGS.stream().anyMatch(it.setting()::startsWith))
        .forEach(it -> values.put(it.setting(), it.value()));
    values.putAll(given);
    return CommandSettingsBinder.bind(values);
  }
}
