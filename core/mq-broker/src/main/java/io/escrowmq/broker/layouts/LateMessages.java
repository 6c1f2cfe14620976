package io.escrowmq.broker.layouts;

import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The held messages that will appear in their key's former queue after a resize: those of open
 * transactions, and of ordered commits that wait for another transaction. Immutable.
 */
record LateMessages(List<LateMessage> all) {

  static final LateMessages NONE = new LateMessages(List.of());

  /**
   * A held message with an ordering key.
   *
   * @param transaction the first half of the transaction's handle
   */
  record LateMessage(HoldId id, int queue, String key, long transaction) {}

  /** Reads the matching messages of transactions among the holds. Blocks. */
  static LateMessages read(Escrow escrow, Stream<HoldEntry> holds, Predicate<LateMessage> isLate) {
    return new LateMessages(
        holds
            .flatMap(hold -> escrow.get(hold.id()).flatMap(LateMessages::keyed).stream())
            .filter(isLate)
            .toList());
  }

  private static Optional<LateMessage> keyed(HeldMessage held) {
    Message message = held.message();
    return MessageProperties.find(message.propertiesText(), PropertyNames.ORDERING_KEY)
        .map(key ->
            new LateMessage(
                held.entry().id(),
                held.entry().queue().queue(),
                key,
                message.preparedTransactionOffset()));
  }

  /** Drops the decided messages of each queue, up to its first undecided one. Blocks. */
  LateMessages undecided(Escrow escrow) {
    Set<Integer> open = new HashSet<>();
    List<LateMessage> left = new ArrayList<>();
    for (LateMessage message : all) {
      if (open.contains(message.queue())
          || escrow
              .get(message.id())
              .filter(it -> it.entry().kind() != HoldKind.DELAY)
              .isPresent()) {
        open.add(message.queue());
        left.add(message);
      }
    }
    return new LateMessages(left);
  }

  boolean hasQueue(int queue) {
    return all.stream().anyMatch(it -> it.queue() == queue);
  }

  /** Returns the queue in which the transaction has a late message with the key. */
  Optional<Integer> queueOf(long transaction, String key) {
    return all.stream()
        .filter(it -> it.transaction() == transaction && it.key().equals(key))
        .map(LateMessage::queue)
        .findFirst();
  }
}
