package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk.Course;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.json.JsonMapper;

/** Shows the history of a message: in its transaction, in the store, and in each group. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/messages/{topic}/{queue}/{offset}/life")
record MessageHistoryController(BrokerResolver brokers) {

  private static final int MAX_TRANSACTIONS = 20;

  /** An audit record gets its time shortly before the write that makes its message visible. */
  private static final long MAX_AUDIT_DISTANCE_MS = 10_000;

  private static final List<String> DELAYS =
      List.of(
          PropertyNames.DELAYED_MS,
          MessageProperties.DELAY_LEVEL,
          MessageProperties.DELAY_SECONDS,
          MessageProperties.DELAY_MS,
          MessageProperties.DELIVER_AT_MS);

  /** The kind of a step. */
  enum StepKind {
    /** The half message of a transaction arrived. */
    HELD,
    /** The message became visible. */
    STORED,
    GIVEN_BACK,
    /** A retry became due, or will become due. */
    DUE,
    DEAD,
    RESENT,
    SKIPPED,
    /** An operator moved the dead letter to a topic. */
    MOVED,
    /** An operator purged the dead letter. */
    PURGED,
    /** The check-backs of the transaction stopped. */
    PARKED,
    /** An operator restarted the check-backs. */
    REARMED
  }

  /**
   * A past or scheduled event of a message.
   *
   * @param group absent for events that concern all groups
   * @param attempt the number of the group's failed attempts at that time; absent if not
   *     applicable, and for the failure of a POP consumer
   * @param detail for a failed attempt or a dead letter, ends with the consumer's exception
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record StepView(
      Instant at,
      StepKind what,
      @Nullable String group,
      @Nullable Integer attempt,
      @Nullable String detail) {}

  /**
   * The state of the message in one group.
   *
   * @param attempts the number of the group's failed attempts
   * @param handledBy the group of the dead-letter handler that has consumed the message's letter;
   *     absent if there is none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record GroupState(
      String group, MessageDesk.State state, int attempts, @Nullable String handledBy) {}

  /**
   * The known history of a message, oldest step first.
   *
   * @param incomplete true if a limit may have cut off failures of POP consumers; otherwise absent
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record MessageHistory(
      List<StepView> steps, List<GroupState> groups, @Nullable Boolean incomplete) {}

  /**
   * Returns the history of a message and its state in each group. This route reports a message in
   * flight as {@code WAITING}.
   *
   * @param topic the message's topic
   * @param queue the number of the message's queue
   * @param offset the message's offset in the queue
   */
  @GetMapping
  @MergedBy(MergeFunction.OnlyMatch.class)
  MessageHistory history(
      @PathVariable String topic, @PathVariable int queue, @PathVariable long offset) {
    MessageHistory history =
        of(TopicBrowser.existing(brokers.current().offsets(), topic, queue, offset));
    return new MessageHistory(
        history.steps(),
        history.groups().stream()
            .map(it ->
                it.state() == MessageDesk.State.IN_FLIGHT
                    ? new GroupState(it.group(), MessageDesk.State.WAITING, it.attempts(), null)
                    : it)
            .toList(),
        history.incomplete());
  }

  /** Returns the history of a visible message of the current request's broker. */
  MessageHistory of(Message message) {
    BrokerServices broker = brokers.current();
    List<Course> courses = broker.operations().messageAdmin().courses(message);
    List<StepView> steps = new ArrayList<>();
    addBeginning(message, steps);
    MessageLookup.PopFailures popped = BrokerAdmin.of(broker).lookup().popFailures(message);
    for (Course course : courses) {
      String group = course.consumerGroup();
      popped.failures().stream()
          .filter(it -> it.group().equals(group))
          .forEach(it -> steps.add(view(group, it.step(), null)));
      course.steps().forEach(step -> steps.add(view(group, step, step.attempt())));
    }
    steps.sort(Comparator.comparing(StepView::at));
    return new MessageHistory(
        steps,
        courses.stream()
            .map(it ->
                new GroupState(
                    it.consumerGroup(), it.state(), it.attempts(), nullIfEmpty(it.handledBy())))
            .toList(),
        popped.complete() ? null : true);
  }

  private static StepView view(String group, MessageDesk.Step step, @Nullable Integer attempt) {
    ConsumerFailure failure = step.failure();
    String detail =
        Stream.of(step.detail(), failure.exceptionClass(), failure.exceptionMessage())
            .filter(it -> !it.isEmpty())
            .collect(Collectors.joining(": "));
    return new StepView(
        Instant.ofEpochMilli(step.atMs()),
        StepKind.valueOf(step.event().name()),
        group,
        attempt,
        nullIfEmpty(detail));
  }

  private static @Nullable String nullIfEmpty(String text) {
    return text.isEmpty() ? null : text;
  }

  private void addBeginning(Message message, List<StepView> steps) {
    Optional<TransactionDesk.Details> details = transaction(message);
    Optional<TransactionEntry> transaction = details.map(TransactionDesk.Details::entry);
    transaction
        .filter(it -> it.heldAtMs() > 0)
        .ifPresent(it ->
            steps.add(
                new StepView(
                    Instant.ofEpochMilli(it.heldAtMs()),
                    StepKind.HELD,
                    null,
                    null,
                    "by producer group " + it.producerGroup() + ", transaction " + it.handle())));
    details.ifPresent(it -> it.events().reversed().forEach(event -> addParking(event, steps)));
    String detail =
        transaction
            .flatMap(TransactionEntry::decided)
            .filter(it -> !it.by().isEmpty())
            .map(it -> "committed " + by(it.by(), it.identity(), it.reason()))
            .orElse(null);
    if (DELAYS.stream().anyMatch(name -> message.property(name).isPresent())) {
      Optional<String> early = earlyDelivery(message);
      detail =
          detail == null
              ? early.orElse("at its scheduled delivery time")
              : detail + early.map(it -> "; " + it).orElse("");
    }
    steps.add(
        new StepView(
            Instant.ofEpochMilli(message.storeTimeMs()), StepKind.STORED, null, null, detail));
  }

  /** Describes an operator's delivery of a delayed message, which only the audit log records. */
  private Optional<String> earlyDelivery(Message message) {
    AuditLog.Query query =
        new AuditLog.Query(
            message.storeTimeMs() - MAX_AUDIT_DISTANCE_MS,
            message.storeTimeMs() + 1,
            "",
            "message.deliver",
            message.topic(),
            AuditLog.MAX_LIMIT,
            Optional.empty());
    return brokers.current().operations().auditLog().entries(query).entries().stream()
        .filter(it -> it.subject().equals(message.topic()))
        .map(it -> JsonMapper.shared().readTree(it.json()))
        .filter(it -> message.uniqueKey().equals(it.at("/before/key").stringValueOpt()))
        .findFirst()
        .map(it ->
            "delivered early "
                + by("operator", it.path("user").asString(""), it.path("reason").asString("")));
  }

  private static void addParking(AuditEvent event, List<StepView> steps) {
    Instant at = Instant.ofEpochMilli(event.atMs());
    if (event.event().equals(StepKind.PARKED.name())) {
      steps.add(new StepView(at, StepKind.PARKED, null, null, words(event.reason())));
    } else if (event.event().equals(StepKind.REARMED.name())) {
      steps.add(
          new StepView(
              at, StepKind.REARMED, null, null, by(event.by(), event.identity(), event.reason())));
    }
  }

  private static String by(String kind, String identity, String reason) {
    return "by "
        + words(kind)
        + (identity.isEmpty() ? "" : " " + identity)
        + (reason.isEmpty() ? "" : ": " + reason);
  }

  private static String words(String constant) {
    return constant.toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /**
   * The audit trail outlasts the store's memory of a decision, but knows only some messages' ids.
   */
  private Optional<TransactionDesk.Details> transaction(Message message) {
    if (message.preparedTransactionOffset() == 0) {
      return Optional.empty();
    }
    TransactionDesk desk = brokers.current().operations().transactionAdmin();
    return BrokerAdmin.of(brokers.current())
        .lookup()
        .transactionOf(message)
        .or(() -> message.uniqueKey().flatMap(key -> audited(desk, message, key)))
        .flatMap(desk::find)
        .filter(it -> it.entry().state() == TransactionEntry.State.COMMITTED);
  }

  private static Optional<String> audited(TransactionDesk desk, Message message, String key) {
    TransactionDesk.Query query =
        new TransactionDesk.Query(
            Set.of(TransactionEntry.State.COMMITTED),
            Optional.empty(),
            Optional.of(message.topic()),
            Optional.of(key),
            0,
            MAX_TRANSACTIONS,
            Optional.empty());
    String prefix = HexFormat.of().toHexDigits(message.preparedTransactionOffset());
    return desk.list(query).entries().stream()
        .map(TransactionEntry::handle)
        .filter(it -> it.startsWith(prefix))
        .findFirst();
  }
}
