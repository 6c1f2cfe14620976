package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import org.jdbi.v3.core.Handle;

/**
 * What the database keeps of its commits, by the settings that it had when the writer connected.
 *
 * @param written what a commit that need not reach the disk survives
 * @param durable what a commit that must reach the disk survives
 * @param warning something that the operator should change
 */
public record CommitDurability(Set<Mishap> written, Set<Mishap> durable, Optional<String> warning) {

  /** Asks the database; the connection has no transaction. */
  public static CommitDurability of(Dialect dialect, Handle handle) throws SQLException {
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
