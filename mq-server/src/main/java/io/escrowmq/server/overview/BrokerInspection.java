package io.escrowmq.server.overview;

import io.escrowmq.archive.ArchiveProblem;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.certificates.CertificateState;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.GroupLags.Cause;
import io.escrowmq.server.streams.StreamApplicationSnapshot;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.StorageHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Inspects a broker once, and builds the operator's {@link Overview}: one {@link Finding} for each
 * problem, with its start time and its remedy. Not thread-safe.
 */
public final class BrokerInspection {

  /**
   * The maximum number of findings with the same code. The worst ones are reported. The limit is
   * high because a broker that omits a finding is missing from the cluster's sum.
   */
  static final int MAX_FINDINGS_PER_CODE = 100;

  /** One more than is reported, so that {@link BrokerFindings} notices an omission. */
  static final int MAX_DRAFTS_PER_CODE = MAX_FINDINGS_PER_CODE + 1;

  /** Longer than a takeover, a drain or a switchover interrupts the work of a broker. */
  static final Duration URGENT_STALL = Duration.ofMinutes(2);

  /** Longer than the first retries of a message, and than the restart of a consumer. */
  private static final Duration URGENT_BLOCK = Duration.ofMinutes(5);

  private static final Duration URGENT_CERTIFICATE_VALIDITY = Duration.ofDays(1);
  static final Duration STALLED_AFTER = Duration.ofSeconds(10);
  private static final String TRANSACTIONS = "transactions";

  private final BrokerServices broker;
  private final long nowMs;
  private final BrokerFindings findings;
  private Overview.Counts counts = new Overview.Counts(0, 0, 0, 0);

  BrokerInspection(BrokerServices broker, long nowMs, Optional<String> name) {
    this.findings =
        new BrokerFindings(
            broker.identity().name(), name, BrokerAdmin.of(broker).acknowledgements(), nowMs);
    this.broker = broker;
    this.nowMs = nowMs;
  }

  /**
   * Inspects the broker. Blocks.
   *
   * @param name the broker's name, to add as {@code --broker} to the commands in the findings;
   *     empty to omit that option
   */
  public static Overview of(
      BrokerServices broker,
      NodeHealth health,
      List<CertificateState> certificates,
      long nowMs,
      Optional<String> name) {
    return run(broker, health, certificates, nowMs, name, List.of()).overview();
  }

  /**
   * Inspects a broker whose archive has the given problems. The caller can add the findings that
   * only the server knows. Blocks.
   */
  static BrokerInspection run(
      BrokerServices broker,
      NodeHealth health,
      List<CertificateState> certificates,
      long nowMs,
      Optional<String> name,
      List<ArchiveProblem> archive) {
    BrokerInspection inspection = new BrokerInspection(broker, nowMs, name);
    if (archive.stream().noneMatch(it -> it.remedy().equals(health.remedy()))) {
      inspection.health(health);
    }
    archive.forEach(inspection::archive);
    certificates.forEach(inspection::certificate);
    Map<String, Long> statistics = broker.operations().statistics();
    DataLossInspection losses = new DataLossInspection(broker, inspection);
    RecoveryInspection.run(broker, nowMs, inspection);
    long transactions = inspection.transactions(statistics);
    inspection.sagas(statistics);
    ForwardInspection.run(statistics, nowMs, inspection);
    DelayInspection.run(statistics, inspection);
    List<StreamApplicationSnapshot> applications = StreamApplicationSnapshot.all(broker, nowMs);
    long streams = inspection.streams(applications);
    long groups =
        inspection.groups(
            applications.stream().map(StreamApplicationSnapshot::name).collect(Collectors.toSet()));
    long deadLetters = inspection.deadLetters();
    new DeviceInspection(broker, inspection).run();
    new LinkInspection(broker, inspection).run();
    CatalogInspection.run(broker, statistics, inspection);
    OutboxInspection.run(broker, inspection);

    losses.deletions();
    losses.retention();
    losses.transactionConflicts(nowMs);
    losses.clockJump(statistics);
    new EncryptionInspection(inspection).secrets(statistics);
    new AccessInspection(inspection).permissions(broker.authority().acls().list());
    inspection.load();
    inspection.counts = new Overview.Counts(transactions, groups, deadLetters, streams);
    return inspection;
  }

  private void health(NodeHealth health) {
    boolean degraded = health.storage().state() == StorageHealth.State.DEGRADED;
    if (!health.canSend() || degraded) {
      add(FindingDraft.ofHealth(health));
    }
  }

  private void archive(ArchiveProblem problem) {
    Code code =
        switch (problem.kind()) {
          case NOT_TAKEN -> Code.ARCHIVE_NOT_TAKEN;
          case UNREACHABLE -> Code.ARCHIVE_UNREACHABLE;
          case DAMAGED -> Code.ARCHIVE_DAMAGED;
          case BEHIND, TOO_MANY_TOPICS -> Code.ARCHIVE_SLOW;
          case UNDELETABLE -> Code.ARCHIVE_UNDELETABLE;
        };
    add(
        FindingDraft.of(code, new DetailsLink("archive", "archive status"))
            .qualifier(code == Code.ARCHIVE_SLOW ? problem.kind().name() : "")
            .text(problem.detail() + ". " + problem.remedy()));
  }

  private void certificate(CertificateState state) {
    state
        .warning()
        .ifPresent(warning ->
            add(
                FindingDraft.of(Code.CERTIFICATE, new DetailsLink("cluster", "doctor"))
                    .subject(state.port())
                    .qualifier(state.ends().toString())
                    .urgentOnlyIf(
                        state.ends().toEpochMilli() - nowMs
                            < URGENT_CERTIFICATE_VALIDITY.toMillis())
                    .text(warning + ". " + CertificateState.REMEDY)));
  }

  private long transactions(Map<String, Long> statistics) {
    Operations operations = broker.operations();
    TransactionDesk desk = operations.transactionAdmin();
    Collection<UndecidedCount> parked =
        UndecidedCount.byGroup(desk.counts(TransactionEntry.State.PARKED).stream());
    largestFirst(parked.stream(), UndecidedCount::count).forEach(this::parked);
    List<TransactionDesk.Proposal> proposals = desk.proposals();
    if (!proposals.isEmpty()) {
      long since = proposals.stream().mapToLong(TransactionDesk.Proposal::atMs).min().orElse(nowMs);
      addCounted(
          CountedText.DECISIONS_PROPOSED,
          proposals.size(),
          null,
          since,
          new DetailsLink(TRANSACTIONS, "tx proposals"));
    }
    Collection<UndecidedCount> held =
        UndecidedCount.byGroup(desk.counts(TransactionEntry.State.HELD).stream());
    largestFirst(held.stream().filter(it -> it.overdue() > 0), UndecidedCount::overdue)
        .forEach(this::withoutProducer);
    orphaned(Stream.concat(held.stream(), parked.stream()));
    long found = parked.stream().mapToLong(UndecidedCount::count).sum();
    long total = statistics.getOrDefault(BrokerStatistics.TRANSACTIONS_PARKED, found);
    return total + proposals.size();
  }

  private void sagas(Map<String, Long> statistics) {
    long parked = statistics.getOrDefault(BrokerStatistics.SAGAS_PARKED, 0L);
    if (parked > 0) {
      addCounted(
          CountedText.SAGAS_PARKED,
          parked,
          null,
          null,
          new DetailsLink("sagas?status=PARKED", "saga list --status parked"));
    }
    long failing = statistics.getOrDefault(BrokerStatistics.SAGAS_FAILING, 0L);
    if (failing > 0) {
      addCounted(
          CountedText.SAGAS_FAILING,
          failing,
          null,
          null,
          new DetailsLink("sagas?status=FAILING", "saga list --status failing"));
    }
    if (statistics.getOrDefault(BrokerStatistics.SAGAS_RUNNING, 0L)
            + statistics.getOrDefault(BrokerStatistics.SAGAS_TURNING_BACK, 0L)
        > 0) {
      UnservedSagaStep.of(broker, nowMs - STALLED_AFTER.toMillis()).stream()
          .limit(MAX_DRAFTS_PER_CODE)
          .forEach(this::unserved);
    }
    boolean alternating = statistics.getOrDefault(BrokerStatistics.SAGAS_STEPS_ALTERNATING, 0L) > 0;
    broker.operations().sagaAdmin().sharedSteps().stream()
        .limit(MAX_DRAFTS_PER_CODE)
        .forEach(step -> shared(step, alternating));
    long waitedMs = statistics.getOrDefault(BrokerStatistics.SAGAS_OLDEST_EVENT_MS, 0L);
    if (waitedMs > STALLED_AFTER.toMillis()) {
      add(
          FindingDraft.of(Code.BROKER_STALLED, DetailsLink.CLUSTER)
              .qualifier("sagas")
              .count(statistics.get(BrokerStatistics.SAGAS_EVENTS_WAITING))
              .since(nowMs - waitedMs)
              .urgentOnlyIf(waitedMs > URGENT_STALL.toMillis())
              .text(
                  "Saga starts and step replies are waiting to be processed; see the server's log"
                      + " for the cause"));
    }
  }

  private void shared(SagaDesk.SharedStep step, boolean alternating) {
    add(
        FindingDraft.of(Code.SAGA_STEP_SHARED, DetailsLink.group(step.step()))
            .subject(step.step())
            .count((long) step.services().size())
            .urgentOnlyIf(alternating)
            .text(
                ("Saga step %s is served by services with different databases (%s): stop one of them,"
                        + " and give its step another name")
                    .formatted(step.step(), String.join(", ", step.services()))));
  }

  private void unserved(UnservedSagaStep step) {
    String id = step.saga().id();
    add(
        Code.SAGA_STEP_UNSERVED,
        null,
        step.name(),
        step.saga().startedAtMs(),
        step.description(),
        new DetailsLink("sagas/" + id, "saga show " + id));
  }

  private long streams(List<StreamApplicationSnapshot> applications) {
    Map<Code, Integer> reported = new EnumMap<>(Code.class);
    long withProblems = 0;
    for (StreamApplicationSnapshot snapshot : applications) {
      List<StreamProblem> problems = StreamProblem.of(snapshot, nowMs);
      withProblems += problems.isEmpty() ? 0 : 1;
      for (StreamProblem it : problems) {
        if (reported.merge(it.code(), 1, Integer::sum) <= MAX_DRAFTS_PER_CODE) {
          add(
              it.code(),
              it.count(),
              snapshot.name(),
              it.sinceMs(),
              it.text(),
              DetailsLink.stream(snapshot.name()));
        }
      }
    }
    return withProblems;
  }

  private void withoutProducer(UndecidedCount it) {
    addCounted(
        CountedText.NO_PRODUCER,
        it.overdue(),
        it.producerGroup(),
        it.oldestMs(),
        new DetailsLink(
            TRANSACTIONS + "?group=" + DetailsLink.urlEncode(it.producerGroup()),
            "tx list --state held --group " + DetailsLink.shellQuote(it.producerGroup())));
  }

  private void orphaned(Stream<UndecidedCount> counts) {
    largestFirst(
            UndecidedCount.byGroup(counts.filter(it -> it.orphaned() > 0)).stream(),
            UndecidedCount::orphaned)
        .forEach(it ->
            add(
                FindingDraft.of(
                        CountedText.ORPHANED_TRANSACTIONS,
                        new DetailsLink(
                            TRANSACTIONS + "?group=" + DetailsLink.urlEncode(it.producerGroup()),
                            "tx list --group " + DetailsLink.shellQuote(it.producerGroup())))
                    .subject(it.producerGroup())
                    .qualifier("orphaned")
                    .count(it.orphaned())
                    .since(it.oldestMs())));
  }

  private void parked(UndecidedCount it) {
    addCounted(
        CountedText.TRANSACTIONS_PARKED,
        it.count(),
        it.producerGroup(),
        it.oldestMs(),
        new DetailsLink(
            TRANSACTIONS + "?state=PARKED&group=" + DetailsLink.urlEncode(it.producerGroup()),
            "tx list --state parked --group " + DetailsLink.shellQuote(it.producerGroup())));
  }

  private record LaggingGroup(String group, Cause cause, long messages) {}

  /**
   * Reports the problems of consumer groups, and returns the number of groups that lag. The lag of
   * a stream application's group is skipped, because {@link StreamProblem} reports that lag, with
   * remedies that suit stream applications.
   */
  private long groups(Set<String> streamGroups) {
    GroupLags lags = GroupLags.ofAll(broker);
    List<LaggingGroup> laggingGroups = new ArrayList<>();
    List<String> groups = VisibleGroups.names(broker);
    for (String group : groups) {
      sharedClientIds(group);
      Cause cause = streamGroups.contains(group) ? Cause.NONE : lags.cause(group, nowMs);
      if (cause != Cause.NONE) {
        long messages = cause == Cause.SLOW ? lags.lagInSubscribedTopics(group) : lags.lag(group);
        laggingGroups.add(new LaggingGroup(group, cause, messages));
      }
    }
    for (Cause cause : Cause.values()) {
      worst(laggingGroups.stream().filter(it -> it.cause() == cause), LaggingGroup::messages)
          .forEach(it -> reportLag(it, lags));
    }
    new GroupRetentionInspection(broker, this).inspect(groups, lags, nowMs);
    new SubscriptionInspection(broker, this, lags).inspect(groups, nowMs);
    new DataLossInspection(broker, this).possibleDrops(groups, lags);
    return laggingGroups.size();
  }

  private void reportLag(LaggingGroup it, GroupLags lags) {
    String group = it.group();
    long failed = lags.status(group).retrying();
    OptionalLong oldestMs = lags.oldestUnreadMs(group);
    Long since = oldestMs.isPresent() ? (Long) oldestMs.getAsLong() : null;
    switch (it.cause()) {
      case NONE -> {}
      case NO_MEMBER -> withoutMember(it, since, lags.isAbandoned(group, nowMs));
      case FAILING ->
          addCounted(CountedText.GROUP_FAILING, failed, group, null, DetailsLink.group(group));
      case BLOCKED ->
          add(
              FindingDraft.of(CountedText.GROUP_BLOCKED, DetailsLink.group(group))
                  .subject(group)
                  .count(it.messages())
                  .since(since)
                  .urgentOnlyIf(since == null || nowMs - since > URGENT_BLOCK.toMillis()));
      case PAUSED ->
          addCounted(
              CountedText.GROUP_PAUSED,
              it.messages(),
              group,
              lags.status(group).pausedAt().map(Instant::toEpochMilli).orElse(null),
              DetailsLink.group(group));
      case DEPENDENCY_DOWN ->
          addCounted(
              CountedText.DEPENDENCY_DOWN,
              it.messages(),
              group,
              lags.status(group).outage().map(one -> one.since().toEpochMilli()).orElse(null),
              DetailsLink.group(group));
      case SLOW -> {
        boolean waits = !lags.status(group).resizeWaits().isEmpty();
        CountedText text = waits ? CountedText.AWAITED_RESIZE : CountedText.SLOW_GROUP;
        addCounted(text, it.messages(), group, since, DetailsLink.group(group));
      }
    }
  }

  private void withoutMember(LaggingGroup it, @Nullable Long since, boolean abandoned) {

    if (abandoned) {
      addCounted(
          CountedText.ABANDONED_GROUP,
          it.messages(),
          it.group(),
          since,
          new DetailsLink(
              DetailsLink.group(it.group()).page(),
              "group delete " + DetailsLink.shellQuote(it.group())));
    } else {
      addCounted(
          CountedText.NO_CONSUMER, it.messages(), it.group(), since, DetailsLink.group(it.group()));
    }
  }

  private void sharedClientIds(String group) {
    int ids = broker.groups().sharedClientIds(group).size();
    if (ids > 0) {
      add(
          Code.ID_SHARED,
          (long) ids,
          group,
          null,
          "Several clients of "
              + group
              + " share a client id, so they all receive the same messages",
          DetailsLink.group(group));
    }
  }

  private long deadLetters() {
    List<DeadLetterCount> counts = DeadLetterCount.of(broker, nowMs);
    worst(counts.stream().filter(it -> it.lastDay() > 0), DeadLetterCount::lastDay)
        .forEach(it ->
            addCounted(
                CountedText.NEW_DEAD_LETTERS,
                it.lastDay(),
                it.group(),
                it.sinceMs(),
                DetailsLink.deadLetters(it.group())));
    new GroupRetentionInspection(broker, this).inspectDeadLetters(counts);
    return counts.stream().mapToLong(DeadLetterCount::all).sum();
  }

  private void load() {
    Operations.@Nullable Rate refused =
        broker.operations().rates().get(BrokerStatistics.OVERLOADED_REFUSALS_TOTAL);
    long lastMinute = refused == null ? 0 : Math.round(refused.minute() * 60);
    if (lastMinute > 0) {
      addCounted(CountedText.OVERLOADED, lastMinute, null, null, DetailsLink.CLUSTER);
    }
  }

  static String countOf(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  void addCounted(
      CountedText text,
      long count,
      @Nullable String subject,
      @Nullable Long sinceMs,
      DetailsLink link) {
    add(FindingDraft.of(text, link).subject(subject).count(count).since(sinceMs));
  }

  /** Adds a finding that has no count, subject or start time. */
  void add(Code code, String text, DetailsLink link) {
    add(code, null, null, null, text, link);
  }

  /** Adds a finding. {@link Finding} describes the parameters. */
  void add(
      Code code,
      @Nullable Long count,
      @Nullable String subject,
      @Nullable Long sinceMs,
      String text,
      DetailsLink link) {
    add(FindingDraft.of(code, link).subject(subject).count(count).since(sinceMs).text(text));
  }

  void add(FindingDraft finding) {
    findings.add(finding);
  }

  /** Returns the {@code MAX_DRAFTS_PER_CODE} items with the highest counts, highest first. */
  static <T> Stream<T> worst(Stream<T> items, ToLongFunction<T> count) {
    return largestFirst(items, count).limit(MAX_DRAFTS_PER_CODE);
  }

  private static <T> Stream<T> largestFirst(Stream<T> items, ToLongFunction<T> count) {
    return items.sorted(Comparator.comparingLong(count).reversed());
  }

  BrokerFindings findings() {
    return findings;
  }

  Overview overview() {
    List<Finding> listed = findings.list();
    boolean well = listed.stream().noneMatch(it -> it.severity() == Finding.Severity.ACT);
    return new Overview(well, listed, counts);
  }
}
