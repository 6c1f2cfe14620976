package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.TransactionContents.Part;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.tx.audit.AuditedMessage;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.TxHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the messages of undecided transactions. Blocks. Thread-safe. */
public final class HeldMessageReader {

  private static final int MAX_BYTES = 1 << 20;

  private final Storage storage;
  private final HandleGenerator handleGenerator;
  private final MultiMessageRows members;

  HeldMessageReader(Storage storage, HandleGenerator handleGenerator) {
    this.storage = storage;
    this.handleGenerator = handleGenerator;
    this.members = new MultiMessageRows(storage);
  }

  /** See {@link io.escrowmq.spi.protocol.transactions.TransactionContents#of}. */
  public List<Part> of(TxHandle handle, int from, int contents) {
    Optional<HeldMessage> held =
        storage
            .escrow()
            .get(handle.holdId())
            .filter(
                it -> TransactionStateReader.ofHeld(it.entry()) instanceof TransactionState.Open);
    if (held.isEmpty()) {
      return List.of();
    }
    if (!held.get().entry().queue().equals(MultiMessageCoordinator.QUEUE)) {
      return from > 0 ? List.of() : List.of(singlePart(held.get()));
    }
    List<Part> parts = new ArrayList<>();
    int bytes = 0;
    for (Map.Entry<Integer, MultiMessageRows.Member> member :
        members.read(handle).members().tailMap(from).entrySet()) {
      Optional<Message> message =
          parts.size() < contents && bytes < MAX_BYTES
              ? read(
                  handleGenerator.member(handle, member.getKey(), member.getValue().generation()))
              : Optional.empty();
      bytes += message.map(Message::size).orElse(0);
      parts.add(
          new Part(
              member.getKey(),
              member.getValue().queue(),
              member.getValue().deliverAtMs(),
              message,
              false));
    }
    return parts;
  }

  /**
   * Returns the hold id of the transaction's first message whose KEYS contain the given key. For
   * multi-message transactions.
   */
  Optional<HoldId> firstWith(TxHandle transaction, String key) {
    return handleGenerator
        .members(transaction, members.read(transaction))
        .filter(id -> read(id).filter(message -> message.keys().contains(key)).isPresent())
        .findFirst();
  }

  /**
   * Returns the holds of a transaction's messages; none once the transaction's own hold has ended.
   */
  public List<HoldId> holdsOf(TxHandle handle) {
    if (storage.escrow().status(handle.holdId()).state() != HoldStatus.State.HELD) {
      return List.of();
    }
    List<HoldId> added = handleGenerator.members(handle, members.read(handle)).toList();
    return added.isEmpty() ? List.of(handle.holdId()) : added;
  }

  /** Returns the hold that a message of a decided multi-message transaction has or had. */
  public HoldId holdOf(TxHandle transaction, AuditedMessage member) {
    return handleGenerator.member(transaction, member.sequence(), member.generation());
  }

  /** An operator finds a manual commit by the keys of its messages, as before the decision. */
  AuditedKeys auditedKeys(DecisionRequest request, MultiMessageRows.Register register) {
    AuditedKeys keys =
        AuditedKeys.read(
            register.members().keySet().stream()
                .filter(it -> request.isManual() || !MultiMessageBatches.isCommitted(request, it))
                .toList(),
            sequence ->
                Optional.ofNullable(register.members().get(sequence))
                    .flatMap(it ->
                        read(handleGenerator.member(request.handle(), sequence, it.generation()))));
    // A committed message is found in its topic, so an omitted key is no gap in a search.
    return MultiMessageBatches.commitsAll(request, register)
        ? new AuditedKeys(keys.fields(), true)
        : keys;
  }

  private static Part singlePart(HeldMessage held) {
    long deliverAtMs =
        HoldAttributes.decode(held.entry().attributes())
            .map(HoldAttributes::deliverAtMs)
            .orElse(0L);
    return new Part(0, held.entry().queue(), deliverAtMs, Optional.of(held.message()), false);
  }

  private Optional<Message> read(HoldId id) {
    return storage.escrow().get(id).map(HeldMessage::message);
  }
}
