package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import org.jdbi.v3.core.Handle;

/**
 * The durability of the database's commits, according to its settings when the writer connected.
 *
 * @param written the failures that a commit without a disk sync survives
 * @param durable the failures that a commit with a disk sync survives
 * @param warning a setting that the operator should change
 */
public record CommitDurability(Set<Mishap> written, Set<Mishap> durable, Optional<String> warning) {

  /** Queries the database. The connection must not be in a transaction. */
  public static CommitDurability of(SqlDialect dialect, Handle handle) throws SQLException {
    return new CommitDurability(
        dialect.survives(handle, false),
        dialect.survives(handle, true),
        dialect.durabilityWarning(handle));
  }

  public Set<Mishap> survives(Durability durability) {
    return switch (durability) {
      case WRITTEN -> written;
      case DURABLE -> durable;
      case REPLICATED -> Set.of();
    };
  }
}
