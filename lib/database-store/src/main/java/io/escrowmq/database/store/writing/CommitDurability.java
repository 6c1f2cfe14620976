package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import java.util.Optional;
import java.util.Set;

/**
 * The durability of the database's commits, according to its settings when the writer connected.
 *
 * @param written the failures that a commit without a disk sync survives
 * @param durable the failures that a commit with a disk sync survives
 * @param warning a setting that the operator should change
 */
public record CommitDurability(Set<Mishap> written, Set<Mishap> durable, Optional<String> warning) {

  public Set<Mishap> survives(Durability durability) {
    return switch (durability) {
      case WRITTEN -> written;
      case DURABLE -> durable;
      case REPLICATED -> Set.of();
    };
  }
}
