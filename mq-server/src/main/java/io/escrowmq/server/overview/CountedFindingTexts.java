package io.escrowmq.server.overview;

import static io.escrowmq.server.overview.BrokerInspection.countOf;

import io.escrowmq.spi.protocol.GrouplessProducer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes the text of a finding from its data, so that the text of a sum over brokers has the sum.
 */
final class CountedFindingTexts {
  private CountedFindingTexts() {}

  /** Returns empty for a code whose text has no count that is added up. */
  static Optional<String> of(
      Finding.Code code, @Nullable String subject, @Nullable String topic, long count) {
    return ofTransactionsAndSagas(code, subject, count)
        .or(() -> ofGroups(code, subject, count))
        .or(() -> ofStreams(code, "Stream application " + subject, count))
        .or(() -> ofMessages(code, subject, topic, count));
  }

  private static Optional<String> ofTransactionsAndSagas(
      Finding.Code code, @Nullable String subject, long count) {
    return Optional.ofNullable(
        switch (code) {
          case DECISIONS_PROPOSED ->
              "A second operator must confirm " + countOf(count, "decision") + " made manually";
          case TRANSACTIONS_PARKED ->
              "%s has %s: check-backs have stopped, an operator must decide"
                  .formatted(subject, countOf(count, "parked transaction"));
          case TRANSACTIONS_WITHOUT_PRODUCER ->
              "No producer of %s is connected to answer check-backs for %s"
                  .formatted(subject, countOf(count, "open transaction"));
          case TRANSACTIONS_ORPHANED ->
              "%s has %s from senders without a producer group, which other producers may not roll back. %s"
                  .formatted(
                      subject,
                      countOf(count, "undecided transaction"),
                      GrouplessProducer.ROLLBACK_REMEDY);
          case TRANSACTION_CONFLICTS ->
              "At least %s contradicted a transaction's decision in the last 24 hours, so a message may be lost or wrongly delivered: compare with the producer's database"
                  .formatted(countOf(count, "request"));
          case SAGAS_PARKED ->
              countOf(count, "saga") + " parked: an operator must retry or answer the step";
          case SAGAS_FAILING -> countOf(count, "saga") + " with a step that keeps failing";
          default -> null;
        });
  }

  private static Optional<String> ofGroups(
      Finding.Code code, @Nullable String subject, long count) {
    String messages = countOf(count, "message");
    return Optional.ofNullable(
        switch (code) {
          case GROUP_FAILING -> subject + " failed to process " + messages + " and is retrying";
          case GROUP_BLOCKED ->
              subject + " consumes in order and is blocked by a message; its lag is " + count;
          case GROUP_PAUSED -> subject + " is paused; its lag is " + count;
          case GROUP_AWAITS_RESIZE ->
              subject
                  + " consumes in order, and must first finish all queues from before a resize; its lag is "
                  + count;
          case GROUP_SLOW -> subject + " is not keeping up: it is " + messages + " behind";
          case GROUP_ABANDONED ->
              "%s has %s to consume and has had no consumer for days: delete the group if it is no longer needed"
                  .formatted(subject, messages);
          case GROUP_KEEPS_BACKLOG ->
              "%s keeps an old backlog of %s, which the store cannot delete: start or repair its consumers, or delete the group or its offsets in an obsolete topic"
                  .formatted(subject, messages);
          case GROUP_KEEPS_DEAD_LETTERS ->
              "%s has kept %s for over a day, which delays inbox cleaning: resend or purge its dead letters"
                  .formatted(subject, countOf(count, "open dead letter"));
          case GROUP_WITHOUT_MEMBER -> subject + " has " + messages + " to consume and no consumer";
          case DEAD_LETTERS -> subject + " dead-lettered " + messages + " in the last 24 hours";
          default -> null;
        });
  }

  private static Optional<String> ofStreams(Finding.Code code, String name, long count) {
    String lag = name + " has " + countOf(count, "event") + " to process";
    return Optional.ofNullable(
        switch (code) {
          case STREAM_PARKED ->
              "%s has %s: fix the cause and resume, or skip the event"
                  .formatted(name, countOf(count, "parked task"));
          case STREAM_WITHOUT_INSTANCE ->
              lag
                  + " and no instance: start one, or reset the application if it is no longer needed";
          case STREAM_NEAR_RETENTION ->
              lag
                  + ", and some have reached half their retention time: let it catch up, or increase the retention";
          case STREAM_BEHIND -> lag + ", and is not keeping up";
          default -> null;
        });
  }

  private static Optional<String> ofMessages(
      Finding.Code code, @Nullable String subject, @Nullable String topic, long count) {
    String messages = countOf(count, "message");
    return Optional.ofNullable(
        switch (code) {
          case UNREAD_DELETED ->
              topic == null
                  ? "%s of %s %s deleted by retention before any consumer group had read them"
                      .formatted(messages, subject, count == 1 ? "was" : "were")
                  : "%s lost %s of %s: deleted by retention before the group had read them"
                      .formatted(subject, messages, topic);
          case UNREAD_EXPIRING ->
              "%s has not read %s of %s that retention will delete soon: start its consumers, or increase the retention"
                  .formatted(subject, messages, topic);
          case LINK_GAP ->
              "The link with site %s has missed %s in total, which the source had deleted: give the source a longer retention or a larger disk"
                  .formatted(subject, messages);
          case DELAYED_FAILING ->
              "The store fails to release %s: the server's log has the cause. Delivery is retried"
                  .formatted(countOf(count, "delayed message"));
          case OVERLOADED ->
              "The store is overloaded: in the last minute " + messages + " had to be rejected";
          default -> null;
        });
  }
}
