package io.escrowmq.broker.letters;

import io.escrowmq.broker.letters.FailedMessageRows.LoggedSteps;
import io.escrowmq.broker.messages.AttemptExceptions;
import io.escrowmq.broker.messages.MessageStateMachine.LetterState;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.letters.AttemptHistory;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.protocol.letters.MessageDesk.Event;
import io.escrowmq.spi.protocol.letters.MessageDesk.Step;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Derives the steps of a message's history from its copies, and keeps the steps of a dead letter
 * when a change removes the letter or replaces the record of its resend. The rows decide no state.
 * Blocks.
 */
final class DeadLetterLog {

  static final Comparator<Step> IN_ORDER =
      Comparator.comparingLong(Step::atMs).thenComparing(Step::event);

  private final Tables tables;
  private final TimeSource time;
  private final FailedMessages failed;

  DeadLetterLog(Tables tables, TimeSource time, FailedMessages failed) {
    this.tables = tables;
    this.time = time;
    this.failed = failed;
  }

  /** Returns the row for the batch that applies a change to a letter, if a step would be lost. */
  Optional<Mutation> rowOf(DeadLetterChange change, Message letter, LetterState state) {
    String by = by(change.order().operator(), change.order().reason());
    long nowMs = time.nowMs();
    int attempts = letter.reconsumeTimes();
    return switch (change.operation()) {
      case DeadLetterChange.ResendToGroup _ ->
          state.resend().flatMap(_ -> rowOf(letter, state, Stream.empty()));
      case DeadLetterChange.Move(String topic) ->
          rowOf(
              letter,
              state,
              Stream.of(new Step(Event.MOVED, nowMs, attempts, "to " + topic + " " + by)));
      case DeadLetterChange.Purge _ ->
          rowOf(letter, state, Stream.of(new Step(Event.PURGED, nowMs, attempts, by)));
    };
  }

  /** Returns the row of an open letter that a later letter of its message has replaced. */
  Optional<Mutation> rowOfReplaced(Message letter) {
    return rowOf(letter, LetterState.OPEN, Stream.empty());
  }

  private Optional<Mutation> rowOf(Message letter, LetterState state, Stream<Step> last) {
    List<Step> steps = new ArrayList<>(failedAttempts(List.of(letter)));
    steps.addAll(stepsOf(letter, state));
    last.forEach(steps::add);
    LoggedSteps logged =
        new LoggedSteps(OriginalReference.in(letter).map(DeadLetterLog::placeOf).orElse(""), steps);
    return failed.historyKeyOf(letter).map(key -> logged.put(key, letter, time.nowMs()));
  }

  /** Adds the kept steps of a message to the steps that its stored copies show. */
  List<Step> complete(String group, Message message, List<Step> shown) {
    String place = FailedMessages.originalOf(group, message).map(DeadLetterLog::placeOf).orElse("");
    List<Step> logged =
        failed.days(MessageOrigin.of(message).orElse(message.topic()) + "@").stream()
            .map(day -> day.key(group, message))
            .flatMap(key ->
                TableScan.all(tables, FailedMessageRows.HISTORY, LoggedSteps.prefix(key)).stream())
            .map(LoggedSteps::of)
            .filter(it -> place.isEmpty() || it.original().isEmpty() || it.original().equals(place))
            .flatMap(it -> it.steps().stream())
            .toList();
    if (logged.isEmpty()) {
      return shown;
    }
    // A retry knows more about its attempt than the letter, and the letter more than its removal.
    Map<List<Object>, Step> steps = new LinkedHashMap<>();
    shown.forEach(it -> steps.put(identityOf(it), it));
    logged.forEach(
        it -> steps.merge(identityOf(it), it, (known, _) -> it.event() == Event.DEAD ? it : known));
    return steps.values().stream().sorted(IN_ORDER).toList();
  }

  private static List<Object> identityOf(Step step) {
    return List.of(step.event(), step.atMs(), step.attempt());
  }

  private static String placeOf(OriginalReference it) {
    return it.queue() + " " + it.offset();
  }

  /** Each retry has the times of all earlier attempts, but only the last attempt's exception. */
  static List<Step> failedAttempts(List<Message> copies) {
    Map<AttemptHistory.Attempt, ConsumerFailure> failures = new LinkedHashMap<>();
    for (Message copy : copies) {
      for (AttemptHistory.Attempt attempt : AttemptHistory.of(copy.propertiesText())) {
        if (attempt.number() == copy.reconsumeTimes()
            && AttemptExceptions.appliesTo(copy.topic(), copy.propertiesText())) {
          failures.put(attempt, ConsumerFailure.of(copy.propertiesText()));
        } else {
          failures.putIfAbsent(attempt, ConsumerFailure.UNKNOWN);
        }
      }
    }
    return failures.entrySet().stream()
        .map(it ->
            new Step(Event.GIVEN_BACK, it.getKey().atMs(), it.getKey().number(), "", it.getValue()))
        .toList();
  }

  /** Returns the dead-lettering of a letter, and its last resend. */
  static List<Step> stepsOf(Message deadLetter, LetterState state) {
    String why =
        DeathReason.of(deadLetter.propertiesText())
            .map(reason ->
                switch (reason) {
                  case ATTEMPTS_USED_UP -> "every attempt failed";
                  case GIVEN_UP -> "a consumer gave it up";
                  case FILTER_FAILED -> "the filter could not read a number";
                  case SKIPPED -> "an operator skipped it";
                })
            .orElse("");
    int attempts = deadLetter.reconsumeTimes();
    ConsumerFailure failure = ConsumerFailure.of(deadLetter.propertiesText());
    return Stream.concat(
            Stream.of(new Step(Event.DEAD, deadLetter.storeTimeMs(), attempts, why, failure)),
            state.resend().stream()
                .map(it -> new Step(Event.RESENT, it.atMs(), attempts, text(it))))
        .toList();
  }

  private static String text(DeadLetterDesk.Resend resend) {
    String to =
        switch (resend.target()) {
          case GROUP -> "to this group ";
          case TOPIC -> "to its topic, for all groups ";
        };
    return to + by(resend.operator(), resend.reason());
  }

  private static String by(String operator, String reason) {
    return "by " + operator + (reason.isEmpty() ? "" : ": " + reason);
  }
}
