package io.escrowmq.tx;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.requests.TxHandle;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Deletes the rows of messages that were never held, because a delayed message of a forgotten
 * transaction had their hold id. A decision would release or discard that other message, and a
 * repeated addition would be acknowledged without a hold. Only a server or an engine without {@link
 * Mutation.Require#unused} can leave such a row, and it never acknowledged the message. Blocks.
 */
final class MemberRowRepair {

  private static final int PAGE_SIZE = 1_000;

  private final Storage storage;
  private final HandleGenerator handleGenerator;
  private final MultiMessageRows rows;

  MemberRowRepair(Storage storage, HandleGenerator handleGenerator) {
    this.storage = storage;
    this.handleGenerator = handleGenerator;
    this.rows = new MultiMessageRows(storage);
  }

  /** Reads no message unless there are more rows than holds. Call before the first request. */
  void run(long memberRows) {
    if (memberRows == 0 || countHolds() >= memberRows) {
      return;
    }
    Optional<Bytes> after = Optional.empty();
    do {
      MultiMessageRows.Page page = rows.scan(after);
      page.transactions().keySet().forEach(this::repair);
      after = page.next();
    } while (after.isPresent());
  }

  private long countHolds() {
    return Stream.iterate(
            storage.escrow().scan(HoldKind.MEMBER, Optional.empty(), PAGE_SIZE),
            page -> !page.isEmpty(),
            page ->
                storage.escrow().scan(HoldKind.MEMBER, Optional.of(page.getLast().id()), PAGE_SIZE))
        .mapToLong(List::size)
        .sum();
  }

  private void repair(TxHandle transaction) {
    rows.read(transaction)
        .members()
        .forEach((sequence, member) -> {
          if (!isMember(handleGenerator.member(transaction, sequence, member.generation()))) {
            var _ =
                GuardedStages.await(
                    storage.write(
                        WriteBatch.of(MultiMessageBatches.deleteMember(transaction, sequence))));
          }
        });
  }

  private boolean isMember(HoldId id) {
    return storage
        .escrow()
        .get(id)
        .filter(held -> held.entry().kind() == HoldKind.MEMBER)
        .isPresent();
  }
}
