package io.escrowmq.spring.internal.half;

import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.tables.internal.JournalKeys;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Deletes the journal rows of one producer group that no check-back needs any more, whichever
 * instance has written them. Rows with keys of other groups, clusters or formats are kept.
 * Thread-safe.
 */
final class JournalCleaner {

  private static final Logger log = LoggerFactory.getLogger(JournalCleaner.class);

  /** Covers check-backs in flight, and a failover to a standby that lacks recent decisions. */
  static final Duration RETENTION = Duration.ofMinutes(10);

  private static final int PAGE_ROWS = 10_000;

  private final JournalDirectory journals;
  private final JournalKeys keys;
  private final Supplier<Optional<JournalKeys>> clusterKeys;
  private final Function<String, Optional<Set<String>>> undecidedKeys;

  /** This instance's transactions whose decision no broker has confirmed. */
  private final Set<String> unconfirmed = ConcurrentHashMap.newKeySet();

  /**
   * Creates the cleaner.
   *
   * @param keys the keys that name only an address. Another cluster may hold their transactions, so
   *     only this instance's confirmed ones are deleted
   * @param clusterKeys returns the keys that name the cluster, if its id is known
   * @param undecidedKeys returns the undecided transactions with a prefix on all brokers, or empty
   *     if a broker cannot list them
   */
  JournalCleaner(
      JournalDirectory journals,
      JournalKeys keys,
      Supplier<Optional<JournalKeys>> clusterKeys,
      Function<String, Optional<Set<String>>> undecidedKeys) {
    this.journals = journals;
    this.keys = keys;
    this.clusterKeys = clusterKeys;
    this.undecidedKeys = undecidedKeys;
  }

  /** Called before the database commits the row of a held transaction. */
  void onHeld(String key) {
    unconfirmed.add(key);
  }

  /** Called when a broker has confirmed the commit, or the transaction has rolled back. */
  void onFinished(String key) {
    unconfirmed.remove(key);
  }

  /** Cleans the journals of all tenants. */
  void clean(long nowMs) {
    long cutoffMs = nowMs - RETENTION.toMillis();
    Optional<JournalKeys> cluster = clusterKeys.get();
    cleanAll(keys, Optional::empty, cutoffMs);
    cluster.ifPresent(it -> cleanAll(it, () -> undecidedKeys.apply(it.prefix()), cutoffMs));
  }

  private void cleanAll(
      JournalKeys range, Supplier<Optional<Set<String>>> undecided, long cutoffMs) {
    journals
        .candidates()
        .forEach((tenant, database) -> {
          try {
            if (journals.hasRows(database)) {
              clean(database, range, undecided, cutoffMs);
            }
          } catch (SQLException e) {
            log.warn(
                "Obsolete rows of the journal escrow_tx could not be deleted (tenant '{}')",
                tenant,
                e);
          }
        });
    List<String> old = unconfirmed.stream().filter(key -> range.isOlder(key, cutoffMs)).toList();
    decided(old, undecided).forEach(unconfirmed::remove);
  }

  private void clean(
      DatabaseAccess database,
      JournalKeys range,
      Supplier<Optional<Set<String>>> undecided,
      long cutoffMs)
      throws SQLException {
    Set<String> ids = database.withJournal(journals::ids);
    Predicate<String> isOld =
        key ->
            range.isOlder(key, cutoffMs) && ids.contains(JournalKeys.journalId(key).orElseThrow());
    List<String> page = List.of(range.boundAt(0));
    do {
      String after = page.get(page.size() - 1);
      page = database.withJournal(it -> it.keysBetween(after, range.boundAt(cutoffMs), PAGE_ROWS));
      // The brokers are asked after the rows are read: a committed row's message is held by then.
      Supplier<Optional<Set<String>>> listed = SingletonSupplier.of(undecided)::obtain;
      List<String> obsolete = decided(page.stream().filter(isOld).toList(), listed);
      if (!obsolete.isEmpty()) {
        delete(database, obsolete, listed.get().orElse(Set.of()).stream().filter(isOld).toList());
      }
    } while (page.size() == PAGE_ROWS);
  }

  /**
   * A restored broker asks for deleted rows again, so the journal records how far it is cleaned,
   * and answers no rollback for a missing row of that time. The undecided transactions of the time
   * therefore get their rows first.
   */
  private void delete(DatabaseAccess database, List<String> obsolete, List<String> undecided)
      throws SQLException {
    String newest = Collections.max(obsolete);
    long cleanedMs = database.withJournal(it -> it.cleanedUntilMs(newest));
    undecided.stream()
        .filter(key ->
            JournalKeys.timeOf(key) > cleanedMs
                && JournalKeys.timeOf(key) <= JournalKeys.timeOf(newest))
        .forEach(journals::outcome);
    database.withJournal(it -> {
      it.markCleanedUntil(newest);
      return it.deleteObsolete(obsolete);
    });
  }

  private List<String> decided(
      List<String> candidates, Supplier<Optional<Set<String>>> brokersList) {
    if (candidates.isEmpty()) {
      return candidates;
    }
    Optional<Set<String>> undecided = brokersList.get();
    return candidates.stream()
        .filter(key ->
            undecided.isPresent()
                ? !undecided.get().contains(key)
                : key.startsWith(keys.prefix()) && keys.isOwn(key) && !unconfirmed.contains(key))
        .toList();
  }
}
