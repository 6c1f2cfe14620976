package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.StorageHealth;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The health of the store, as its writer last observed it. Thread-safe. */
public final class StoreHealthTracker {

  private static final Logger LOG = LoggerFactory.getLogger(StoreHealthTracker.class);

  public static final String TAKEN_OVER_REMEDY =
      "Look for another server on the same tables. If this server should own them, stop the other"
          + " server and restart this one.";

  /** How long the store counts as degraded after the database has failed a single batch. */
  private static final Duration BATCH_FAILURE_PERIOD = Duration.ofMinutes(1);

  /** When the last such failure occurred, if it is still reported. Used by the writer only. */
  private @Nullable Long batchFailedNs;

  private volatile CommitDurability durability;
  private volatile StorageHealth health;
  private volatile StoreCounters counters;
  private volatile @Nullable StorageHealth hanging;
  private volatile boolean stopped;
  private volatile boolean closed;

  public StoreHealthTracker(CommitDurability durability, StoreCounters counters) {
    this.durability = durability;
    this.health = whenUp(durability);
    this.counters = counters;
  }

  private static StorageHealth whenUp(CommitDurability durability) {
    return durability
        .warning()
        .map(text ->
            new StorageHealth(
                StorageHealth.State.DEGRADED, text, "Change that setting of the database."))
        .orElse(StorageHealth.UP);
  }

  /** Returns the database's durability, as it was when the writer last connected. */
  public CommitDurability durability() {
    return durability;
  }

  public StorageHealth health() {
    if (closed) {
      return StorageHealth.CLOSED;
    }
    StorageHealth known = health;
    StorageHealth seen = hanging;
    return seen == null || known.state() == StorageHealth.State.DOWN ? known : seen;
  }

  /** Returns the reason why the database cannot be used, for rejected callers. */
  public String reason() {
    String reason = health().reason();
    return reason.isEmpty() ? "the database was briefly unavailable" : reason;
  }

  /** Whether the database is down, so that queuing a write is pointless. */
  public boolean isDown() {
    return health().state() == StorageHealth.State.DOWN;
  }

  /** Records that the database has not responded for the given time. */
  public void onHang(Duration silence) {
    boolean changed = hanging == null;
    hanging =
        new StorageHealth(
            StorageHealth.State.DOWN,
            "the database has not answered for " + silence.toMillis() + " ms",
            "Check the database's load (its sessions, its disk) and the network; the"
                + " engine resumes automatically when the database responds.");
    if (changed) {
      LOG.warn("{}; writes are refused until it responds", health().reason());
    }
  }

  /** Records that the database responded, or that its connection was abandoned. */
  public void onResponse() {
    if (hanging != null) {
      LOG.info("the database no longer hangs");
      hanging = null;
    }
  }

  /** Returns the counters as of the last commit. The caller must not modify them. */
  public StoreCounters counters() {
    return counters;
  }

  public void written(StoreCounters committed) {
    counters = committed;
    onResponse();
    if (!health.writable()) {
      up(durability);
    }
  }

  /** Records that the writer is connected to a database with the given durability. */
  public void up(CommitDurability found) {
    if (!health.writable()) {
      LOG.info("the database is back; writes resume");
    }
    durability = found;
    health = whenUp(found);
  }

  /** Records that the database has failed a batch without blaming its data, but accepts others. */
  public void batchFailed(String reason, long nowNs) {
    batchFailedNs = nowNs;
    health =
        new StorageHealth(
            StorageHealth.State.DEGRADED,
            "the database fails some writes: " + reason,
            "Look up the error in the database's log, and check the tables' privileges and triggers.");
  }

  public void expireBatchFailure(long nowNs) {
    if (batchFailedNs != null && nowNs - batchFailedNs >= BATCH_FAILURE_PERIOD.toNanos()) {
      batchFailedNs = null;
      if (health.writable()) {
        health = whenUp(durability);
      }
    }
  }

  public void down(String reason, String remedy) {
    worsen(StorageHealth.State.DOWN, "the database cannot be used: " + reason, remedy);
  }

  /**
   * Records that another server has taken the store over, so that this server never writes again.
   */
  public void replaced(String reason) {
    stop(
        new StorageHealth(
            StorageHealth.State.DOWN, "the database cannot be used: " + reason, TAKEN_OVER_REMEDY));
  }

  /**
   * Records that the store cannot be used any more, because its database has lost acknowledged
   * commits.
   */
  public void rewound(boolean recorded) {
    stop(
        new StorageHealth(
            StorageHealth.State.DOWN,
            describeRewind(recorded),
            recorded
                ? "Wait while the server reloads its state; the log lists the lost messages."
                : "Restart the server when the restore has finished; it then lists the lost"
                    + " messages.",
            recorded));
  }

  /** Returns the reason for a rewind, which is recorded unless the tables were replaced. */
  public static String describeRewind(boolean recorded) {
    return recorded
        ? "the database has gone back in time and lacks acknowledged writes"
        : "the tables were replaced by older ones, which lack acknowledged writes";
  }

  /** Whether the store stays down until it is opened again. */
  public boolean isStopped() {
    return stopped;
  }

  private void stop(StorageHealth last) {
    stopped = true;
    health = last;
    LOG.error("{}. {}", last.reason(), last.remedy());
  }

  public void full(String reason) {
    worsen(
        StorageHealth.State.FULL,
        "the database is out of space: " + reason,
        "Add space to the database, or shorten the retention; writes resume automatically.");
  }

  private void worsen(StorageHealth.State state, String reason, String remedy) {
    boolean changed = health.state() != state || !health.remedy().equals(remedy);
    health = new StorageHealth(state, reason, remedy);
    if (changed) {
      LOG.warn("{}. {}", reason, remedy);
    }
  }

  public void close() {
    closed = true;
  }
}
