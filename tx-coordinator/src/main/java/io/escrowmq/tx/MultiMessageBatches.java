package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.JointServices.OpenRequest;
import io.escrowmq.spi.protocol.JointServices.Placed;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.moves.MovedTransactionRows;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.TxHandle;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Builds the batches of multi-message transactions. Pure. Such a transaction consists of an
 * <em>anchor</em> and its <em>members</em>. The anchor is a held message like that of any other
 * transaction, so it is checked back, parked, decided and remembered in the same way. The members
 * are held until the anchor is decided. The decision is the release or discard of the anchor, in
 * the same batch as the members. If a commit must wait in the {@link ReleaseOrder}, its members and
 * rows stay until a later batch releases them.
 */
final class MultiMessageBatches {

  private static final byte ATTRIBUTES_MAGIC = 0x4A;
  private static final byte ATTRIBUTES_VERSION = 1;
  private static final int ATTRIBUTES_BYTES = 2 + 2 * Long.BYTES + Integer.BYTES;

  private final HandleGenerator handleGenerator;

  MultiMessageBatches(HandleGenerator handleGenerator) {
    this.handleGenerator = handleGenerator;
  }

  HandleGenerator handleGenerator() {
    return handleGenerator;
  }

  /**
   * A batch that decides a transaction.
   *
   * @param holds the index of each member's precondition in the batch, by sequence number
   * @param changes the index of each member's release or reschedule in the batch, by sequence
   *     number
   * @param remaining the register after the batch; empty unless the messages must wait
   */
  record DecisionBatch(
      WriteBatch batch,
      SortedMap<Integer, Integer> holds,
      SortedMap<Integer, Integer> changes,
      MultiMessageRows.Register remaining) {

    /**
     * Returns the sequence numbers of the members that have a row in the transaction's table, but
     * no hold in the store.
     */
    List<Integer> missing(WriteReceipt receipt) {
      return holds.entrySet().stream()
          .filter(hold -> {
            Outcome.Result result = receipt.outcome(hold.getValue()).result();
            return result != Outcome.Result.APPLIED && result != Outcome.Result.NOT_APPLIED;
          })
          .map(Map.Entry::getKey)
          .toList();
    }
  }

  static boolean isAnchor(TransactionState.Open open) {
    return open.queue().equals(MultiMessageCoordinator.QUEUE);
  }

  /** Returns the anchor message, which is sent in check-backs and becomes visible on commit. */
  static Message anchor(OpenRequest opening, TxHandle transaction, long nowMs) {
    Map<String, String> properties = new LinkedHashMap<>();
    properties.put(MessageProperties.UNIQUE_KEY, opening.key());
    properties.put(MessageProperties.PRODUCER_GROUP, opening.producerGroup());
    properties.put(MessageProperties.TRANSACTION, "true");
    properties.put(MessageProperties.REAL_TOPIC, MultiMessageCoordinator.QUEUE.topic());
    properties.put(
        MessageProperties.REAL_QUEUE, Integer.toString(MultiMessageCoordinator.QUEUE.queue()));
    return new MessageBuilder()
        .queue(MultiMessageCoordinator.QUEUE)
        .systemFlag(MessageFormat.FLAG_TRANSACTION_COMMIT)
        .bornTimeMs(nowMs)
        .body(opening.key().getBytes(UTF_8))
        .preparedTransactionOffset(transaction.a())
        .propertiesText(MessageProperties.format(properties))
        .build();
  }

  /**
   * Returns the batch that holds more messages (row T4 in {@code docs/reference/transactions.md}).
   */
  WriteBatch add(List<MessageAddition> additions, long registerVersion, OrderingState ordering) {
    TxHandle transaction = additions.getFirst().message().transaction();
    List<Mutation> batch = preconditions(transaction, registerVersion);
    List<HoldId> ids =
        additions.stream()
            .map(it -> handleGenerator.member(transaction, it.sequence(), it.member().generation()))
            .toList();
    ids.forEach(id -> batch.add(Mutation.Require.unused(id)));
    batch.add(putRegister(transaction, ordering));
    for (MessageAddition addition : additions) {
      batch.add(
          new Mutation.Put(
              MultiMessageRows.TABLE,
              MultiMessageRows.memberKey(transaction, addition.sequence()),
              addition.member().encode()));
    }
    for (int i = 0; i < ids.size(); i++) {
      MessageAddition addition = additions.get(i);
      batch.add(
          new Mutation.Hold(
              ids.get(i),
              addition.message().queue(),
              addition.message().message(),
              HoldKind.MEMBER,
              Mutation.Hold.NEVER,
              attributes(transaction, addition.sequence())));
    }
    return new WriteBatch(batch, Optional.empty());
  }

  /** Whether a batch of {@link #add} has failed because the anchor or the register has changed. */
  static boolean isStale(WriteReceipt receipt, int count) {
    return !receipt.applied()
        && receipt.outcomes().subList(0, firstIdPrecondition(receipt, count)).stream()
            .anyMatch(it -> it.result() != Outcome.Result.NOT_APPLIED);
  }

  /**
   * Whether a batch of {@link #add} with {@code count} messages has found the hold id at the index
   * in use.
   */
  static boolean isIdUsed(WriteReceipt receipt, int index, int count) {
    return receipt.applied()
        ? receipt.outcome(receipt.outcomes().size() - count + index).result()
            != Outcome.Result.APPLIED
        : receipt.outcome(firstIdPrecondition(receipt, count) + index).result()
            != Outcome.Result.NOT_APPLIED;
  }

  /** Each message has a precondition, a row and a hold, and the register has one row. */
  private static int firstIdPrecondition(WriteReceipt receipt, int count) {
    return receipt.outcomes().size() - 3 * count - 1;
  }

  private static List<Mutation> preconditions(TxHandle transaction, long registerVersion) {
    List<Mutation> batch = new ArrayList<>();
    batch.add(new Mutation.RequireHeld(transaction.holdId()));
    if (registerVersion != MultiMessageRows.Register.UNREAD) {
      batch.add(
          new Mutation.Require(
              MultiMessageRows.TABLE, MultiMessageRows.registerKey(transaction), registerVersion));
    }
    return batch;
  }

  private static Mutation putRegister(TxHandle transaction, OrderingState ordering) {
    return new Mutation.Put(
        MultiMessageRows.TABLE, MultiMessageRows.registerKey(transaction), ordering.encode());
  }

  private static Mutation deleteRegister(TxHandle transaction) {
    return new Mutation.Delete(MultiMessageRows.TABLE, MultiMessageRows.registerKey(transaction));
  }

  static Mutation deleteMember(TxHandle transaction, int sequence) {
    return new Mutation.Delete(
        MultiMessageRows.TABLE, MultiMessageRows.memberKey(transaction, sequence));
  }

  /** Returns the sequence numbers that a commit names but that were never added. */
  static List<Integer> absent(DecisionRequest request, MultiMessageRows.Register register) {
    if (!isCommit(request) || request.named().isEmpty()) {
      return List.of();
    }
    SortedSet<Integer> absent = new TreeSet<>(request.named().get());
    absent.removeAll(register.members().keySet());
    return List.copyOf(absent);
  }

  /**
   * Returns the batch that decides all messages at once (rows T5 and T7 in {@code
   * docs/reference/transactions.md}).
   *
   * @param mustWait whether committed messages stay held for an earlier ordered transaction
   */
  DecisionBatch decide(
      DecisionRequest request,
      TransactionState.Open anchor,
      MultiMessageRows.Register register,
      AuditedKeys auditedKeys,
      boolean mustWait,
      long nowMs) {
    TxHandle transaction = request.handle();
    List<Mutation> batch = preconditions(transaction, register.version());
    SortedMap<Integer, Integer> holds = new TreeMap<>();
    SortedMap<Integer, Integer> changes = new TreeMap<>();
    SortedMap<Integer, MultiMessageRows.Member> waiting = new TreeMap<>();
    register
        .members()
        .forEach((sequence, member) -> {
          HoldId id = handleGenerator.member(transaction, sequence, member.generation());
          if (!isCommitted(request, sequence)) {
            Collections.addAll(
                batch, new Mutation.Discard(id), deleteMember(transaction, sequence));
            return;
          }
          holds.put(sequence, batch.size());
          batch.add(new Mutation.RequireHeld(id));
          if (mustWait) {
            waiting.put(sequence, member);
          } else {
            changes.put(sequence, batch.size());
            batch.add(release(id, transaction, sequence, member.deliverAtMs(), nowMs));
            batch.add(deleteMember(transaction, sequence));
          }
        });
    OrderingState ordering =
        waiting.isEmpty() ? OrderingState.NONE : register.ordering().committed(nowMs);
    batch.add(waiting.isEmpty() ? deleteRegister(transaction) : putRegister(transaction, ordering));
    batch.add(
        isCommit(request)
            ? new Mutation.Release(transaction.holdId())
            : new Mutation.Discard(transaction.holdId()));
    if (!isCommit(request)) {
      batch.add(MovedTransactionRows.delete(transaction.holdId()));
    }
    batch.add(audit(request, anchor, register, auditedKeys, nowMs));
    batch.addAll(request.alongside());
    return new DecisionBatch(
        new WriteBatch(batch, Optional.empty(), !request.awaited()),
        holds,
        changes,
        new MultiMessageRows.Register(MultiMessageRows.Register.UNREAD, ordering, waiting));
  }

  /** Returns the batch that releases the messages of committed transactions, in the given order. */
  WriteBatch release(List<ReleaseOrder.Entry> transactions, long nowMs) {
    WriteBatch.Builder batch = WriteBatch.builder().patient(true);
    for (ReleaseOrder.Entry entry : transactions) {
      for (ReleaseOrder.WaitingMessage message : entry.messages()) {
        HoldId id = idOf(entry, message);
        batch.add(release(id, entry.handle(), message.sequence(), message.deliverAtMs(), nowMs));
        batch.add(deleteMember(entry.handle(), message.sequence()));
      }
      batch.add(deleteRegister(entry.handle()));
    }
    return batch.build();
  }

  HoldId idOf(ReleaseOrder.Entry entry, ReleaseOrder.WaitingMessage message) {
    return handleGenerator.member(entry.handle(), message.sequence(), message.generation());
  }

  private static Mutation release(
      HoldId id, TxHandle transaction, int sequence, long deliverAtMs, long nowMs) {
    return deliverAtMs > nowMs
        ? new Mutation.Reschedule(
            id, HoldKind.DELAY, deliverAtMs, attributes(transaction, sequence))
        : new Mutation.Release(id);
  }

  static List<Placed> placed(
      DecisionBatch attempt, MultiMessageRows.Register register, WriteReceipt receipt) {
    List<Placed> placed = new ArrayList<>();
    attempt
        .changes()
        .forEach((sequence, index) -> {
          MultiMessageRows.Member member = register.members().get(sequence);
          boolean delayed = attempt.batch().mutations().get(index) instanceof Mutation.Reschedule;
          placed.add(
              new Placed(
                  sequence,
                  receipt.outcome(index).queueOffset(),
                  delayed && member != null ? member.deliverAtMs() : 0));
        });
    attempt.remaining().members().keySet().forEach(it -> placed.add(new Placed(it, -1, 0)));
    return placed;
  }

  private static boolean isCommit(DecisionRequest request) {
    return request.decision().orElseThrow() == Decision.COMMIT;
  }

  static boolean commitsAll(DecisionRequest request, MultiMessageRows.Register register) {
    return register.members().keySet().stream().allMatch(it -> isCommitted(request, it));
  }

  static boolean isCommitted(DecisionRequest request, int sequence) {
    return isCommit(request) && request.named().map(named -> named.contains(sequence)).orElse(true);
  }

  private static Mutation.Append audit(
      DecisionRequest request,
      TransactionState.Open anchor,
      MultiMessageRows.Register register,
      AuditedKeys auditedKeys,
      long nowMs) {
    List<Map<String, Object>> holds = new ArrayList<>();
    register
        .members()
        .forEach((sequence, member) -> {
          Map<String, Object> hold = new LinkedHashMap<>();
          hold.put("sequence", sequence);
          if (member.generation() > 0) {
            hold.put("generation", member.generation());
          }
          hold.put("queue", member.queue().toString());
          hold.put("deliverAt", member.deliverAtMs());
          hold.put(
              "decision", isCommitted(request, sequence) ? Decision.COMMIT : Decision.ROLLBACK);
          hold.putAll(auditedKeys.fields().getOrDefault(sequence, Map.of()));
          holds.add(hold);
        });
    HoldAttributes attributes = anchor.attributes();
    Map<String, Object> fields = new HashMap<>();
    fields.put("decision", request.decision().orElseThrow().name());
    fields.put("heldAt", attributes.heldAtMs());
    fields.put("attempts", attributes.attempts());
    fields.put("deliverAt", 0);
    fields.put("holds", holds);
    if (!auditedKeys.complete()) {
      fields.put(AuditTrail.KEYS_OMITTED, true);
    }
    return AuditTrail.append(
        AuditTrail.Event.DECIDED,
        TransactionStateMachine.subject(request.handle(), anchor),
        request.decider(),
        nowMs,
        fields);
  }

  /**
   * Returns the transaction to which a message belongs, or empty if the attributes are not those of
   * a member of a multi-message transaction.
   */
  static Optional<TxHandle> transactionOf(Bytes attributes) {
    ByteBuffer in = ByteBuffer.wrap(attributes.toArray());
    return in.remaining() >= ATTRIBUTES_BYTES
            && in.get() == ATTRIBUTES_MAGIC
            && in.get() == ATTRIBUTES_VERSION
        ? Optional.of(new TxHandle(in.getLong(), in.getLong()))
        : Optional.empty();
  }

  static Bytes attributes(TxHandle transaction, int sequence) {
    return Bytes.wrap(
        ByteBuffer.allocate(ATTRIBUTES_BYTES)
            .put(ATTRIBUTES_MAGIC)
            .put(ATTRIBUTES_VERSION)
            .putLong(transaction.a())
            .putLong(transaction.b())
            .putInt(sequence)
            .array());
  }
}
