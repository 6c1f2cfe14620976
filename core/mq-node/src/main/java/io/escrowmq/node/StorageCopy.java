package io.escrowmq.node;

import io.escrowmq.archive.catalog.ArchiveIdentityRow;
import io.escrowmq.node.StorageCopyException.Reason;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.copy.CopyFailure;
import io.escrowmq.spi.storage.copy.CopyFigures;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.CopyMark;
import io.escrowmq.spi.storage.copy.StoreComparison;
import io.escrowmq.spi.storage.copy.StoreCopy;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Copies the data of a stopped server into an empty store of any engine: verifies the source,
 * copies everything, reopens the target and compares it with the source. A server can open the
 * target only after the comparison. Retention is disabled in both stores meanwhile. Single-use and
 * blocking.
 */
public final class StorageCopy {

  /** The remedy for an incomplete target. */
  static final String REMEDY =
      "Delete the target's contents (the files in its directory; for jdbc, the mq_ tables"
          + " in its schema) and run the command again ('./mq storage copy' or './mq restore');"
          + " the source is intact.";

  private final StoreLocation from;
  private final StoreLocation to;
  private final boolean acceptDegraded;
  private final StorageContext context;

  /**
   * A store, given by its server's settings and a display name without a password. If the directory
   * holds several shards, {@code shard} selects one; {@link #ONLY_SHARD} selects the only shard, or
   * the first shard of a new store.
   */
  public record StoreLocation(String type, StorageSettings settings, String name, int shard) {

    /** Selects the only existing shard. */
    public static final int ONLY_SHARD = -1;

    /** Creates the location of a store that has at most one shard. */
    public StoreLocation(String type, StorageSettings settings, String name) {
      this(type, settings, name, ONLY_SHARD);
    }

    /** Returns a copy for another shard. */
    public StoreLocation withShard(int other) {
      return new StoreLocation(type, settings, name, other);
    }
  }

  /** Receives the progress of a copy. */
  public interface Progress extends CopyListener {

    /** Reports the start of the next phase. */
    void onPhase(String description);
  }

  /**
   * Creates a copy without starting it. {@code acceptDegraded} allows copying from a source whose
   * engine is degraded.
   */
  public StorageCopy(
      StoreLocation from, StoreLocation to, boolean acceptDegraded, StorageContext context) {
    this.from = from;
    this.to = to;
    this.acceptDegraded = acceptDegraded;
    this.context = context;
  }

  /** Copies and compares. Throws if the copy is impossible or differs from the source. */
  public CopyFigures run(Progress progress) {
    if (from.type().equals(to.type())
        && from.name().equals(to.name())
        && from.shard() == to.shard()) {
      throw StorageCopyException.notUsable(
          "the source and the target are both " + from.name(),
          "Specify two different stores. If a plug-in's stores differ only in their settings,"
              + " give each its own directory, as in TYPE:DIR.");
    }
    if (!OfflineStore.exists(from)) {
      throw new StorageCopyException(
          Reason.NO_SOURCE,
          "there is no store: " + from.name(),
          "Specify the engine and the data directory that the server used.",
          null);
    }
    try (Storage source = OfflineStore.read(from, context)) {
      progress.onPhase("verifying " + from.name());
      checkSource(source);
      progress.onPhase("copying into " + to.name());
      if (!OfflineStore.adoptFiles(from, source, to)) {
        copy(source, progress);
      }
      // Reopen the target, so that the comparison sees the data that a server would see.
      try (Storage target = OfflineStore.open(to, context)) {
        if (CopyMark.of(target).isEmpty()) {
          CopyMark.set(target, from.name()); // adopted files carry no mark of an unfinished copy
        }
        progress.onPhase("comparing " + to.name() + " with " + from.name());
        CopyFigures same =
            translateErrors(() -> new StoreComparison(source, target, progress).run());
        requireStillOwned(source);
        translateErrors(() -> {
          ArchiveIdentityRow.markAsCopy(target);
          CopyMark.clear(target);
          return same;
        });
        return same;
      }
    }
  }

  private void copy(Storage source, Progress progress) {
    try (Storage target = OfflineStore.open(to, context)) {
      checkTarget(target);
      translateErrors(() -> new StoreCopy(source, target, progress).run(from.name()));
    }
  }

  private void checkSource(Storage source) {
    Optional<String> unfinished = CopyMark.of(source);
    if (unfinished.isPresent()) {
      throw StorageCopyException.notUsable(
          from.name()
              + " is itself the target of a copy that did not finish, from "
              + unfinished.get(),
          "Copy from the original store instead.");
    }
    StorageHealth health = source.maintenance().health();
    boolean healthy =
        health.state() == StorageHealth.State.UP
            || health.state() == StorageHealth.State.DEGRADED && acceptDegraded
            || health.state() == StorageHealth.State.READ_ONLY && OfflineStore.isSharded(from);
    if (!healthy) {
      throw StorageCopyException.notUsable(
          from.name() + " is " + health.state() + ": " + health.reason(),
          health.remedy()
              + (health.state() == StorageHealth.State.DEGRADED
                  ? " Or copy from it as it is, with --accept-degraded."
                  : ""));
    }
    OfflineStore.translateErrors(from, () -> source.maintenance().verify());
  }

  /** A server that takes over a database's store adds messages that this process cannot see. */
  private void requireStillOwned(Storage source) {
    StorageHealth health = source.maintenance().health();
    if (health.state() == StorageHealth.State.DOWN) {
      throw new StorageCopyException(
          Reason.FAILED,
          from.name() + " may have changed during the copy: " + health.reason(),
          "Stop all servers of the source. " + REMEDY,
          null);
    }
  }

  private void checkTarget(Storage target) {
    Optional<String> unfinished = CopyMark.of(target);
    if (unfinished.isPresent()) {
      throw StorageCopyException.notUsable(
          to.name()
              + " contains only part of "
              + unfinished.get()
              + ", from a copy that did not finish",
          CopyMark.remedy(target).orElse(REMEDY));
    }
    if (!StoreCopy.isEmpty(target)) {
      throw StorageCopyException.notUsable(
          to.name() + " is not empty",
          "Copy into a new directory, or an empty schema of the database.");
    }
    StorageHealth health = target.maintenance().health();
    if (!health.writable()) {
      throw StorageCopyException.notUsable(
          to.name() + " is " + health.state() + ": " + health.reason(), health.remedy());
    }
  }

  private <T> T translateErrors(Supplier<T> work) {
    try {
      return work.get();
    } catch (CopyFailure e) {
      throw new StorageCopyException(Reason.FAILED, String.valueOf(e.getMessage()), e.remedy(), e);
    } catch (StorageException e) {
      throw new StorageCopyException(
          Reason.FAILED, "the copy was aborted: " + e.getMessage(), e.remedy() + " " + REMEDY, e);
    }
  }
}
