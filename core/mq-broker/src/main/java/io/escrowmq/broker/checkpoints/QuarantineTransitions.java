package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.checkpoints.QuarantineRules.Hold;
import io.escrowmq.broker.checkpoints.QuarantineRules.Outcome;
import io.escrowmq.broker.checkpoints.QuarantineRules.SentAgain;
import io.escrowmq.broker.checkpoints.QuarantineRules.Verdict;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.recovery.QuarantineRow;
import io.escrowmq.broker.recovery.QuarantineRow.State;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.QuarantinedMessage.Reason;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Applies verdicts to the records of one queue, and keeps each ordering key behind its first
 * blocking message. Not thread-safe; may block.
 */
final class QuarantineTransitions {

  private final TimeSource time;
  private final RecoveryLog recovery;
  private final Map<Long, Blocker> blockers = new HashMap<>();

  private record Blocker(long offset, RecoveryId report) {}

  QuarantineTransitions(TimeSource time, RecoveryLog recovery) {
    this.time = time;
    this.recovery = recovery;
  }

  /** Returns the record of a message that is not quarantined so far. */
  QuarantineRow rowOf(String group, Message message, Optional<RecoveryId> replay) {
    String topic = OriginalReference.topicOf(message).orElse(message.topic());
    return new QuarantineRow(
        State.RELEASED,
        new QuarantinedMessage(
            group,
            message.uniqueKey().orElse(""),
            topic,
            message.property(MessageProperties.KEYS).orElse(""),
            message.queueId(),
            message.queueOffset(),
            message.storeTimeMs(),
            BatchStamp.textOf(message),
            Reason.KEY_ORDER),
        message
            .property(PropertyNames.ORDERING_KEY)
            .map(key -> ByteBuffer.wrap(HashFunctions.sha256(topic + " " + key)).getLong() | 1)
            .orElse(QuarantineRow.UNORDERED),
        replay.stream().toList(),
        time.nowMs());
  }

  /** Returns the record after a verdict; the same record if nothing changes. */
  QuarantineRow apply(Verdict verdict, QuarantineRow row) {
    return switch (verdict) {
      case Hold(Reason reason, RecoveryId report) -> held(row, reason, report);
      case Outcome.DELIVER, Outcome.DELIVER_UNCHECKED -> inKeyOrder(row);
      case Outcome.UNDECIDED -> row;
      case Outcome.DISCARD -> changed(row, State.DISCARDED, row.message().reason(), row.reports());
      case SentAgain(RecoveryId report) ->
          changed(
              row,
              State.SENT_AGAIN,
              Reason.NO_TRANSACTION,
              row.reports().isEmpty() ? List.of(report) : row.reports());
    };
  }

  private QuarantineRow inKeyOrder(QuarantineRow row) {
    Blocker blocker = blockers.get(row.orderingHash());
    return blocker != null && blocker.offset() < row.offset()
        ? held(row, Reason.KEY_ORDER, blocker.report())
        : changed(row, State.RELEASED, row.message().reason(), row.reports());
  }

  /** A message appears in the event of its cause, and in that of the replay that has met it. */
  private QuarantineRow held(QuarantineRow row, Reason reason, RecoveryId cause) {
    Stream<RecoveryId> replay =
        row.reports().stream()
            .filter(id ->
                recovery
                    .report(id)
                    .filter(it -> it.kind() == RecoveryKind.RECEIVER_REWOUND)
                    .isPresent())
            .limit(1);
    RecoveryId first = recovery.existing(cause, row.message().group());
    return changed(
        row, State.HELD, reason, Stream.concat(Stream.of(first), replay).distinct().toList());
  }

  private QuarantineRow changed(
      QuarantineRow row, State state, Reason reason, List<RecoveryId> reports) {
    return state == row.state() && reason == row.message().reason() && reports.equals(row.reports())
        ? row
        : new QuarantineRow(
            state, row.message().withReason(reason), row.orderingHash(), reports, time.nowMs());
  }

  /** Takes a stored record, which may block its key. */
  void onRecorded(QuarantineRow row) {
    if (row.blocksKey()) {
      blockers.merge(
          row.orderingHash(),
          new Blocker(row.offset(), row.reports().getFirst()),
          (a, b) -> a.offset() < b.offset() ? a : b);
    }
  }

  /** Forgets the blocked keys, before all records are decided again. */
  void clear() {
    blockers.clear();
  }
}
