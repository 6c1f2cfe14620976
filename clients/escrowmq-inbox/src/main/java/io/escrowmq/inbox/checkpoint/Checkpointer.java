package io.escrowmq.inbox.checkpoint;

import io.escrowmq.tables.internal.TableOwner;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.sql.DataSource;

/** The checkpoints of one instance of a consumer group at one broker. Thread-safe. */
public final class Checkpointer {

  private final CheckpointDatabase database;
  private final Supplier<TableOwner> cluster;
  private final LongSupplier nanos;
  private final BiFunction<String, DataSource, TenantCheckpointer> factory;
  private final Map<String, TenantCheckpointer> tenants = new ConcurrentSkipListMap<>();

  /**
   * Creates an instance without contacting the database or the broker.
   *
   * @param member a random id of this process
   * @param cluster requests the id of the broker's cluster, and throws without an answer
   * @param nanos a monotonic clock
   */
  public Checkpointer(
      String group,
      String brokerName,
      String member,
      CheckpointDatabase database,
      CheckpointBroker broker,
      Supplier<TableOwner> cluster,
      LongSupplier nanos) {
    this.cluster = cluster;
    this.database = database;
    this.nanos = nanos;
    this.factory =
        (tenant, source) ->
            new TenantCheckpointer(
                new CheckpointTable(database, group, brokerName, database.name() + tenant),
                source,
                broker,
                member,
                nanos);
  }

  /**
   * Begins a session. The consumer must have dropped the messages and offsets of the previous one.
   */
  public CheckpointSession newSession() {
    return new CheckpointSession(this::currentTenants, cluster, database.schema(), nanos);
  }

  private Map<String, TenantCheckpointer> currentTenants() {
    Map<String, DataSource> listed = database.tenants().get();
    tenants.keySet().retainAll(listed.keySet());
    listed.forEach(
        (name, source) -> tenants.computeIfAbsent(name, it -> factory.apply(it, source)));
    return tenants;
  }

  /**
   * Notifies the broker, so that the next instance need not wait for this one's timeout. Blocks.
   */
  public void leave() throws SQLException {
    for (TenantCheckpointer tenant : tenants.values()) {
      tenant.leave();
    }
  }
}
