package io.escrowmq.node;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.intake.ShardIntake;
import io.escrowmq.node.plugin.ProviderRegistry;
import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.IntakeProvider;
import io.escrowmq.spi.storage.IntakeScope;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.TimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Opens the configured intake (outbox) tables, and registers them with the broker, which moves
 * their rows into queues.
 */
final class IntakeOpener {

  private final NodeSettings settings;
  private final TimeSource time;

  IntakeOpener(NodeSettings settings, TimeSource time) {
    this.settings = settings;
    this.time = time;
  }

  /**
   * Opens every configured table. Throws a {@link NodeStartException} if a table is misconfigured.
   */
  void open(MessageBroker broker, Storage storage) {
    settings
        .intakes()
        .forEach((name, intake) -> {
          String where = "escrowmq.intake." + name;
          try {
            if (intake.isInStoreDatabase()) {
              openInStoreDatabase(broker, storage, name, intake);
            } else {
              broker.addIntake(name, openExternal(broker, intake), intake.topics());
            }
          } catch (StorageException e) {
            throw new NodeStartException(
                "The intake cannot be used", where, e.getMessage() + "", e.remedy(), e);
          } catch (IllegalArgumentException e) {
            throw new NodeStartException(
                "The intake's settings are invalid",
                where,
                e.getMessage() + "",
                "Correct the setting and start again.",
                e);
          }
        });
  }

  private void openInStoreDatabase(
      MessageBroker broker, Storage storage, String name, IntakeSettings intake) {
    if (intake.part() == 0 && intake.parts() == 1) {
      broker.addIntake(
          name, openScope(storage, name, IntakeScope.all(intake.schema())), intake.topics());
      return;
    }
    Optional<StoreIntake> part =
        intake.part() < intake.parts()
            ? Optional.of(
                openScope(
                    storage, name, new IntakeScope(intake.schema(), intake.part(), intake.parts())))
            : Optional.empty();
    Supplier<Optional<StoreIntake>> whole =
        () ->
            intake.part() == 0
                ? Optional.of(openScope(storage, name, IntakeScope.all(intake.schema())))
                : Optional.empty();
    broker.addIntake(
        name, new ShardIntake(part, whole, broker.catalog()::isActive, time), intake.topics());
  }

  private StoreIntake openScope(Storage storage, String name, IntakeScope scope) {
    return storage
        .intake(scope)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "the store cannot read an intake table within its own commits ("
                    + settings.storageType()
                    + "): set the application's database in escrowmq.intake."
                    + name
                    + ".url"));
  }

  private ForeignIntake openExternal(MessageBroker broker, IntakeSettings intake) {
    String url = intake.options().getOrDefault(IntakeSettings.URL, "");
    for (IntakeProvider provider : ProviderRegistry.installed().intakes()) {
      if (provider.accepts(url)) {
        Map<String, String> options = new HashMap<>(intake.options());
        if (!provider.readsPasswordFile()) {
          options.remove(IntakeSettings.PASSWORD_FILE);
        }
        String store =
            broker.storeName(id -> provider.storeName(id, settings.storage().directory()));
        return provider.open(options, store, time);
      }
    }
    throw new IllegalArgumentException(
        "no installed intake provider supports the database URL (not shown, because it may"
            + " contain a password)");
  }
}
