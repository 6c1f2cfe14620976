package io.escrowmq.broker.checkpoints;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.escrowmq.broker.checkpoints.VerifiedDatabase.Offer;
import io.escrowmq.broker.checkpoints.VerifiedDatabase.State;
import io.escrowmq.broker.incarnations.StoreIds;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Notices that the database of a receiver with the SQL routines has lost acknowledged messages. A
 * proved loss pauses the group, and a possible one is only reported. Thread-safe; blocks.
 */
public final class VerificationService implements VerificationServices {

  private static final int MAX_DATABASES_PER_GROUP = 10_000;
  private static final int KEY_BYTES = 16;

  /** The routines' cleaning deletes no younger row. */
  private static final long MIN_ROW_LIFETIME_MS = Duration.ofDays(1).toMillis();

  /** A new database replaces those that stay silent for this time after its first request. */
  private static final long REPLACEMENT_TIMEOUT_MS = Duration.ofMinutes(1).toMillis();

  private static final String REPLAY = "reset the group to the earliest offset in each topic";
  private static final String LOST =
      "The database has lost acknowledged messages, so the group is paused. Follow 'After a"
          + " restore' in docs/reference/sql-routines.md: "
          + REPLAY
          + ", and run './mq group resume'.";
  private static final String IF_RESTORED =
      " The group continues. If the database was restored, " + REPLAY + ".";
  private static final String CLEANED =
      "The database lacks acknowledged messages, which cleaning may have deleted before the receiver"
          + " verified them."
          + IF_RESTORED;
  private static final String REPLACED =
      "A new or emptied database has replaced the one that processed the messages of this period."
          + IF_RESTORED;
  private static final String UNVERIFIED =
      "The receiver acknowledges messages without calling escrow_verify, so a restore can go"
          + " unnoticed."
          + IF_RESTORED;

  private final Storage storage;
  private final TimeSource time;
  private final IdGenerator ids;
  private final GroupTable groups;
  private final RecoveryLog recovery;
  private final boolean disposable;

  /** The databases of each group, by id. A group's map is also the lock of its checks. */
  private final Map<String, Map<String, VerifiedDatabase>> databases = new ConcurrentHashMap<>();

  private final Set<VerifiedDatabase> reportedAsFull = ConcurrentHashMap.newKeySet();

  /** Loads the expected rows. */
  public VerificationService(
      Storage storage, TimeSource time, IdGenerator ids, GroupTable groups, RecoveryLog recovery) {
    this.storage = storage;
    this.time = time;
    this.ids = ids;
    this.groups = groups;
    this.recovery = recovery;
    this.disposable = StoreIds.isDisposable(storage.tables());
    for (TableRow row : rowsOf(CheckpointKeys.VERIFIED)) {
      String[] key = row.key().asUtf8().split("@", -1);
      databasesOf(key[1])
          .put(key[2], new VerifiedDatabase(storage, key[1], key[2], State.decode(row)));
    }
    for (TableRow row : rowsOf(CheckpointKeys.EXPECTED)) {
      String[] key = row.key().asUtf8().split("@", -1);
      VerifiedDatabase database = databasesOf(key[1]).get(key[2]);
      if (database != null) {
        database.onLoaded(key[3], row.value().asUtf8());
      }
    }
  }

  private List<TableRow> rowsOf(CheckpointKeys kind) {
    return TableScan.all(storage.tables(), CheckpointKeys.TABLE, kind.prefix());
  }

  private Map<String, VerifiedDatabase> databasesOf(String group) {
    return databases.computeIfAbsent(group, _ -> new ConcurrentHashMap<>());
  }

  private boolean isVerified(String group) {
    return !disposable && groups.contains(group);
  }

  @Override
  public void expect(String group, List<CommittedRow> rows) {
    if (isVerified(group)) {
      rows.stream()
          .collect(groupingBy(CommittedRow::database, mapping(CommittedRow::row, toList())))
          .forEach((id, own) -> BrokerExceptions.run(() -> expect(find(group, id), own)));
    }
  }

  private void expect(VerifiedDatabase database, List<String> rows) {
    if (!database.isFull()) {
      database.expect(rows, time.nowMs(), ids.uniqueKey());
    } else if (!reportedAsFull.contains(database)) {
      report(database, "unverified@" + database.state().mark(), time.nowMs(), UNVERIFIED);
      reportedAsFull.add(database);
    }
  }

  private VerifiedDatabase find(String group, String id) {
    Map<String, VerifiedDatabase> all = databasesOf(group);
    VerifiedDatabase known = all.get(id);
    if (known != null) {
      return known;
    }
    synchronized (all) {
      return Optional.ofNullable(all.get(id)).orElseGet(() -> register(all, group, id));
    }
  }

  private VerifiedDatabase register(Map<String, VerifiedDatabase> all, String group, String id) {
    if (all.size() >= MAX_DATABASES_PER_GROUP) {
      throw BrokerExceptions.invalidParameter(
          "the group has more than " + MAX_DATABASES_PER_GROUP + " databases",
          "Divide the databases among several groups.");
    }
    long nowMs = time.nowMs();
    String key = HexFormat.of().formatHex(HashFunctions.sha256(ids.uniqueKey()), 0, KEY_BYTES);
    VerifiedDatabase database =
        new VerifiedDatabase(storage, group, id, new State(key, 0, nowMs, nowMs));
    database.store(database.state());
    all.put(id, database);
    return database;
  }

  @Override
  public Optional<Check> verify(String group, String database, List<Result> results) {
    return isVerified(group)
        ? Optional.of(BrokerExceptions.translate(() -> exchange(group, database, results)))
        : Optional.empty();
  }

  private Check exchange(String group, String id, List<Result> results) {
    Map<String, VerifiedDatabase> all = databasesOf(group);
    synchronized (all) {
      VerifiedDatabase database = find(group, id);
      database
          .offered()
          .ifPresent(offer ->
              results.stream()
                  .filter(it ->
                      it.key().equals(offer.check().key()) && it.next() == offer.check().next())
                  .findFirst()
                  .ifPresent(result -> apply(database, offer, result)));
      compareWithOthers(database, all);
      return database.offer(time.nowMs());
    }
  }

  private void apply(VerifiedDatabase database, Offer offer, Result result) {
    Check check = offer.check();
    long kept = Math.min(result.found(), check.previous());
    boolean mayBeCleaned = time.nowMs() - offer.oldestMs() >= MIN_ROW_LIFETIME_MS;
    if (kept < check.previous() || (result.missing() > 0 && !mayBeCleaned)) {
      groups.pauses().set(database.group(), true);
      report(database, "lost@" + check.next(), kept, LOST);
      database.restartAt(kept);
    } else if (result.missing() > 0) {
      report(database, "cleaned@" + check.next(), kept, CLEANED);
      database.settle(kept, offer.keys());
    } else if (!offer.keys().isEmpty()) {
      database.settle(check.next(), offer.keys());
      reportedAsFull.remove(database);
    }
  }

  /**
   * A backup from before the database's first use has no id, and gets a new one. It differs from a
   * second database only in that the former id is never seen again.
   */
  private void compareWithOthers(VerifiedDatabase database, Map<String, VerifiedDatabase> all) {
    long nowMs = time.nowMs();
    State own = database.state();
    if (all.values().stream().anyMatch(it -> it.state().firstMs() > own.seenMs())) {
      database.store(new State(own.key(), own.mark(), own.firstMs(), nowMs));
    }
    if (nowMs - own.firstMs() < REPLACEMENT_TIMEOUT_MS) {
      return;
    }
    for (VerifiedDatabase other : List.copyOf(all.values())) {
      if (other.state().seenMs() < own.firstMs()) {
        if (other.isUsed()) {
          report(other, "replaced@" + database.id(), 0, REPLACED);
        }
        other.delete();
        all.remove(other.id());
        reportedAsFull.remove(other);
      }
    }
  }

  /** A time of 0 stands for the database's first request. */
  private void report(VerifiedDatabase database, String occurrence, long sinceMs, String reason) {
    String group = database.group();
    long nowMs = time.nowMs();
    long fromMs = Math.min(Math.max(sinceMs, database.state().firstMs()), nowMs);
    RecoveryId event =
        recovery.open(
            RecoveryKind.RECEIVER_REWOUND, group, database.id() + "@" + occurrence, fromMs, nowMs);
    recovery.write(
        recovery.unrepaired(event, new UnrepairedPeriod("group " + group, fromMs, nowMs, reason)));
  }

  /** Forgets a group whose rows {@link CheckpointService#onOffsetsDeleted} deletes. */
  public void forget(String group) {
    databases.remove(group);
    reportedAsFull.removeIf(it -> it.group().equals(group));
  }
}
