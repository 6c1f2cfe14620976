package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Ownership;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableOwnership;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Optional;
import java.util.Set;

/**
 * A base class that assembles a store from an engine's components. The engine implements writing
 * and closing. Thread-safe if the components are.
 */
public abstract class AssembledStorage implements Storage {

  private final Parts parts;
  private final TimeSource time;

  /** The components for reading, maintaining and backing up a store. */
  public record Parts(
      MessageLog log,
      Escrow escrow,
      Tables tables,
      MessageIndex index,
      Maintenance maintenance,
      Snapshots snapshots) {}

  protected AssembledStorage(Parts parts, TimeSource time) {
    this.parts = parts;
    this.time = time;
  }

  /**
   * Rejects a durability that an engine without replicas cannot provide.
   *
   * @throws IllegalArgumentException if the durability requires replication
   */
  public static void requireLocal(String engine, Durability durability) {
    if (durability == Durability.REPLICATED) {
      throw new IllegalArgumentException(
          "the " + engine + " engine has no replicas: choose durability written or durable");
    }
  }

  @Override
  public Set<Capability> capabilities() {
    return Set.of(Capability.PUSH_NOTIFICATIONS);
  }

  /** Returns the kinds of failure that a write to local files survives at this durability. */
  @Override
  public Set<Mishap> survives(Durability durability) {
    return switch (durability) {
      case WRITTEN -> Set.of(Mishap.SERVER_KILL);
      case DURABLE -> Set.of(Mishap.SERVER_KILL, Mishap.POWER_CUT);
      case REPLICATED -> Set.of();
    };
  }

  @Override
  public final MessageLog log() {
    return parts.log();
  }

  @Override
  public final Escrow escrow() {
    return parts.escrow();
  }

  @Override
  public final Tables tables() {
    return parts.tables();
  }

  @Override
  public final MessageIndex index() {
    return parts.index();
  }

  @Override
  public final Ownership ownership() {
    return new TableOwnership(this, time);
  }

  @Override
  public final Optional<Snapshots> snapshots() {
    return Optional.of(parts.snapshots());
  }

  @Override
  public final Maintenance maintenance() {
    return parts.maintenance();
  }
}
