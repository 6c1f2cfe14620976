package io.escrowmq.spring.internal.half;

import io.escrowmq.spring.internal.client.BoundedWait;
import io.escrowmq.spring.internal.half.JournalDirectory.Identity;
import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.SenderMark;
import io.escrowmq.tables.internal.TableOwner;
import io.escrowmq.tables.internal.TableOwner.Verdict;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records this process in the journals that it writes to: its cluster as their {@link TableOwner},
 * and a {@link SenderMark} that reveals a copy or a restore. Writes only outside the senders'
 * transactions. Thread-safe.
 */
final class JournalRegistrar {
  private static final Logger log = LoggerFactory.getLogger(JournalRegistrar.class);

  /** Longer than the interval between two calls of {@link #refresh}. */
  static final long MARK_PERIOD_MS = 15_000;

  private static final long MARK_RETENTION_MS = Duration.ofDays(30).toMillis();
  private static final long LOOKUP_TIMEOUT_MS = 3_000;

  private final JournalDirectory journals;
  private final JournalKeys keys;
  private final TableOwner self;
  private final Supplier<CompletableFuture<String>> clusterId;
  private final Set<Target> accepted = ConcurrentHashMap.newKeySet();
  private final Set<Target> claimed = new HashSet<>();
  private final Map<Target, SenderMark> marks = new ConcurrentHashMap<>();
  private boolean closed;

  /** False once the owner's address has led to a cluster that may not take its journal. */
  private volatile boolean trustsAddress = true;

  /** The keys of new transactions; null until the first attempt to learn the cluster's id. */
  private volatile @Nullable JournalKeys newKeys;

  /** Clones behind one proxy differ only in their route. */
  private record Target(Identity journal, String route) {}

  JournalRegistrar(
      JournalDirectory journals,
      JournalKeys keys,
      TableOwner self,
      Supplier<CompletableFuture<String>> clusterId) {
    this.journals = journals;
    this.keys = keys;
    this.self = self;
    this.clusterId = clusterId;
  }

  /**
   * Returns a key for a sender's transaction.
   *
   * @throws IllegalStateException if the journal belongs to another cluster
   */
  String newKey(Identity journal, JournalTable table, long nowMs) throws SQLException {
    DatabaseLogin login = table.login();
    Target target = new Target(journal, login.route());
    // Cached test contexts share a journal, and each has its own server.
    if (!self.isTest()
        && !accepted.contains(target)
        && table.location().equals(journal.location())
        && accepts(table, nowMs)) {
      accepted.add(target);
    }
    SenderMark mark = marks.get(target);
    JournalKeys known = newKeys;
    return (known == null ? updateKeys(lookUp()) : known)
        .next(journal.id(), journal.location(), login, nowMs, mark != null && mark.covers(nowMs));
  }

  /** Returns false while no broker answers; the hold of the message then fails by itself. */
  private boolean accepts(JournalTable table, long nowMs) throws SQLException {
    TableOwner recorded = journals.readBesideSender(table, JournalTable::owner);
    if (!needsIdFor(recorded)) {
      return true;
    }
    Optional<TableOwner> owner = lookUp();
    if (owner.isPresent()
        && owner.get().judge(recorded) == Verdict.FOREIGN
        && journals.readBesideSender(table, it -> isRefused(owner.get(), recorded, it, nowMs))) {
      throw new IllegalStateException(owner.get().refusal("journal", recorded));
    }
    return owner.isPresent();
  }

  /** A journal without recovery settings follows its application, unless a sender still runs. */
  private boolean isRefused(TableOwner owner, TableOwner recorded, JournalTable table, long nowMs)
      throws SQLException {
    if (owner.judge(recorded) != Verdict.FOREIGN) {
      return false;
    }
    if (!owner.mayBeFollowedFrom(recorded) || table.hasClaimedInbox()) {
      return true;
    }
    // The mark may be that of an instance of this cluster, which has just claimed the journal.
    return table.marks("").stream()
            .anyMatch(it -> it.toMs() > nowMs && !it.instance().equals(keys.instance()))
        && !table.owner().cluster().equals(owner.cluster());
  }

  /** Whether a mark of this process would look like a running sender of another cluster. */
  private boolean isForeign(TableOwner recorded) {
    return needsIdFor(recorded)
        && lookUp().filter(it -> it.judge(recorded) == Verdict.FOREIGN).isPresent();
  }

  /** Returns the keys that name the cluster; empty if it has no id or does not answer. Blocks. */
  Optional<JournalKeys> clusterKeys() {
    return keysOf(lookUp());
  }

  private Optional<JournalKeys> keysOf(Optional<TableOwner> owner) {
    return owner.map(TableOwner::cluster).filter(it -> !it.isEmpty()).map(keys::inCluster);
  }

  private JournalKeys updateKeys(Optional<TableOwner> owner) {
    JournalKeys updated = keysOf(owner).orElseGet(() -> Objects.requireNonNullElse(newKeys, keys));
    newKeys = updated;
    return updated;
  }

  private boolean needsIdFor(TableOwner recorded) {
    return !trustsAddress || self.needsIdFor(recorded);
  }

  private Optional<TableOwner> lookUp() {
    CompletableFuture<String> id = clusterId.get();
    return BoundedWait.await(id, LOOKUP_TIMEOUT_MS)
        ? Optional.of(self.withCluster(id.join()))
        : Optional.empty();
  }

  /** Extends the marks, and claims the journals into which this process has sent. */
  synchronized void refresh(long nowMs) {
    if (!closed) {
      Optional<TableOwner> owner = claimed.containsAll(accepted) ? Optional.empty() : lookUp();
      journals.inEachJournal(table -> register(table, owner, nowMs));
      // Another cluster may have taken the address. The marks must not wait for the answer.
      Future<?> _ = clusterId.get().thenAccept(id -> updateKeys(Optional.of(self.withCluster(id))));
    }
  }

  /** Ends the marks, so that the application can move to another cluster at once. Blocks. */
  synchronized void close(LongSupplier clockMs) {
    closed = true;
    Set<SenderMark> ended = Set.copyOf(marks.values());
    marks.clear();
    // Read after the marks have gone, so that no key that relies on a mark is later.
    long nowMs = clockMs.getAsLong();
    if (!ended.isEmpty()) {
      journals.inEachJournal(table -> endMarks(table, ended, nowMs));
    }
  }

  /** A restored journal lacks the mark, and must not get one that covers its lost keys. */
  private boolean endMarks(JournalTable table, Set<SenderMark> ended, long nowMs)
      throws SQLException {
    for (SenderMark mark : table.marks(keys.instance())) {
      if (ended.contains(mark) && mark.fromMs() <= nowMs && nowMs < mark.toMs()) {
        table.addMark(new SenderMark(mark.instance(), mark.fromMs(), nowMs));
        table.deleteObsolete(List.of(mark.key()));
      }
    }
    return true;
  }

  private boolean register(JournalTable table, Optional<TableOwner> owner, long nowMs)
      throws SQLException {
    Optional<Identity> journal = journals.known(table);
    if (journal.isEmpty()) {
      return false;
    }
    Target target = new Target(journal.get(), table.login().route());
    if (owner.isPresent() && accepted.contains(target) && !claimed.contains(target)) {
      claim(target, table, owner.get(), nowMs);
    }
    if (accepted.contains(target) || !isForeign(table.owner())) {
      extendMark(target, table, nowMs);
    }
    return true;
  }

  private void claim(Target target, JournalTable table, TableOwner owner, long nowMs)
      throws SQLException {
    TableOwner recorded = table.owner();
    if (isRefused(owner, recorded, table, nowMs)) {
      trustsAddress = false;
      accepted.remove(target);
      return;
    }
    if (!owner.replacing(recorded).equals(recorded)) {
      table.setOwner(owner);
      log.info(
          "The journal in {} belongs to the cluster {}",
          target.journal().location(),
          owner.cluster());
    }
    claimed.add(target);
  }

  private void extendMark(Target target, JournalTable table, long nowMs) throws SQLException {
    SenderMark last = marks.get(target);
    if (last != null && last.toMs() >= nowMs + MARK_PERIOD_MS) {
      return;
    }
    List<SenderMark> stored = table.marks(last == null ? "" : keys.instance());
    long fromMs = last == null ? nowMs : startOfPeriod(last, stored, nowMs);
    SenderMark next = new SenderMark(keys.instance(), fromMs, nowMs + MARK_PERIOD_MS);
    table.addMark(next);
    marks.put(target, next);
    table.deleteObsolete(
        stored.stream()
            .filter(it -> next.isExtensionOf(it) || it.toMs() < nowMs - MARK_RETENTION_MS)
            .map(SenderMark::key)
            .toList());
  }

  /** After a restore, the new mark must not cover the keys whose rows are lost. */
  private static long startOfPeriod(SenderMark last, List<SenderMark> stored, long nowMs) {
    if (stored.stream().anyMatch(it -> it.equals(last) || it.isExtensionOf(last))) {
      return last.fromMs();
    }
    log.warn(
        "The journal escrow_tx went back in time, to {}. Messages of the lost transactions have been delivered, or stay held for an operator (docs/operating/recovery.md)",
        stored.stream()
            .map(it -> Instant.ofEpochMilli(it.toMs() - MARK_PERIOD_MS))
            .max(Instant::compareTo)
            .map(it -> "about " + it)
            .orElse("before this process started"));
    return nowMs;
  }
}
