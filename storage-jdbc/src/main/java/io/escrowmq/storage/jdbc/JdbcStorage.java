package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.history.CommitMark;
import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** An open store in a database. Thread-safe. */
public final class JdbcStorage extends AssembledStorage {

  private final JdbcEngine engine;
  private final Durability durability;

  private JdbcStorage(JdbcEngine engine, StorageSettings settings, StorageContext context) {
    super(engine.parts(), context.time());
    this.engine = engine;
    this.durability = settings.durability();
  }

  /** Opens a store as specified by {@link io.escrowmq.spi.storage.StorageProvider#open}. */
  public static JdbcStorage open(StorageSettings settings, StorageContext context) {
    PreparedBatch.requireKnown(settings.durability());
    return open(settings, context, connections(settings));
  }

  static ConnectionFactory connections(StorageSettings settings) {
    return new ConnectionFactory(JdbcOptions.of(settings.options()));
  }

  /** Opens a store through these connections. */
  public static JdbcStorage open(
      StorageSettings settings, StorageContext context, ConnectionFactory connectionFactory) {
    return open(settings, context, connectionFactory, CommitMark.NONE, false);
  }

  /**
   * Opens a shard. {@code observed} is the last commit that this server saw the shard's previous
   * owner make; it reveals whether the database has lost commits since.
   */
  static JdbcStorage open(
      StorageSettings settings,
      StorageContext context,
      ConnectionFactory connectionFactory,
      CommitMark observed,
      boolean sawPreviousOwner) {
    return new JdbcStorage(
        JdbcEngine.open(settings, context, connectionFactory, observed, sawPreviousOwner),
        settings,
        context);
  }

  @Override
  public Set<Capability> capabilities() {
    return Set.of(Capability.PUSH_NOTIFICATIONS, Capability.RETENTION_GUARD);
  }

  @Override
  public Set<Mishap> survives(Durability durability) {
    return engine.healthTracker().durability().survives(durability);
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return engine.write(batch, durability);
  }

  @Override
  public void close() {
    engine.close();
  }
}
