package io.escrowmq.server.overview;

import io.escrowmq.certificates.CertificateState;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.server.overview.GroupLags.Cause;
import io.escrowmq.server.streams.StreamPart;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.StorageHealth;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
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
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Inspects a broker once and reports its problems, when they began, and their remedies. Not thread-safe.
 */
public final class Inspection {

  /**
   * The maximum number of findings with the same code. The worst ones are reported.
   */
  private static final int MOST_OF_A_KIND = 10;

  private static final Duration WORTH_TELLING = Duration.ofMinutes(10);
  private static final Duration STALLED_AFTER = Duration.ofSeconds(10);
  private static final String TRANSACTIONS = "transactions";

  private final BrokerServices broker;
  private final long nowMs;
  private final Optional<String> name;
  private final List<Finding> findings = new ArrayList<>();

  private Inspection(BrokerServices broker, long nowMs, Optional<String> name) {
    this.name = name;
    this.broker = broker;
    this.nowMs = nowMs;
  }

  /**
   * Inspects the broker. Blocks.
   * @param name the broker's name, if the suggested commands must name a broker
   */
  public static Overview of(
      BrokerServices broker,
      NodeHealth health,
      List<CertificateState> certificates,
      long nowMs,
      Optional<String> name) {
    Inspection inspection = new Inspection(broker, nowMs, name);
    inspection.health(health);
    certificates.forEach(inspection::certificate);
    Map<String, Long> figures = broker.operations().statistics();
    long transactions = inspection.transactions(figures);
    inspection.sagas(figures);
    List<StreamPart> applications = StreamPart.all(broker, nowMs);
    long streams = inspection.streams(applications);
    long groups =
        inspection.groups(applications.stream().map(StreamPart::name).collect(Collectors.toSet()));
    long deadLetters = inspection.deadLetters();
    inspection.devices();
    inspection.retention();
    inspection.load();
    inspection.findings.sort(Comparator.comparing(Finding::severity));
    return new Overview(
        inspection.findings.stream().noneMatch(it -> it.severity() == Finding.Severity.ACT),
        List.copyOf(inspection.findings),
        new Overview.Counts(transactions, groups, deadLetters, streams));
  }

  private void health(NodeHealth health) {
    boolean degraded = health.storage().state() == StorageHealth.State.DEGRADED;
    if (!health.canSend() || degraded) {
      add(
          health.canSend() ? Code.STORE_DEGRADED : Code.NOT_ACCEPTING,
          new About(null, null, null),
          health.reason() + ". " + health.remedy(),
          new Where("cluster", "cluster info"));
    }
  }

  private void certificate(CertificateState state) {
    state
        .warning()
        .ifPresent(warning ->
            add(
                Code.CERTIFICATE,
                new About(null, state.port(), null),
                warning + ". " + CertificateState.REMEDY,
                new Where("cluster", "doctor")));
  }

  private long transactions(Map<String, Long> figures) {
    Operations operations = broker.operations();
    TransactionDesk desk = operations.transactionDesk();
    Collection<UndecidedGroup> parked =
        UndecidedGroup.of(desk, TransactionEntry.State.PARKED, nowMs);
    parked.stream()
        .sorted(Comparator.comparingLong(it -> -it.count()))
        .limit(MOST_OF_A_KIND)
        .forEach(this::parked);
    List<TransactionDesk.Proposal> proposals = desk.proposals();
    if (!proposals.isEmpty()) {
      long since = proposals.stream().mapToLong(TransactionDesk.Proposal::atMs).min().orElse(nowMs);
      add(
          Code.DECISIONS_PROPOSED,
          new About((long) proposals.size(), null, since),
          "A second operator is needed for " + many(proposals.size(), "decision") + " by hand",
          new Where(TRANSACTIONS, "tx proposals"));
    }
    UndecidedGroup.of(desk, TransactionEntry.State.HELD, nowMs).stream()
        .filter(it -> it.overdue() > 0)
        .sorted(Comparator.comparingLong(it -> -it.overdue()))
        .limit(MOST_OF_A_KIND)
        .forEach(this::withoutProducer);
    long found = parked.stream().mapToLong(UndecidedGroup::count).sum();
    long inAll = figures.getOrDefault("transactions-parked", found);
    return inAll + proposals.size();
  }

  private void sagas(Map<String, Long> figures) {
    long parked = figures.getOrDefault("sagas-parked", 0L);
    if (parked > 0) {
      add(
          Code.SAGAS_PARKED,
          new About(parked, null, null),
          many(parked, "saga") + " parked: an operator must retry or answer the step",
          new Where("sagas?status=PARKED", "saga list --status parked"));
    }
    long failing = figures.getOrDefault("sagas-failing", 0L);
    if (failing > 0) {
      add(
          Code.SAGAS_FAILING,
          new About(failing, null, null),
          many(failing, "saga") + " with a step that keeps failing",
          new Where("sagas?status=FAILING", "saga list --status failing"));
    }
    if (figures.getOrDefault("sagas-running", 0L) + figures.getOrDefault("sagas-turning-back", 0L)
        > 0) {
      UnservedStep.of(broker, nowMs - STALLED_AFTER.toMillis()).stream()
          .limit(MOST_OF_A_KIND)
          .forEach(this::unserved);
    }
    long waitedMs = figures.getOrDefault("sagas-oldest-event-ms", 0L);
    if (waitedMs > STALLED_AFTER.toMillis()) {
      add(
          Code.SAGAS_STALLED,
          new About(figures.get("sagas-events-waiting"), null, nowMs - waitedMs),
          "Saga starts and step replies are waiting to be processed; see the server's log" + " for the cause",
          new Where("cluster", "cluster info"));
    }
  }

  private void unserved(UnservedStep step) {
    String id = step.saga().id();
    add(
        Code.SAGA_STEP_UNSERVED,
        new About(null, step.name(), step.saga().startedAtMs()),
        ("Saga %s waits for step %s, to which no service has ever subscribed: start the" + " service, or correct the name")
            .formatted(step.saga().saga(), step.name()),
        new Where("sagas/" + id, "saga show " + id));
  }

  private long streams(List<StreamPart> applications) {
    Map<Code, Integer> told = new EnumMap<>(Code.class);
    long troubled = 0;
    for (StreamPart part : applications) {
      List<StreamTrouble> troubles = StreamTrouble.of(part, nowMs);
      troubled += troubles.isEmpty() ? 0 : 1;
      for (StreamTrouble it : troubles) {
        if (told.merge(it.code(), 1, Integer::sum) <= MOST_OF_A_KIND) {
          add(
              it.code(),
              new About(it.count(), part.name(), it.sinceMs()),
              it.text(),
              Where.stream(part.name()));
        }
      }
    }
    return troubled;
  }

  private void withoutProducer(UndecidedGroup it) {
    add(
        Code.TRANSACTIONS_WITHOUT_PRODUCER,
        new About(it.overdue(), it.name(), it.oldestMs()),
        "No producer of %s is connected to answer check-backs for %s"
            .formatted(it.name(), many(it.overdue(), "open transaction")),
        new Where(
            TRANSACTIONS + "?group=" + Where.inLink(it.name()),
            "tx list --state held --group " + Where.inShell(it.name())));
  }

  private void parked(UndecidedGroup it) {
    add(
        Code.TRANSACTIONS_PARKED,
        new About(it.count(), it.name(), it.oldestMs()),
        "%s has %s: check-backs have stopped, an operator must decide"
            .formatted(it.name(), many(it.count(), "parked transaction")),
        new Where(
            TRANSACTIONS + "?state=PARKED&group=" + Where.inLink(it.name()),
            "tx list --state parked --group " + Where.inShell(it.name())));
  }

  private record Behind(String group, Cause cause, long messages) {}

  /**
   * Inspects the consumer groups. The lag of stream applications' groups is skipped, because they have their own findings with different remedies.
   */
  private long groups(Set<String> ofStreams) {
    GroupLags lags = GroupLags.ofAll(broker);
    List<Behind> behind = new ArrayList<>();
    for (String group : GroupLags.names(broker)) {
      shared(group);
      Cause cause = ofStreams.contains(group) ? Cause.NONE : lags.cause(group, nowMs);
      if (cause != Cause.NONE) {
        long messages = cause == Cause.SLOW ? lags.behindOfWanted(group) : lags.behind(group);
        behind.add(new Behind(group, cause, messages));
      }
    }
    for (Cause cause : Cause.values()) {
      behind.stream()
          .filter(it -> it.cause() == cause)
          .sorted(Comparator.comparingLong(it -> -it.messages()))
          .limit(MOST_OF_A_KIND)
          .forEach(it -> behind(it, lags));
    }
    return behind.size();
  }

  private void behind(Behind it, GroupLags lags) {
    String group = it.group();
    long failed = lags.waitingForRetry(group);
    OptionalLong oldestMs = lags.oldestUnreadMs(group);
    Long since = oldestMs.isPresent() ? (Long) oldestMs.getAsLong() : null;
    switch (it.cause()) {
      case NONE -> {}
      case NO_MEMBER -> withoutMember(it, since, lags.isAbandoned(group, nowMs));
      case FAILING ->
          add(
              Code.GROUP_FAILING,
              new About(failed, group, null),
              group + " failed to process " + many(failed, "message") + " and is retrying",
              Where.group(group));
      case SLOW ->
          add(
              Code.GROUP_SLOW,
              new About(it.messages(), group, since),
              group + " does not keep up: it is " + many(it.messages(), "message") + " behind",
              Where.group(group));
    }
  }

  private void withoutMember(Behind it, @Nullable Long since, boolean abandoned) {
    About about = new About(it.messages(), it.group(), since);
    String text = it.group() + " has " + many(it.messages(), "message") + " to consume and ";
    if (abandoned) {
      add(
          Code.GROUP_ABANDONED,
          about,
          text + "has had no consumer for days: delete the group if it is no longer needed",
          new Where(Where.group(it.group()).page(), "group delete " + Where.inShell(it.group())));
    } else {
      add(Code.GROUP_WITHOUT_MEMBER, about, text + "no consumer", Where.group(it.group()));
    }
  }

  private void shared(String group) {
    int ids = broker.groups().sharedClientIds(group).size();
    if (ids > 0) {
      add(
          Code.CLIENT_ID_SHARED,
          new About((long) ids, group, null),
          "Several clients of " + group + " share a client id, and each receives the messages of all",
          Where.group(group));
    }
  }

  private long deadLetters() {
    List<DeadLetterCount> counts = DeadLetterCount.of(broker, nowMs);
    counts.stream()
        .filter(it -> it.lately() > 0)
        .sorted(Comparator.comparingLong(it -> -it.lately()))
        .limit(MOST_OF_A_KIND)
        .forEach(it ->
            add(
                Code.DEAD_LETTERS,
                new About(it.lately(), it.group(), it.sinceMs()),
                it.group() + " gave up " + many(it.lately(), "message") + " in the last 24 hours",
                new Where(
                    "dead-letters/" + Where.inLink(it.group()),
                    "dead-letter show " + Where.inShell(it.group()))));
    return counts.stream().mapToLong(DeadLetterCount::all).sum();
  }

  private void devices() {
    List<DeviceTrouble> troubles = broker.operations().deviceDesk().troubles();
    for (DeviceTrouble.Kind kind : DeviceTrouble.Kind.values()) {
      troubles.stream()
          .filter(it -> it.kind() == kind)
          .sorted(Comparator.comparingLong(it -> -it.count()))
          .limit(MOST_OF_A_KIND)
          .forEach(this::device);
    }
  }

  private void device(DeviceTrouble it) {
    String subject = it.subject();
    About about = new About(it.count(), subject, null);
    switch (it.kind()) {
      case CLIENT_ID_SHARED ->
          add(
              Code.DEVICE_ID_SHARED,
              about,
              ("Devices with the client id %s disconnected each other %s times: give each" + " its own id")
                  .formatted(subject, it.count()),
              Where.device(it));
      case MESSAGES_MISSED ->
          add(
              Code.DEVICE_MISSED_MESSAGES,
              about,
              "Device %s missed up to %s: deleted before its session had read them"
                  .formatted(subject, many(it.count(), "message")),
              Where.device(it));
      case TOPIC_ELSEWHERE ->
          add(
              Code.DEVICE_TOPIC_ELSEWHERE,
              new About(null, subject, null),
              "Devices get only a part of topic "
                  + subject
                  + ": delete it on all brokers but the first",
              Where.topic(subject));
    }
  }

  private void retention() {
    RetentionReport report = broker.operations().retention();
    worst(report.deleted(), this::deleted);
    worst(report.endangered(), this::expiring);
    Duration unseen = report.unseen();
    if (unseen.compareTo(WORTH_TELLING) > 0) {
      add(
          Code.TIME_UNSEEN,
          new About(null, null, null),
          "The clock went ahead by "
              + inWords(unseen)
              + " that this server did not observe. Correct the clock if it is wrong;" + " otherwise no action is needed: old messages are deleted that much later",
          new Where("cluster", "cluster info"));
    }
  }

  private static void worst(
      List<RetentionReport.Unread> all, Consumer<RetentionReport.Unread> teller) {
    all.stream()
        .sorted(Comparator.comparingLong(it -> -it.messages()))
        .limit(MOST_OF_A_KIND)
        .forEach(teller);
  }

  private void deleted(RetentionReport.Unread it) {
    String group = it.consumerGroup();
    String what = many(it.messages(), "message") + " of " + it.topic();
    add(
        Code.UNREAD_DELETED,
        new About(it.messages(), group.isEmpty() ? it.topic() : group, it.sinceMs()),
        group.isEmpty()
            ? what + " were deleted by the retention, and no consumer group had read them"
            : group + " lost " + what + ": deleted by the retention before the group had read them",
        group.isEmpty() ? Where.topic(it.topic()) : Where.group(group));
  }

  private void expiring(RetentionReport.Unread it) {
    add(
        Code.UNREAD_EXPIRING,
        new About(it.messages(), it.consumerGroup(), null),
        ("%s has not read %s of %s that the retention deletes soon: start its consumers, or "
                + "keep messages for longer")
            .formatted(it.consumerGroup(), many(it.messages(), "message"), it.topic()),
        Where.group(it.consumerGroup()));
  }

  private static String inWords(Duration time) {
    return time.toDays() > 0
        ? many(time.toDays(), "day")
        : time.toHours() > 0 ? many(time.toHours(), "hour") : many(time.toMinutes(), "minute");
  }

  private void load() {
    Operations.@Nullable Rate refused =
        broker.operations().rates().get("overloaded-refusals-total");
    long lastMinute = refused == null ? 0 : Math.round(refused.minute() * 60);
    if (lastMinute > 0) {
      add(
          Code.OVERLOADED,
          new About(lastMinute, null, null),
          "The store is overloaded: in the last minute "
              + many(lastMinute, "message")
              + " had to be rejected",
          new Where("cluster", "cluster info"));
    }
  }

  static String many(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  private record About(@Nullable Long count, @Nullable String subject, @Nullable Long sinceMs) {}

  /**
   * The console page and the command that show a finding's details. Names are escaped, because they may contain characters that are special in URLs and shells.
   */
  private record Where(String page, String command) {

    static Where topic(String name) {
      return new Where("messages?topic=" + inLink(name), "topic describe " + inShell(name));
    }

    static Where group(String name) {
      return new Where("groups/" + inLink(name), "group describe " + inShell(name));
    }

    static Where stream(String name) {
      return new Where("streams/" + inLink(name), "streams show " + inShell(name));
    }

    static Where device(DeviceTrouble it) {
      String id = it.subject();
      return new Where(
          "devices?open=" + inLink(id) + "&of=" + inLink(it.user()),
          "device show "
              + (it.user().isEmpty() ? "" : "--of " + inShell(it.user()) + " ")
              + (id.startsWith("-") ? "-- " : "")
              + inShell(id));
    }

    /**
     * Returns the command with {@code --broker}, unless the command queries all brokers or finds the broker itself.
     */
    String commandFor(String broker) {
      return command.matches("(?s)(doctor|device|streams)\\b.*")
          ? command
          : command + " --broker " + broker;
    }

    static String inLink(String name) {
      return URLEncoder.encode(name, StandardCharsets.UTF_8);
    }

    static String inShell(String name) {
      return name.matches("[\\w-]+") ? name : "'" + name.replace("'", "'\\''") + "'";
    }
  }

  private void add(Code code, About about, String text, Where where) {
    findings.add(
        new Finding(
            code,
            code.severity(),
            about.count(),
            about.subject(),
            about.sinceMs() == null ? null : Instant.ofEpochMilli(about.sinceMs()),
            text,
            where.page(),
            "./mq " + name.map(where::commandFor).orElse(where.command())));
  }
}
