package io.escrowmq.broker.letters;

import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.letters.FailedMessageRows.Cancellation;
import io.escrowmq.broker.letters.FailedMessageRows.HandlerRecord;
import io.escrowmq.broker.letters.FailedMessageRows.Removal;
import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.messages.MessageStateMachine;
import io.escrowmq.broker.messages.MessageStateMachine.LetterState;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.PopDeliveryStatus;
import io.escrowmq.broker.offsets.RangeEvidence;
import io.escrowmq.broker.recovery.QuarantineRow;
import io.escrowmq.broker.runtime.DelayedMessageLookups;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.sending.DelayedMessageWriter;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupDirectory.Consumer;
import io.escrowmq.spi.protocol.Heartbeat.MessageModel;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.letters.MessageDesk.Course;
import io.escrowmq.spi.protocol.letters.MessageDesk.Event;
import io.escrowmq.spi.protocol.letters.MessageDesk.State;
import io.escrowmq.spi.protocol.letters.MessageDesk.Step;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Traces a message through the consumer groups of its topic. Finds retry copies and dead letters by
 * the message's unique key, and the pending retry by its hold id. Blocks.
 */
final class MessageTracer {

  private final BlockStorage storage;
  private final TimeSource time;
  private final TopicManager topics;
  private final GroupCursors offsets;
  private final FilterCompiler filters;

  private final ConsumerGroups members;
  private final FailedMessages failed;

  MessageTracer(
      BlockStorage storage,
      TimeSource time,
      TopicManager topics,
      GroupCursors offsets,
      FilterCompiler filters,
      ConsumerGroups members,
      FailedMessages failed) {
    this.storage = storage;
    this.time = time;
    this.topics = topics;
    this.offsets = offsets;
    this.filters = filters;

    this.members = members;
    this.failed = failed;
  }

  /**
   * Returns one trace per group, in name order. Omits broadcasting groups, whose members keep their
   * offsets locally.
   */
  List<Course> of(Message message, GroupDirectory directory) {
    String topic = message.topic();
    List<String> groups =
        TopicNames.isRetry(topic) || TopicNames.isDeadLetter(topic)
            ? List.of(TopicNames.groupOf(topic))
            : directory.consuming(topic);
    return groups.stream()
        .filter(group ->
            members.all(group).stream()
                .noneMatch(it -> it.membership().model() == MessageModel.BROADCASTING))
        .map(group -> traceWithHandler(group, message))
        .toList();
  }

  DeadLetterLog log() {
    return new DeadLetterLog(storage.tables(), time, failed);
  }

  /** The copies of a message that a group failed to consume. */
  private record Copies(
      List<Message> retries, List<Message> deadLetters, Optional<HeldMessage> pendingRetry) {

    Stream<Message> all() {
      return Stream.concat(
          Stream.concat(retries.stream(), deadLetters.stream()),
          pendingRetry.stream().map(HeldMessage::message));
    }
  }

  private Course traceWithHandler(String group, Message message) {
    Course course = trace(group, message);
    String handler =
        course.state() != State.DEAD
            ? ""
            : handlerOf(group, message)
                .filter(HandlerRecord::isDone)
                .map(HandlerRecord::handler)
                .orElse("");
    List<Step> steps = log().complete(group, message, course.steps());
    return new Course(group, course.state(), course.attempts(), steps, handler);
  }

  /** Returns the handler that has consumed the message's dead letter, or has yet to finish it. */
  Optional<HandlerRecord> handlerOf(String group, Message message) {
    return failed
        .storedHandlerOf(group, message)
        .filter(HandlerRecord::isDone)
        .or(() ->
            new FailedCopySearch(storage, topics, group, message)
                .in(TopicNames.deadLetterOf(group)).stream()
                    .max(FailedCopySearch.OLDEST_FIRST)
                    .filter(this::isOpenLetter)
                    .map(it -> failed.handlersOf(List.of(it)).get(it.queueOffset())));
  }

  Course trace(String group, Message message) {
    FailedCopySearch search = new FailedCopySearch(storage, topics, group, message);
    Course course = trace(group, message, search);
    boolean leftOut = course.state() == State.WAITING && failed.isCancelled(group, message);
    if (!MessageStateMachine.isPast(course.state()) && !leftOut) {
      return course;
    }
    Optional<Cancellation> cancellation =
        failed
            .cancellationOf(group, message)
            .filter(it -> !it.superseded() || !hasLaterResend(group, search));
    if (cancellation.isPresent()) {
      return cancelled(course, cancellation.get());
    }
    Optional<Removal> removal = failed.removalOf(group, message);
    List<Step> steps =
        Stream.concat(course.steps().stream(), removal.stream().map(Removal::step)).toList();
    if (removal.isPresent()
        && MessageStateMachine.staysDead(course.state(), removal.get().replayed())) {
      return new Course(group, State.DEAD, removal.get().step().attempt(), steps);
    }
    return new Course(
        group, search.isComplete() ? course.state() : State.UNKNOWN, course.attempts(), steps);
  }

  /** Whether a copy that the group has passed is quarantined, or awaits its retry. */
  boolean isDeferred(String group, Message copy) {
    return QuarantineRow.find(storage.tables(), group, copy.queueId(), copy.queueOffset())
            .flatMap(it -> withheld(group, it))
            .filter(it -> it.state() == State.WAITING)
            .isPresent()
        || pendingRetry(group, copy, new FailedCopySearch(storage, topics, group, copy))
            .isPresent();
  }

  /** An operator can force a second resend before the group reaches the superseded one. */
  private boolean hasLaterResend(String group, FailedCopySearch search) {
    List<Message> retries = search.retries();
    return !retries.isEmpty() && !failed.isCancelled(group, retries.getLast());
  }

  private static Course cancelled(Course course, Cancellation end) {
    if (end.superseded()) {
      return new Course(
          course.consumerGroup(), State.SUPERSEDED, course.attempts(), course.steps());
    }
    Step skip = step(new RangeEvidence.Skipped(end.operator(), end.atMs(), end.reason()));
    return new Course(
        course.consumerGroup(),
        State.SKIPPED,
        course.attempts(),
        Stream.concat(
                course.steps().stream().filter(it -> it.event() != Event.SKIPPED), Stream.of(skip))
            .toList());
  }

  private Course trace(String group, Message message, FailedCopySearch search) {
    List<Message> retries = search.retries();
    Copies copies =
        new Copies(
            retries,
            search.in(TopicNames.deadLetterOf(group)),
            pendingRetry(group, retries.isEmpty() ? message : retries.getLast(), search)
                // After an offset reset, the original can fail again.
                .or(() ->
                    retries.isEmpty() ? Optional.empty() : pendingRetry(group, message, search)));
    List<Step> steps = steps(group, message, copies);
    if (copies.pendingRetry().isPresent()) {
      int failures = copies.pendingRetry().get().message().reconsumeTimes();
      return new Course(group, State.RETRYING, failures, steps);
    }
    List<Message> valid = retries.stream().filter(it -> !failed.isCancelled(group, it)).toList();
    Optional<Message> newest =
        Stream.concat(valid.stream(), copies.deadLetters().stream())
            .max(
                Comparator.comparingLong(Message::storeTimeMs)
                    .thenComparing(this::isOpenLetter)
                    .thenComparing(FailedCopySearch.OLDEST_FIRST))
            .filter(it -> !isOverridden(group, it));
    if (newest.isPresent()) {
      return new Course(
          group, state(group, message, newest.get()), newest.get().reconsumeTimes(), steps);
    }
    if (copies.all().findAny().isEmpty()) {
      return traceWithoutRetries(group, message);
    }
    Course own =
        FailedMessages.isCopyFor(group, message)
            ? traceOriginal(group, message)
            : traceWithoutRetries(group, message);
    return new Course(group, own.state(), own.attempts(), steps);
  }

  /** No resend follows an open letter, even if both have the same store time. */
  private boolean isOpenLetter(Message copy) {
    return TopicNames.isDeadLetter(copy.topic()) && !failed.stateOf(copy).isBackInGroup();
  }

  /** Whether a copy is a dead letter that was resent to its group, or that a reset has replayed. */
  private boolean isOverridden(String group, Message copy) {
    if (!TopicNames.isDeadLetter(copy.topic())) {
      return false;
    }
    LetterState letter = failed.stateOf(copy);
    return letter.isBackInGroup()
        || (letter.removed()
            && failed.removalOf(group, copy).filter(Removal::replayed).isPresent());
  }

  /**
   * Traces the original of a closed copy. The evidence of the outcome expires with the original.
   */
  private Course traceOriginal(String group, Message copy) {
    Optional<OriginalReference> original =
        OriginalReference.find(storage, copy)
            .filter(it -> it.offset() >= storage.log().bounds(it.queue()).min());
    try {
      return original
          .flatMap(it -> MessageLookups.at(storage.log(), it.queue(), it.offset()))
          .filter(it -> it.uniqueKey().equals(copy.uniqueKey()))
          .map(it -> traceWithoutRetries(group, it))
          .orElse(course(group, State.PASSED));
    } catch (StorageException e) {
      if (original.filter(it -> it.offset() < storage.archivedBelow(it.queue())).isEmpty()) {
        throw e;
      }
      return course(group, State.UNKNOWN);
    }
  }

  private State state(String group, Message original, Message last) {
    if (TopicNames.isDeadLetter(last.topic())) {
      return State.DEAD;
    }
    State ofRetry = progress(group, last).state();
    if (!MessageStateMachine.isPast(ofRetry) && ofRetry != State.NOT_SUBSCRIBED) {
      return State.RETRYING;
    }
    if (FailedMessages.isCopyFor(group, original)) {
      // The records of a later skip or purge expire with the original.
      return ofRetry == State.CONSUMED && hasExpiredOriginal(last) ? State.PASSED : ofRetry;
    }
    Course ofOriginal = traceWithoutRetries(group, original);
    return MessageStateMachine.afterRetry(
        ofRetry,
        ofOriginal.state(),
        () -> ofOriginal.steps().getLast().atMs() > last.storeTimeMs());
  }

  private boolean hasExpiredOriginal(Message copy) {
    return OriginalReference.in(copy)
        .filter(it -> it.offset() < storage.log().bounds(it.queue()).min())
        .isPresent();
  }

  private boolean isUnconsumed(String group, Message message) {
    return offsets.find(group, message.queueId()).orElse(0) <= message.queueOffset();
  }

  private Course traceWithoutRetries(String group, Message message) {
    Course course = progress(group, message);
    return course.state() == State.WAITING && !isSubscribed(group, message)
        ? course(group, State.NOT_SUBSCRIBED)
        : course;
  }

  /** Returns the state of a message in its own queue, regardless of its copies. */
  private Course progress(String group, Message message) {
    return QuarantineRow.find(storage.tables(), group, message.queueId(), message.queueOffset())
        .flatMap(it -> withheld(group, it))
        .orElseGet(() -> progressInQueue(group, message));
  }

  private static Optional<Course> withheld(String group, QuarantineRow row) {
    return switch (row.state()) {
      case HELD -> Optional.of(course(group, State.WAITING));
      case SENT_AGAIN -> Optional.of(course(group, State.PASSED));
      case DISCARDED -> {
        var skip = new RangeEvidence.Skipped("", row.changedAtMs(), "discarded after a restore");
        yield Optional.of(new Course(group, State.SKIPPED, 0, List.of(step(skip))));
      }
      case RELEASED, DELIVERED -> Optional.empty();
    };
  }

  private Course progressInQueue(String group, Message message) {
    if (!isUnconsumed(group, message)) {
      return byEvidence(group, message, State.CONSUMED);
    }
    Optional<PopDeliveryStatus> popped =
        PopDeliveryStatus.of(storage, time, group, message.queueId(), message.queueOffset());
    if (popped.isPresent()) {
      int failures = popped.get().failures();
      State state =
          failures > 0 ? State.RETRYING : popped.get().waits() ? State.WAITING : State.IN_FLIGHT;
      return popped.get().inFlight() || popped.get().waits()
          ? new Course(group, state, failures, List.of())
          : byEvidence(group, message, State.CONSUMED);
    }
    boolean pulled =
        members.isActive(group)
            && offsets.hasRead(group, message.queueId(), message.queueOffset())
            && evidence(group, message) instanceof RangeEvidence.Read;
    return pulled ? byEvidence(group, message, State.IN_FLIGHT) : course(group, State.WAITING);
  }

  Course byEvidence(String group, Message message, State ifReceived) {
    return switch (evidence(group, message)) {
      case RangeEvidence.Unread _, RangeEvidence.BeforeStart _ -> course(group, State.PASSED);
      case RangeEvidence.Skipped skip -> new Course(group, State.SKIPPED, 0, List.of(step(skip)));
      case RangeEvidence.Read(String type, String expression) ->
          course(
              group,
              matches(new Subscription(message.topic(), type, expression, 0), message)
                  ? ifReceived
                  : State.NOT_SUBSCRIBED);
    };
  }

  private RangeEvidence evidence(String group, Message message) {
    return offsets.evidenceAt(group, message.queueId(), message.queueOffset());
  }

  private static Course course(String group, State state) {
    return new Course(group, state, 0, List.of());
  }

  private static Step step(RangeEvidence.Skipped skip) {
    String operator = skip.operator().isEmpty() ? "an operator" : skip.operator();
    String why = skip.reason().isEmpty() ? "" : ": " + skip.reason();
    return new Step(Event.SKIPPED, skip.atMs(), 0, "by " + operator + why);
  }

  boolean isSubscribed(String group, Message message) {
    List<Consumer> online = members.all(group);
    return online.isEmpty()
        || online.stream()
            .flatMap(member -> member.membership().subscriptions().stream())
            .anyMatch(it -> it.topic().equals(message.topic()) && matches(it, message));
  }

  private boolean matches(Subscription subscription, Message message) {
    try {
      return filters.of(subscription).matches(message);
    } catch (BrokerException _) {
      // Pulls with an invalid filter are rejected, so the message has not been filtered out.
      return true;
    }
  }

  /**
   * Returns the retry that follows the delivery of {@code last}, if that retry is still held,
   * waiting for its delivery time.
   */
  private Optional<HeldMessage> pendingRetry(String group, Message last, FailedCopySearch search) {
    String retry = TopicNames.retryOf(group);
    Escrow escrow = storage.escrow();
    if (last.queueOffset() < storage.blocksOf(last.queueId()).map(BlockQueue::endOffset).orElse(0L)
        || last.queueOffset() < storage.archivedBelow(last.queueId())) {
      // A send-back by position can fail here, and the retry that the client then sends has any id.
      return DelayedMessageLookups.dueBetween(escrow, retry, 0, Long.MAX_VALUE)
          .filter(it -> search.isCopy(it.message()))
          .findFirst();
    }
    return heldCopy(last, copy -> IdGenerator.ofRetry(retry, last, copy))
        .or(() ->
            heldCopy(last, copy -> IdGenerator.ofRetryByPosition(retry, last.position(), copy)));
  }

  private Optional<HeldMessage> heldCopy(Message last, IntFunction<HoldId> idOfCopy) {
    Escrow escrow = storage.escrow();
    for (int copy = 0; copy < DelayedMessageWriter.RECALLABLE_COPIES; copy++) {
      HoldId id = idOfCopy.apply(copy);
      Optional<HeldMessage> held = escrow.get(id);
      if (held.filter(it -> it.message().uniqueKey().equals(last.uniqueKey())).isPresent()) {
        return held;
      }
      if (held.isEmpty() && escrow.status(id).state() == HoldStatus.State.UNKNOWN) {
        return Optional.empty();
      }
    }
    return Optional.empty();
  }

  private List<Step> steps(String group, Message original, Copies copies) {
    Set<Step> steps = new LinkedHashSet<>();
    Stream.concat(Stream.of(original), copies.retries().stream())
        .forEach(it -> {
          if (evidence(group, it) instanceof RangeEvidence.Skipped skip) {
            steps.add(step(skip));
          }
        });
    steps.addAll(DeadLetterLog.failedAttempts(copies.all().toList()));
    for (Message retry : copies.retries()) {
      if (retry.reconsumeTimes() > 0) {
        steps.add(new Step(Event.DUE, retry.storeTimeMs(), retry.reconsumeTimes(), ""));
      }
    }
    copies
        .pendingRetry()
        .ifPresent(it ->
            steps.add(
                new Step(Event.DUE, it.entry().wakeAtMs(), it.message().reconsumeTimes(), "")));
    copies.deadLetters().forEach(it -> steps.addAll(DeadLetterLog.stepsOf(it, failed.stateOf(it))));
    List<Step> sorted = new ArrayList<>(steps);
    sorted.sort(DeadLetterLog.IN_ORDER);
    return sorted;
  }
}
