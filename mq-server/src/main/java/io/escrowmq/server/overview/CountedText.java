package io.escrowmq.server.overview;

import static io.escrowmq.server.overview.BrokerInspection.countOf;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.GrouplessProducer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The texts that are written from a finding's data, so that the text of a sum over brokers has the
 * sum.
 */
enum CountedText {
  DECISIONS_PROPOSED(
      Code.DECISIONS_PROPOSED, "decision", "A second operator must confirm %3$s made manually"),
  TRANSACTIONS_PARKED(
      Code.TRANSACTIONS_PARKED,
      "parked transaction",
      "%1$s has %3$s: check-backs have stopped, an operator must decide"),
  NO_PRODUCER(
      Code.PRODUCERS_ABSENT,
      "open transaction",
      "No producer of %1$s is connected to answer check-backs for %3$s"),
  ORPHANED_TRANSACTIONS(
      Code.PRODUCERS_ABSENT,
      "undecided transaction",
      "%1$s has %3$s from senders without a producer group, which other producers may not roll back. "
          + GrouplessProducer.ROLLBACK_REMEDY),
  TRANSACTION_CONFLICTS(
      Code.TRANSACTION_CONFLICTS,
      "request",
      "At least %3$s contradicted a transaction's decision in the last 24 hours, so a message may be lost or wrongly delivered: compare with the producer's database"),
  SAGAS_PARKED(Code.SAGAS_PARKED, "saga", "%3$s parked: an operator must retry or answer the step"),
  SAGAS_FAILING(Code.SAGAS_FAILING, "saga", "%3$s with a step that keeps failing"),
  GROUP_FAILING(Code.GROUP_FAILING, "%1$s failed to process %3$s and is retrying"),
  GROUP_BLOCKED(
      Code.GROUP_BLOCKED, "%1$s consumes in order and is blocked by a message; its lag is %4$s"),
  GROUP_PAUSED(Code.GROUP_PAUSED, "%1$s is paused; its lag is %4$s"),
  DEPENDENCY_DOWN(Code.DEPENDENCY_DOWN, "%1$s waits for a dependency that is down"),
  AWAITED_RESIZE(
      Code.CONSUMERS_BEHIND,
      "%1$s consumes in order, and must first finish all queues from before a resize; its lag is %4$s"),
  SLOW_GROUP(Code.CONSUMERS_BEHIND, "%1$s is not keeping up: it is %3$s behind"),
  NO_CONSUMER(Code.CONSUMERS_ABSENT, "%1$s has %3$s to consume and no consumer"),
  ABANDONED_GROUP(
      Code.CONSUMERS_ABSENT,
      "%1$s has %3$s to consume and has had no consumer for days: delete the group if it is no longer needed"),
  KEPT_BACKLOG(
      Code.CONSUMERS_ABSENT,
      "%1$s keeps an old backlog of %3$s, which the store cannot delete: start or repair its consumers, or delete the group or its offsets in an obsolete topic"),
  NEW_DEAD_LETTERS(Code.DEAD_LETTERS_OPEN, "%1$s dead-lettered %3$s in the last 24 hours"),
  KEPT_DEAD_LETTERS(
      Code.DEAD_LETTERS_OPEN,
      "open dead letter",
      "%1$s has kept %3$s for over a day, which delays inbox cleaning: resend or purge its dead letters"),
  STREAM_PARKED(
      Code.STREAM_PARKED,
      "parked task",
      "Stream application %1$s has %3$s: fix the cause and resume, or skip the event"),
  NO_STREAM_INSTANCE(
      Code.CONSUMERS_ABSENT,
      "event",
      "Stream application %1$s has %3$s to process and no instance: start one, or reset the application if it is no longer needed"),
  SLOW_STREAM(
      Code.CONSUMERS_BEHIND,
      "event",
      "Stream application %1$s has %3$s to process, and is not keeping up"),
  EXPIRING_MESSAGES(
      Code.MESSAGES_EXPIRING,
      "%1$s has not read %3$s of %2$s that retention will delete soon: start its consumers, or increase the retention"),
  LOSS_OF_GROUP(
      Code.MESSAGES_LOST,
      "%1$s lost %3$s of %2$s: deleted by retention before the group had read them"),
  LOSS_OF_TOPIC(
      Code.MESSAGES_LOST,
      "%3$s of %1$s %5$s deleted by retention before any consumer group had read them"),
  LOSS_OF_DEVICE(
      Code.MESSAGES_LOST,
      "Device %1$s missed up to %3$s, deleted before its session had read them"),
  LOSS_OF_LINK(
      Code.MESSAGES_LOST,
      "The link with site %1$s has missed %3$s in total, which the source had deleted: give the source a longer retention or a larger disk"),
  DELAYED_FAILING(
      Code.DELAYED_FAILING,
      "delayed message",
      "The store fails to release %3$s: the server's log has the cause. Delivery is retried"),
  OVERLOADED(
      Code.OVERLOADED, "The store is overloaded: in the last minute %3$s had to be rejected");

  /** The texts that summarize the brokers' own texts, which name single tasks or queues. */
  private static final List<CountedText> SUMMARIES = List.of(STREAM_PARKED, LOSS_OF_LINK);

  private final Code code;
  private final String noun;
  private final String format;

  CountedText(Code code, String format) {
    this(code, "message", format);
  }

  /**
   * @param format takes the subject, the topic, the count with its noun, the count alone, and "was"
   *     or "were"
   */
  CountedText(Code code, String noun, String format) {
    this.code = code;
    this.noun = noun;
    this.format = format;
  }

  /** Finds the text that a broker's finding has, or else the summary for its code. */
  static Optional<CountedText> find(
      Code code, String text, @Nullable String subject, @Nullable String topic, long count) {
    return Stream.concat(
            Stream.of(values()).filter(it -> it.format(subject, topic, count).equals(text)),
            SUMMARIES.stream())
        .filter(it -> it.code == code)
        .findFirst();
  }

  Code code() {
    return code;
  }

  String format(@Nullable String subject, @Nullable String topic, long count) {
    return format.formatted(
        subject, topic, countOf(count, noun), count, count == 1 ? "was" : "were");
  }
}
