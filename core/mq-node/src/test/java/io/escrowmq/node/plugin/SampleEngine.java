package io.escrowmq.node.plugin;

import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.ShardLeases;
import io.escrowmq.spi.storage.SharedSnapshots;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Function;

/** An engine that tests pack into plug-ins. It reads its id through the context class loader. */
public final class SampleEngine implements StorageProvider {

  @Override
  public String id() {
    try (InputStream in =
        Thread.currentThread().getContextClassLoader().getResourceAsStream("id")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Uses a class that the server has, and that the plug-in lacks. */
  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    return InMemoryStorage.open(settings, context);
  }

  @Override
  public Optional<SharedStore> share(StorageSettings settings, StorageContext context, int shards) {
    return Optional.of(new Shared());
  }

  /** Has only snapshots, which are several calls away from the provider. */
  static final class Shared implements SharedStore, Snapshots.OfReads {

    @Override
    public SharedSnapshots snapshots() {
      return () -> Optional.of(this);
    }

    @Override
    public <T> T read(Function<StoreReads, T> reader) {
      return reader.apply(null);
    }

    @Override
    public ShardLeases leases() {
      throw StorageException.refused("only snapshots", "Use them.");
    }

    @Override
    public ServerRegister register() {
      throw StorageException.refused("only snapshots", "Use them.");
    }

    @Override
    public Storage open(ShardLeases.ShardLease lease) {
      throw StorageException.refused("only snapshots", "Use them.");
    }

    @Override
    public Tables tables(int shard) {
      throw StorageException.refused("only snapshots", "Use them.");
    }

    @Override
    public void close() {}
  }
}
