package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.tx.audit.AuditEventParser;
import io.escrowmq.tx.requests.ParkReason;
import io.escrowmq.tx.requests.TxHandle;
import java.util.Optional;

/**
 * Creates the entries of the {@link TransactionQueryService} from holds and audit records. Blocks.
 * Thread-safe.
 */
final class TransactionEntryFactory {

  private final Storage storage;

  TransactionEntryFactory(Storage storage) {
    this.storage = storage;
  }

  /**
   * Returns the offset of the message that a decision made visible; -1 if it is unknown or the
   * message is not visible.
   */
  long queueOffset(TxHandle txHandle) {
    HoldStatus status = storage.escrow().status(txHandle.holdId());
    return status.state() == HoldStatus.State.RELEASED ? status.queueOffset() : -1;
  }

  /**
   * Returns the entry of an undecided transaction; empty for a committed delayed message or a hold
   * that belongs to no transaction.
   */
  static Optional<TransactionEntry> open(HoldEntry hold) {
    Optional<HoldAttributes> attributes = HoldAttributes.decode(hold.attributes());
    Optional<TxHandle> txHandle = TxHandle.of(hold.id());
    if (attributes.isEmpty() || txHandle.isEmpty() || attributes.get().decided().isPresent()) {
      return Optional.empty();
    }
    HoldAttributes it = attributes.get();
    return Optional.of(
        new TransactionEntry(
            txHandle.get().toString(),
            it.parked().isPresent() ? State.PARKED : State.HELD,
            it.producerGroup(),
            it.uniqueKey(),
            hold.queue().toString(),
            it.heldAtMs(),
            it.attempts(),
            it.deliverAtMs(),
            Optional.of(
                new TransactionEntry.Open(
                    it.sender(),
                    hold.wakeAtMs() == Mutation.Hold.NEVER ? -1 : hold.wakeAtMs(),
                    it.lastAsked(),
                    it.lastAskedAtMs(),
                    it.parked().map(ParkReason::name).orElse(""))),
            Optional.empty()));
  }

  TransactionEntry decided(AuditEvent record) {
    Decision decision = record.decision().orElseThrow();
    return new TransactionEntry(
        record.handle(),
        state(decision),
        record.producerGroup(),
        record.key(),
        record.queue(),
        AuditEventParser.number(record, "heldAt"),
        (int) AuditEventParser.number(record, "attempts"),
        AuditEventParser.number(record, "deliverAt"),
        Optional.empty(),
        Optional.of(
            new TransactionEntry.Decided(
                decision,
                record.by(),
                record.identity(),
                record.reason(),
                record.atMs(),
                decision == Decision.COMMIT ? queueOffset(TxHandle.parse(record.handle())) : -1)));
  }

  /**
   * Returns the entry of a decided transaction whose audit record has been deleted. The entry has
   * only the decision, its time and the queue offset.
   */
  Optional<TransactionEntry> withoutAuditRecord(TxHandle txHandle) {
    HoldStatus status = storage.escrow().status(txHandle.holdId());
    return switch (status.state()) {
      case HELD, UNKNOWN -> Optional.empty();
      case RELEASED -> Optional.of(withDecisionOnly(txHandle, Decision.COMMIT, status));
      case DISCARDED ->
          new TransactionStateReader(storage).hasMoved(txHandle)
              ? Optional.empty()
              : Optional.of(
                  withDecisionOnly(
                      txHandle,
                      new TransactionStateReader(storage).decisionOfDiscarded(txHandle),
                      status));
    };
  }

  private static TransactionEntry withDecisionOnly(
      TxHandle txHandle, Decision decision, HoldStatus status) {
    return new TransactionEntry(
        txHandle.toString(),
        state(decision),
        "",
        "",
        "",
        -1,
        -1,
        -1,
        Optional.empty(),
        Optional.of(
            new TransactionEntry.Decided(
                decision, "", "", "", status.decidedAtMs(), status.queueOffset())));
  }

  static State state(Decision decision) {
    return switch (decision) {
      case COMMIT -> State.COMMITTED;
      case ROLLBACK -> State.ROLLED_BACK;
    };
  }
}
