package io.escrowmq.broker.recovery;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.recovery.RecoveryEvent.Closure;
import io.escrowmq.broker.recovery.ReportIndex.ReportGroup;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the cluster's recovery events from the tables of all shards, and closes and deletes
 * events.
 */
public final class RecoveryEventService implements RecoveryEvents, BrokerFeature {

  /** How long an event is kept once it needs no person. */
  public static final Duration RETENTION = Duration.ofDays(30);

  private static final Logger LOG = LoggerFactory.getLogger(RecoveryEventService.class);

  private final RecoveryLog log;
  private final StoredAuditLog audit;
  private final TimeSource time;

  /** The events of a disposable store are listed, but raise no finding and no alert. */
  private final boolean disposable;

  /** Counting reads all rows of an event, so an event is counted again only after a change. */
  private final Map<ReportGroup, RecoveryEvent> counted = new HashMap<>();

  private final Map<RecoveryId, Long> lostByReport = new HashMap<>();

  private volatile List<RecoveryEvent> lastReportedHere = List.of();

  RecoveryEventService(RecoveryLog log, StoredAuditLog audit, TimeSource time, boolean disposable) {
    this.disposable = disposable;
    this.log = log;
    this.audit = audit;
    this.time = time;
  }

  /** Sets the number of messages that this shard's engine knows to be lost in a reported rewind. */
  public synchronized void setLostMessages(RecoveryId report, long messages) {
    lostByReport.put(report, messages);
    counted.clear();
  }

  @Override
  public List<RecoveryEvent> list() {
    return eventsWith(_ -> true);
  }

  /**
   * Returns the rewinds of this shard's database, newest first. Omits the rows in other databases
   * that are down, so that those do not delay the guard of the restored work. Blocks.
   */
  public List<RecoveryEvent> ownRewinds() {
    return events(log::indexOfReachableDatabases, log::isOwnRewind);
  }

  /** Like {@link #ownRewinds}, without the reports of shards that were set back alone. Blocks. */
  public List<RecoveryEvent> sharedRewinds() {
    return events(log::indexOfSharedRewinds, log::isOwnRewind);
  }

  @Override
  public List<RecoveryEvent> reportedHere() {
    Set<RecoveryId> own = disposable ? Set.of() : ownIds();
    try {
      lastReportedHere = own.isEmpty() ? List.of() : eventsWith(own::contains);
    } catch (BrokerException e) {
      // An unreadable shard must not hide this shard's findings and metrics.
      LOG.warn("the recovery events may be outdated: {}", e.describe());
    }
    return lastReportedHere;
  }

  @Override
  public Optional<RecoveryEvent> find(String id) {
    return eventsWith(new RecoveryId(id)::equals).stream().findFirst();
  }

  @Override
  public MessagePage messages(String id, String afterMessageId, int limit) {
    return BrokerExceptions.translate(() -> {
      ReportIndex index = log.index();
      List<ListedMessage> found =
          MessageListMerge.read(
                  index, index.find(id).map(ReportGroup::details).orElse(List.of()), afterMessageId)
              .limit(limit + 1L)
              .toList();
      return found.size() <= limit
          ? new MessagePage(found, Optional.empty())
          : new MessagePage(
              found.subList(0, limit), Optional.of(found.get(limit - 1).message().messageId()));
    });
  }

  @Override
  public void recordExport(String id) {
    find(id).ifPresent(event -> audit.note("recovery.export", event.id(), describe(event)));
  }

  @Override
  public HoldPage held(String id, String cursor, int limit) {
    return BrokerExceptions.translate(() -> {
      List<ListedHold> found =
          heldIn(id).after(cursor).limit(limit + 1L).map(QuarantineList.HeldCopies::shown).toList();
      return found.size() <= limit
          ? new HoldPage(found, Optional.empty())
          : new HoldPage(
              found.subList(0, limit),
              Optional.of(RecoveryRows.heldMessageOf(found.get(limit - 1).message())));
    });
  }

  private QuarantineList heldIn(String id) {
    ReportIndex index = log.index();
    return new QuarantineList(
        index, index.find(id).map(ReportGroup::details).orElse(List.of()), log.decisions());
  }

  @Override
  public synchronized long decide(String id, QuarantineDecision decision) {
    return BrokerExceptions.translate(() ->
        new QuarantineDecisionWriter(log, audit, decision)
            .write(
                new RecoveryId(find(id).map(RecoveryEvent::id).orElse(id)),
                heldIn(id),
                time.nowMs()));
  }

  @Override
  public synchronized Optional<RecoveryEvent> close(String id) {
    find(id).filter(it -> it.closure().isEmpty()).ifPresent(this::writeClosure);
    return find(id);
  }

  private void writeClosure(RecoveryEvent event) {
    if (event.heldMessages() > 0) {
      throw BrokerExceptions.illegalOperation(
          "the recovery event %s has %s quarantined messages"
              .formatted(event.id(), event.heldMessages()),
          "Start their senders, or decide on them with './mq recovery release' or './mq recovery discard'.");
    }
    Author author = Author.current();
    Closure closure =
        new Closure(
            event.id(),
            time.nowMs(),
            author.user(),
            author.reason(),
            event.unrepairedPeriods(),
            event.unresolvedMessages());
    List<Mutation> changes = new ArrayList<>();
    changes.add(audit.record("recovery.close", event.id(), describe(event), Map.of()));
    idsOf(event).forEach(it -> changes.add(RecoveryRows.put(it, closure)));
    log.write(changes);
  }

  @Override
  public void applyRetention(RetentionClock clock) {
    deleteSettledBefore(clock.storedBefore(RETENTION));
  }

  /** Deletes this shard's part of the events that were settled before the given time. Blocks. */
  void deleteSettledBefore(long beforeMs) {
    if (log.reports().stream().anyMatch(it -> it.noticedAtMs() < beforeMs)) {
      eventsWith(ownIds()::contains).stream()
          .filter(it -> it.isSettledBefore(beforeMs))
          .flatMap(RecoveryEventService::idsOf)
          .filter(ownIds()::contains)
          .forEach(log::delete);
    }
    log.deleteOrphans();
    log.decisions().deleteBefore(beforeMs);
  }

  private Set<RecoveryId> ownIds() {
    return log.reports().stream().map(RecoveryReport::id).collect(Collectors.toSet());
  }

  private List<RecoveryEvent> eventsWith(Predicate<RecoveryId> report) {
    return events(log::index, it -> report.test(it.id()));
  }

  private synchronized List<RecoveryEvent> events(
      Supplier<ReportIndex> source, Predicate<RecoveryReport> report) {
    return BrokerExceptions.translate(() -> {
      ReportIndex index = source.get();
      List<ReportGroup> groups = index.groups();
      counted.keySet().retainAll(Set.copyOf(groups));
      return groups.reversed().stream()
          .filter(it -> it.reports().stream().anyMatch(report))
          .map(it -> counted.computeIfAbsent(it, group -> count(index, group)))
          .toList();
    });
  }

  private RecoveryEvent count(ReportIndex index, ReportGroup group) {
    Map<RepairKind, Long> repaired = new EnumMap<>(RepairKind.class);
    rows(index, group, RecoveryRows.REPAIR)
        .map(RecoveryRows::repair)
        .filter(it -> it.getValue() > 0)
        .forEach(it -> repaired.merge(it.getKey(), it.getValue(), Long::sum));
    return new RecoveryEvent(
        group.reports(),
        Collections.unmodifiableMap(repaired),
        group.reports().stream()
            .map(RecoveryReport::id)
            .distinct()
            .mapToLong(it -> lostByReport.getOrDefault(it, 0L))
            .sum(),
        resentHere(index, group),
        rows(index, group, RecoveryRows.PERIOD)
            .limit(RecoveryEvent.MAX_PERIODS)
            .map(RecoveryRows::period)
            .sorted(
                Comparator.comparing(UnrepairedPeriod::subject)
                    .thenComparingLong(UnrepairedPeriod::fromMs))
            .toList(),
        rows(index, group, RecoveryRows.PERIOD).count(),
        MessageListMerge.read(index, group.details(), "").count(),
        replaysOf(index, group),
        group.closure());
  }

  private static long resentHere(ReportIndex index, ReportGroup group) {
    return group.details().stream()
        .filter(index::isOwn)
        .flatMap(it -> index.rows(it, RecoveryRows.REPAIR, Optional.empty()))
        .map(RecoveryRows::repair)
        .filter(it -> it.getKey() == RepairKind.MESSAGES_RESENT)
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  private RecoveryEvent.Replays replaysOf(ReportIndex index, ReportGroup group) {
    Map<QuarantineDecision.Action, Long> decided = new EnumMap<>(QuarantineDecision.Action.class);
    rows(index, group, RecoveryRows.DECISION)
        .map(RecoveryRows::decision)
        .forEach(it -> decided.merge(it.getKey(), it.getValue(), Long::sum));
    return new RecoveryEvent.Replays(
        new QuarantineList(index, group.details(), log.decisions()).countByReason(),
        Collections.unmodifiableMap(decided),
        rows(index, group, RecoveryRows.UNCHECKED)
            .mapToLong(it -> RecoveryRows.tally(it).count())
            .sum(),
        rows(index, group, RecoveryRows.REPLAY).findAny().isPresent());
  }

  private static Stream<TableRow> rows(ReportIndex index, ReportGroup group, char type) {
    return group.details().stream().flatMap(it -> index.rows(it, type, Optional.empty()));
  }

  private static Stream<RecoveryId> idsOf(RecoveryEvent event) {
    return event.reports().stream().map(RecoveryReport::id).distinct();
  }

  private static Map<String, Object> describe(RecoveryEvent event) {
    return new TreeMap<>(
        Map.of(
            "kind",
            event.kind().name(),
            "subject",
            event.subject(),
            "unrepairedPeriods",
            event.unrepairedPeriods(),
            "unresolvedMessages",
            event.unresolvedMessages()));
  }
}
