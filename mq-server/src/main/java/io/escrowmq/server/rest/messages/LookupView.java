package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.lookup.MatchState;
import io.escrowmq.broker.lookup.SearchGap;
import io.escrowmq.server.rest.messages.MessageHistoryController.MessageHistory;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The messages and sagas with a key or id.
 *
 * @param matches the messages, except for the cancelled ones; newest first
 * @param cancellations the delayed messages that were cancelled or recalled, newest first
 * @param sagas the sagas with the key or id, and those of the matches, newest first
 * @param more true if the limit has cut off further matches
 * @param notSearched the places that can have further matches
 */
record LookupView(
    List<MatchView> matches,
    List<MatchView> cancellations,
    List<SagaMatchView> sagas,
    boolean more,
    List<GapView> notSearched) {

  /**
   * A message, without its body.
   *
   * @param topic empty if no longer known
   * @param uniqueId empty if unknown
   * @param at when the message was stored or held, or the outbox row was written
   * @param detail the reason for the state; for the command of a saga, the outcome of its step
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record MatchView(
      MatchState state,
      String broker,
      String topic,
      String uniqueId,
      List<String> keys,
      Instant at,
      @Nullable String detail,
      @Nullable StoredPart stored,
      @Nullable TransactionPart transaction,
      @Nullable DelayedPart delayed,
      @Nullable OutboxPart outbox) {}

  /** The position of a visible message, with its history and its state in each group. */
  record StoredPart(int queue, long offset, MessageHistory history) {}

  /**
   * The transaction of a message that is not visible.
   *
   * @param blockedBy the handle of the undecided transaction for which this transaction waits
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record TransactionPart(
      String handle,
      String producerGroup,
      @Nullable Instant decidedAt,
      @Nullable String blockedBy) {}

  /**
   * The schedule of a delayed message or of a waiting retry.
   *
   * @param id the id in {@code /delayed}
   * @param cancelledAt absent while the message waits
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record DelayedPart(String id, Instant dueAt, @Nullable Instant cancelledAt) {}

  /**
   * A rejected outbox row.
   *
   * @param source the name of the outbox
   */
  record OutboxPart(String source) {}

  /**
   * A place that was not searched completely.
   *
   * @param detail the part that was not searched, the reason and the remedy
   */
  record GapView(SearchGap.Place place, String detail, List<String> brokers) {}
}
