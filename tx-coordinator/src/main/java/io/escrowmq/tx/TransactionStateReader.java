package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.tx.moves.MovedTransactionRows;
import io.escrowmq.tx.requests.TxHandle;
import java.util.Optional;

/** Reads the state of a transaction from the store. Blocks. Thread-safe. */
final class TransactionStateReader {

  /**
   * The maximum number of attempts to read the state. Two are enough in practice, because a decided
   * hold is never held again.
   */
  private static final int MAX_READS = 3;

  private final Storage storage;

  TransactionStateReader(Storage storage) {
    this.storage = storage;
  }

  TransactionState read(TxHandle txHandle) {
    for (int attempt = 0; attempt < MAX_READS; attempt++) {
      Optional<HeldMessage> held = storage.escrow().get(txHandle.holdId());
      if (held.isPresent()) {
        TransactionState state = ofHeld(held.get().entry());
        return state instanceof TransactionState.Open open
            ? new TransactionState.Open(
                open.queue(), open.attributes(), held.get().message().keys())
            : state;
      }
      HoldStatus status = storage.escrow().status(txHandle.holdId());
      switch (status.state()) {
        case RELEASED -> {
          return new TransactionState.Decided(Decision.COMMIT);
        }
        case DISCARDED -> {
          return hasMoved(txHandle)
              ? new TransactionState.NotFound()
              : new TransactionState.Decided(decisionOfDiscarded(txHandle));
        }
        case UNKNOWN -> {
          return new TransactionState.NotFound();
        }
        case HELD -> {
          // The hold was created between the two reads: read again.
        }
      }
    }
    throw new IllegalStateException(
        "the store reports " + txHandle + " as held but does not return it: verify the store");
  }

  /** Whether a discarded hold is the anchor of a transaction that another shard has taken over. */
  boolean hasMoved(TxHandle txHandle) {
    return new MovedTransactionRows(storage).find(txHandle.holdId()).isPresent();
  }

  static TransactionState ofHeld(HoldEntry entry) {
    Optional<HoldAttributes> attributes = HoldAttributes.decode(entry.attributes());
    if (attributes.isEmpty()) {
      return new TransactionState.NotFound();
    }
    return attributes.get().decided().isPresent()
        ? new TransactionState.Decided(Decision.COMMIT)
        : new TransactionState.Open(entry.queue(), attributes.get());
  }

  /**
   * Returns the decision of a transaction whose hold was discarded. That is a rollback, unless the
   * message was committed with a delivery time and then recalled.
   */
  Decision decisionOfDiscarded(TxHandle txHandle) {
    boolean committed =
        storage
            .tables()
            .get(
                TransactionStateMachine.DECIDED_TABLE,
                TransactionStateMachine.rowKey(txHandle.holdId()))
            .isPresent();
    return committed ? Decision.COMMIT : Decision.ROLLBACK;
  }
}
