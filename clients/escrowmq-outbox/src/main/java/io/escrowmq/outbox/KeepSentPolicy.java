package io.escrowmq.outbox;

import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.KeepSentRow;
import io.escrowmq.tables.internal.OwnerRows;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how long sent batches are kept. The time belongs to the table: an instance's setting only
 * raises it, and every holder of the lease obeys it. A change ends the holder's epoch, so the time
 * is constant within an epoch. Not thread-safe.
 */
final class KeepSentPolicy {
  private static final Logger log = LoggerFactory.getLogger(KeepSentPolicy.class);

  /** The pause after an attempt that may keep failing, and that other relays do not depend on. */
  private static final long RETRY_INTERVAL_MS = 60_000;

  private static final long DEFAULT_KEEP_MS = Duration.ofHours(24).toMillis();

  /** Brokers report no older backup. */
  private static final long MAX_BACKUP_AGE_MS = Duration.ofDays(8).toMillis();

  /** Covers a batch that was sent before a backup, and stored after it. */
  private static final long BACKUP_MARGIN_MS = Duration.ofHours(1).toMillis();

  /** For each broker that has answered a report, the time of its last backup, or 0. */
  private final Map<String, Long> backupAtMs = new ConcurrentHashMap<>();

  private final RelayConnection connection;
  private final OutboxTable table;
  private final RelayLease lease;
  private final RelayContext context;
  private long keepMs;
  private boolean deletesAll;

  /** Not recorded in the table, because a table that is being renamed returns with its batches. */
  private boolean tableMissing;

  private long nextRaiseMs;
  private boolean warned;

  KeepSentPolicy(
      RelayConnection connection, OutboxTable table, RelayLease lease, RelayContext context) {
    this.connection = connection;
    this.table = table;
    this.lease = lease;
    this.context = context;
  }

  /** Returns the time of the current epoch; 0 if batches are not kept. */
  long keepMs() {
    return keepMs;
  }

  /** Records a broker's response to a report. Any thread may call this method. */
  void onBackupAge(String broker, long ageMs) {
    backupAtMs.put(broker, ageMs == 0 ? 0 : context.wallClockMs() - ageMs);
  }

  /**
   * Returns the time up to which batches have expired. Unless a shorter time than the default was
   * chosen, the batches since the cluster's last backup stay. Any one broker may know that backup.
   */
  long expiredUpToMs(List<String> brokers) {
    long nowMs = context.wallClockMs();
    if (keepMs < DEFAULT_KEEP_MS) {
      return nowMs - keepMs;
    }
    long lastBackupMs =
        brokers.stream().mapToLong(it -> backupAtMs.getOrDefault(it, 0L)).reduce(0, Math::max);
    boolean allAnswered = !brokers.isEmpty() && backupAtMs.keySet().containsAll(brokers);
    if (lastBackupMs == 0 && allAnswered) {
      return nowMs - keepMs;
    }
    return Math.min(
        nowMs - keepMs, Math.max(nowMs - MAX_BACKUP_AGE_MS, lastBackupMs) - BACKUP_MARGIN_MS);
  }

  /** Whether keeping was turned off, so that the remaining batches expire in this epoch. */
  boolean deletesAll() {
    return deletesAll;
  }

  /** Whether an operator has turned keeping off, as of the last read. */
  boolean isTurnedOff() {
    return nextKeepMs() == 0 && lease.attribute(KeepSentRow.NAME).equals(KeepSentRow.OFF);
  }

  /** Returns the time of an epoch that would begin now. */
  long nextKeepMs() {
    return tableMissing ? 0 : Math.max(table.keepSentMs(), recordedMs());
  }

  private long recordedMs() {
    return KeepSentRow.parse(lease.attribute(KeepSentRow.NAME));
  }

  /** Records this instance's setting if the table has a shorter time. Needs no lease. */
  void raiseIfDue() {
    if (context.nowMs() < nextRaiseMs) {
      return;
    }
    try {
      raise();
    } catch (SQLException e) {
      // An instance without a relay may have no right to change the table.
      nextRaiseMs = context.nowMs() + RETRY_INTERVAL_MS;
      log.warn(
          "outbox {}: keep-sent cannot be recorded in the table, so other relays do not obey it: {}",
          context.name(),
          RelayContext.describe(e));
    }
  }

  private void raise() throws SQLException {
    if (table.keepSentMs() <= recordedMs()) {
      return;
    }
    Optional<SQLException> missing = probe().filter(SqlErrors::isMissingTable);
    if (missing.isPresent()) {
      throw missing.get();
    }
    record(table.keepSentMs());
  }

  private void record(long timeMs) throws SQLException {
    if (lease.trySetAttribute(KeepSentRow.NAME, Long.toString(timeMs))) {
      log.info(
          "outbox {}: the table keeps sent batches for {}",
          context.name(),
          Duration.ofMillis(timeMs));
    }
  }

  /** Gives a table that has never had a time the default one, if it can keep batches. */
  private void applyDefault() throws SQLException {
    Optional<SQLException> failure = probe();
    if (failure.isEmpty()) {
      record(DEFAULT_KEEP_MS);
    } else if (!warned) {
      warned = true;
      log.warn(
          "outbox {}: sent batches are not kept, so a restore of the broker would lose them: {}",
          context.name(),
          RelayContext.describe(failure.get()));
    }
  }

  /** Fails, and leaves the lease to other instances, if this relay cannot keep the batches. */
  void requireAccess() throws SQLException {
    tableMissing = false;
    if (nextKeepMs() == 0 && !isTurnedOff()) {
      applyDefault();
    }
    Optional<SQLException> failure = nextKeepMs() == 0 ? Optional.empty() : probe();
    if (failure.isEmpty()) {
      raise();
    } else if (table.keepSentMs() == 0 && isDropped(failure.get())) {
      tableMissing = true;
      log.warn(
          "outbox {}: the table {} is missing, so sent batches are not kept. Create it and restart, or run './mq table keep-sent off'",
          context.name(),
          table.sentTableName());
    } else {
      throw refusal(failure.get());
    }
  }

  private SQLException refusal(SQLException cause) throws SQLException {
    lease.releaseIfHeld();
    return new SQLException(
        "the outbox keeps sent batches, but this instance cannot use %s. Grant its database user select, insert, update and delete on that table, or start an instance that has them. The cause is: %s"
            .formatted(table.sentTableName(), cause.getMessage()),
        cause.getSQLState(),
        cause.getErrorCode(),
        cause);
  }

  /** Oracle reports a table without permissions as missing. */
  private boolean isDropped(SQLException failure) throws SQLException {
    return SqlErrors.isMissingTable(failure) && connection.dialect() != Dialect.ORACLE;
  }

  /** Fixes the time for the epoch that has just begun. */
  void onAcquired() {
    long previousMs = keepMs;
    keepMs = nextKeepMs();
    deletesAll = isTurnedOff() && probe().isEmpty();
    if (keepMs != previousMs && keepMs > table.keepSentMs()) {
      log.info(
          "outbox {}: sent batches are kept for {}, as the table requires; './mq table keep-sent' lowers the time",
          context.name(),
          Duration.ofMillis(keepMs));
    }
  }

  /** Whether batches may have been kept, even if only by a relay of an earlier release. */
  boolean mayHaveBatches() throws SQLException {
    if (keepMs > 0 || isTurnedOff()) {
      return keepMs > 0;
    }
    Optional<SQLException> failure = probe();
    if (failure.isPresent() && !SqlErrors.isMissingTable(failure.get()) && wasKeeping()) {
      throw refusal(failure.get());
    }
    return failure.isEmpty();
  }

  /** Whether batches are kept, also by a relay of 1.1.0, which does not record its time. */
  boolean isInUse() {
    return nextKeepMs() > 0 || (!isTurnedOff() && wasKeeping());
  }

  /** Only relays that keep batches write the row of the database, which a move replaces. */
  private boolean wasKeeping() {
    return lease.hasRow(OwnerRows.DATABASE)
        || (lease.attribute(OwnerRows.POSITIONS).isEmpty()
            && lease.sourceOf(OwnerRows.POSITIONS).startsWith(OwnerRows.MOVED));
  }

  /** Returns the failure of statements that change no row of the table of sent batches. */
  private Optional<SQLException> probe() {
    String sent = table.sentTableName();
    try {
      connection.update(
          "insert into %1$s select * from %1$s where 1 = 0".formatted(sent), List.of());
      connection.update("delete from " + sent + " where 1 = 0", List.of());
      return Optional.empty();
    } catch (SQLException e) {
      return Optional.of(e);
    }
  }
}
