package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.JointServices.Added;
import io.escrowmq.spi.protocol.JointServices.OpenRequest;
import io.escrowmq.spi.protocol.JointServices.Opened;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.HeapScaling;
import io.escrowmq.tx.DecisionLoop.Step;
import io.escrowmq.tx.MultiMessageRows.Register;
import io.escrowmq.tx.requests.BodyFingerprint;
import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.MultiMessageEntry;
import io.escrowmq.tx.requests.TxHandle;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Opens multi-message transactions, and holds their messages. A transaction that is opened by its
 * first message is cached until its decision, and needs no reads. Thread-safe and non-blocking; the
 * additions and decisions of one transaction must not overlap.
 */
final class MultiMessageAppender {

  private static final int CACHE_GENERATION_SIZE = (int) HeapScaling.scale(2_000);
  private static final int MAX_CACHED_MESSAGES = 32;

  private final Storage storage;
  private final HandleGenerator handleGenerator;
  private final TransactionStateMachine stateMachine;
  private final TransactionEffects effects;
  private final DecisionLoop loop;
  private final OrderedReleaser releaser;
  private final MultiMessageBatches batches;
  private final TransactionStateReader reader;
  private final MultiMessageRows rows;
  private final RecentHandleCache<CachedTransaction> cache =
      new RecentHandleCache<>(CACHE_GENERATION_SIZE);

  /**
   * An undecided transaction with all its messages. The entry is removed before each write and
   * restored only after a successful addition, and only the store's owner writes, so the register
   * needs no version check.
   */
  record CachedTransaction(TransactionState.Open anchor, Register register) {}

  /**
   * A message to add.
   *
   * @param key the hash of the topic and ordering key; empty if the message is not ordered
   */
  private record Addition(MultiMessageEntry message, Bytes digest, Optional<Long> key) {}

  /**
   * The stored state from which a message is added.
   *
   * @param register if it was read, it has only the message with the same sequence number, if any
   * @param repeated whether that message equals the message to add, so that the request is a retry
   */
  private record AddState(TransactionState known, Register register, boolean repeated) {}

  MultiMessageAppender(
      Storage storage,
      HandleGenerator handleGenerator,
      TransactionStateMachine stateMachine,
      TransactionEffects effects,
      DecisionLoop loop,
      OrderedReleaser releaser) {
    this.storage = storage;
    this.handleGenerator = handleGenerator;
    this.stateMachine = stateMachine;
    this.effects = effects;
    this.loop = loop;
    this.releaser = releaser;
    this.batches = new MultiMessageBatches(handleGenerator);
    this.reader = new TransactionStateReader(storage);
    this.rows = new MultiMessageRows(storage);
  }

  /** Removes a transaction from the cache, and returns it. */
  Optional<CachedTransaction> takeCached(TxHandle handle) {
    Optional<CachedTransaction> cached = cache.find(handle);
    cache.remove(handle);
    return cached;
  }

  CompletionStage<Opened> open(OpenRequest request, TxHandle handle) {
    long nowMs = effects.time().nowMs();
    HalfMessage half = anchorOf(request, nowMs);
    TransactionStateMachine.Held held = stateMachine.hold(half, handle, nowMs);
    return storage
        .write(held.batch())
        .thenCompose(receipt -> opened(half, held, receipt.outcome(0)));
  }

  /**
   * Submits the anchor and the message together, so that they share a sync. They are separate
   * batches, because the message's precondition must see the anchor: a late repetition then stores
   * nothing for a decided transaction.
   */
  CompletionStage<Added> openAndAdd(
      OpenRequest request, MultiMessageEntry message, boolean ordered) {
    Addition addition = additionOf(message, ordered);
    if (cache.find(message.transaction()).isPresent()) {
      return add(addition);
    }
    long nowMs = effects.time().nowMs();
    HalfMessage half = anchorOf(request, nowMs);
    TransactionStateMachine.Held held = stateMachine.hold(half, message.transaction(), nowMs);
    Register after = registerAfter(addition, Register.EMPTY);
    WriteBatch first = batches.add(message, Mutation.Require.ABSENT, after);
    return storage
        .write(new WriteBatch(held.batch().mutations(), Optional.empty(), true))
        .thenCompose(receipt -> opened(half, held, receipt.outcome(0)))
        .thenCombine(
            storage.write(first),
            (opened, receipt) ->
                added(
                    message,
                    receipt,
                    after,
                    opened.repeated() ? Optional.empty() : Optional.of(held.open()),
                    nowMs))
        .thenCompose(step ->
            loop.resume(step, () -> readState(addition), (state, _) -> add(addition, state)));
  }

  CompletionStage<Added> add(MultiMessageEntry message) {
    return add(additionOf(message, false));
  }

  private CompletionStage<Added> add(Addition addition) {
    MultiMessageEntry message = addition.message();
    Supplier<AddState> read = () -> readState(addition);
    DecisionLoop.Rules<AddState, Added> rules = (state, _) -> add(addition, state);
    return takeCached(message.transaction())
        .filter(it -> !it.register().members().containsKey(message.sequence()))
        .map(it -> loop.run(new AddState(it.anchor(), it.register(), false), read, rules))
        .orElseGet(() -> loop.run(read, rules));
  }

  private static Addition additionOf(MultiMessageEntry message, boolean ordered) {
    Optional<String> key =
        ordered
            ? MessageProperties.find(message.properties(), PropertyNames.ORDERING_KEY)
            : Optional.empty();
    return new Addition(
        message, digest(message), key.map(it -> OrderingState.hash(message.queue().topic(), it)));
  }

  private static HalfMessage anchorOf(OpenRequest request, long nowMs) {
    return new HalfMessage(
        request.producerGroup(),
        request.clientId(),
        MultiMessageCoordinator.QUEUE,
        Optional.of(request.key()),
        BodyFingerprint.of(ByteBuffer.allocate(0)),
        request.immunity(),
        0,
        transaction -> MultiMessageBatches.anchor(request, transaction, nowMs));
  }

  private CompletionStage<Opened> opened(
      HalfMessage half, TransactionStateMachine.Held held, Outcome outcome) {
    String key = half.uniqueKey().orElseThrow();
    return switch (outcome.result()) {
      case APPLIED -> {
        effects.held(held);
        yield CompletableFuture.completedFuture(new Opened(held.txHandle().toString(), false));
      }
      case ALREADY_HELD -> loop.read(() -> found(half, held.txHandle()));
      case ALREADY_RELEASED -> throw MultiMessageErrors.decided(key, Decision.COMMIT);
      case ALREADY_DISCARDED -> throw MultiMessageErrors.decided(key, Decision.ROLLBACK);
      case NOT_APPLIED, PRECONDITION_FAILED, UNKNOWN ->
          throw new IllegalStateException(
              "the store returned the unexpected outcome " + outcome + " for a hold");
    };
  }

  private Opened found(HalfMessage half, TxHandle handle) {
    return switch (reader.read(handle)) {
      case TransactionState.Open open when open.attributes().sameOrigin(half) ->
          new Opened(handle.toString(), true);
      case TransactionState.Open _ ->
          throw new IllegalStateException(
              "two transactions share the handle " + handle + "; open this one with another key");
      case TransactionState.Decided it ->
          throw MultiMessageErrors.decided(half.uniqueKey().orElseThrow(), it.decision());
      case TransactionState.NotFound _ ->
          throw new IllegalStateException(
              "the store reports " + handle + " as held but has no record of it");
    };
  }

  private AddState readState(Addition addition) {
    MultiMessageEntry message = addition.message();
    TransactionState known = reader.read(message.transaction());
    Register register = rows.read(message.transaction(), message.sequence());
    if (register.ordering().isCommitted()) {
      return new AddState(new TransactionState.Decided(Decision.COMMIT), register, false);
    }
    // An earlier attempt may have been applied although its write failed.
    releaser.update(message.transaction(), register);
    MultiMessageRows.Member same = register.members().get(message.sequence());
    boolean repeated = same != null && (same.digest().equals(addition.digest()) || isHeld(message));
    return new AddState(known, register, repeated);
  }

  private boolean isHeld(MultiMessageEntry message) {
    return storage
        .escrow()
        .get(handleGenerator.member(message.transaction(), message.sequence()))
        .filter(held -> RepeatedAddCheck.repeats(message, held.message()))
        .isPresent();
  }

  private Step<Added> add(Addition addition, AddState state) {
    MultiMessageEntry message = addition.message();
    String id = message.transaction().toString();
    if (state.known() instanceof TransactionState.Decided it) {
      throw MultiMessageErrors.decided(id, it.decision());
    }
    TransactionState.Open anchor = MultiMessageCoordinator.anchor(id, state.known());
    if (!anchor.attributes().producerGroup().equals(message.producerGroup())) {
      throw MultiMessageErrors.wrongGroup(id, message.producerGroup());
    }
    MultiMessageRows.Member same = state.register().members().get(message.sequence());
    if (same == null) {
      long nowMs = effects.time().nowMs();
      long version = state.register().version();
      Register after = registerAfter(addition, state.register());
      Optional<TransactionState.Open> cacheable =
          version == Register.UNREAD ? Optional.of(anchor) : Optional.empty();
      return new Step.Write<>(
          batches.add(message, version, after),
          receipt -> added(message, receipt, after, cacheable, nowMs));
    }
    if (!state.repeated()) {
      throw MultiMessageErrors.numberTaken(id, message.sequence());
    }
    return new Step.Complete<>(new Added(same.queue().queue(), true));
  }

  private Register registerAfter(Addition addition, Register before) {
    MultiMessageEntry message = addition.message();
    return before.with(
        message.sequence(),
        new MultiMessageRows.Member(message.queue(), message.deliverAtMs(), addition.digest()),
        addition
            .key()
            .map(key -> before.ordering().with(key, releaser.order().nextPosition(key)))
            .orElse(before.ordering()));
  }

  /**
   * Handles the receipt of an addition.
   *
   * @param cacheable the anchor, if {@code after} has all messages of the transaction
   */
  private Step<Added> added(
      MultiMessageEntry message,
      WriteReceipt receipt,
      Register after,
      Optional<TransactionState.Open> cacheable,
      long startMs) {
    TxHandle transaction = message.transaction();
    if (!receipt.applied()) {
      return MultiMessageCoordinator.retry(transaction);
    }
    releaser.update(transaction, after);
    if (MultiMessageBatches.isHeld(receipt)) {
      if (cacheable.isPresent() && after.members().size() <= MAX_CACHED_MESSAGES) {
        cache.put(transaction, new CachedTransaction(cacheable.get(), after));
      }
      effects.spans().added(message, startMs);
      return new Step.Complete<>(new Added(message.queue().queue(), false));
    }
    // The message could not be held, because its hold id is taken. That happens if a forgotten
    // transaction had the same key, and the store still remembers one of its delayed messages.
    return new Step.Write<>(
        MultiMessageBatches.remove(transaction, message.sequence()),
        _ -> {
          throw MultiMessageErrors.keyUsed(transaction.toString(), message.sequence());
        });
  }

  private static Bytes digest(MultiMessageEntry message) {
    ByteBuffer body = message.body().duplicate();
    byte[] topic = message.queue().topic().getBytes(UTF_8);
    byte[] properties = message.properties().getBytes(UTF_8);
    ByteBuffer all =
        ByteBuffer.allocate(
            2 * Integer.BYTES + topic.length + properties.length + body.remaining());
    all.putInt(topic.length).put(topic).putInt(properties.length).put(properties).put(body);
    return Bytes.wrap(HandleGenerator.shortDigest(all.array()));
  }
}
