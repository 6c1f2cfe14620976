package io.escrowmq.tx;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.JointServices.Placed;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.tx.audit.AuditReader;
import io.escrowmq.tx.requests.TxHandle;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Determines the messages with which a multi-message transaction was committed. The decision's
 * audit record provides them in one lookup. If that record is already deleted, every sequence
 * number is looked up. Blocks. Thread-safe.
 */
final class MultiMessageCommitReader {

  /**
   * The number of a transaction's latest audit records that are searched for its decision. The
   * decision is among these records unless at least this many conflicting requests followed it.
   */
  private static final int MAX_RECORDS = 64;

  private final Storage storage;
  private final HandleGenerator handleGenerator;
  private final AuditReader audit;

  MultiMessageCommitReader(Storage storage, HandleGenerator handleGenerator) {
    this.storage = storage;
    this.handleGenerator = handleGenerator;
    this.audit = new AuditReader(storage);
  }

  /**
   * Returns the messages of a committed transaction with their queue offsets or delivery times, in
   * sequence order.
   */
  List<Placed> of(TxHandle transaction) {
    return recorded(transaction)
        .map(members -> members.map(member -> placed(transaction, member)))
        .orElseGet(() ->
            IntStream.range(0, JointServices.MAX_MESSAGES)
                .mapToObj(number -> found(transaction, newest(transaction, number)))
                .flatMap(Optional::stream))
        .toList();
  }

  private record MemberKey(int sequence, int generation) {}

  private MemberKey newest(TxHandle transaction, int sequence) {
    int generation = 0;
    while (isKnown(transaction, sequence, generation + 1)) {
      generation++;
    }
    return new MemberKey(sequence, generation);
  }

  private boolean isKnown(TxHandle transaction, int sequence, int generation) {
    return storage
            .escrow()
            .status(handleGenerator.member(transaction, sequence, generation))
            .state()
        != HoldStatus.State.UNKNOWN;
  }

  private Optional<Stream<MemberKey>> recorded(TxHandle transaction) {
    String id = transaction.toString();
    return audit.byKey(id, MAX_RECORDS, Optional.empty()).records().stream()
        .filter(record -> record.handle().equals(id) && record.decision().isPresent())
        .findFirst()
        .map(record ->
            record.more().get("holds") instanceof List<?> holds
                ? holds.stream()
                    .flatMap(MultiMessageCommitReader::committed)
                    .sorted(Comparator.comparingInt(MemberKey::sequence))
                : Stream.of());
  }

  private static Stream<MemberKey> committed(Object hold) {
    return hold instanceof Map<?, ?> fields
            && Decision.COMMIT.name().equals(fields.get("decision"))
            && fields.get("sequence") instanceof Number sequence
        ? Stream.of(
            new MemberKey(
                sequence.intValue(),
                fields.get("generation") instanceof Number generation ? generation.intValue() : 0))
        : Stream.of();
  }

  private Placed placed(TxHandle transaction, MemberKey member) {
    // A committed message that is neither released nor held was recalled while it waited for its
    // delivery time.
    return found(transaction, member).orElse(new Placed(member.sequence(), -1, 0));
  }

  private Optional<Placed> found(TxHandle transaction, MemberKey member) {
    int sequence = member.sequence();
    HoldId id = handleGenerator.member(transaction, sequence, member.generation());
    HoldStatus status = storage.escrow().status(id);
    return switch (status.state()) {
      case RELEASED -> Optional.of(new Placed(sequence, status.queueOffset(), 0));
      case HELD ->
          storage
              .escrow()
              .get(id)
              .map(held ->
                  new Placed(
                      sequence,
                      -1,
                      held.entry().kind() == HoldKind.DELAY ? held.entry().wakeAtMs() : 0));
      case DISCARDED, UNKNOWN -> Optional.empty();
    };
  }
}
