package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.JointServices.Added;
import io.escrowmq.spi.protocol.JointServices.EndRequest;
import io.escrowmq.spi.protocol.JointServices.Ended;
import io.escrowmq.spi.protocol.JointServices.OpenRequest;
import io.escrowmq.spi.protocol.JointServices.Opened;
import io.escrowmq.spi.protocol.JointServices.Placed;
import io.escrowmq.spi.protocol.JointServices.View;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.tx.DecisionLoop.Step;
import io.escrowmq.tx.requests.BodyFingerprint;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.MultiMessageEntry;
import io.escrowmq.tx.requests.TxHandle;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Coordinates multi-message transactions, which are opened, extended with messages, and decided for
 * all messages in one atomic batch. Undecided ones get check-backs like single-message
 * transactions. The requests, responses and errors are those of {@link JointServices}. Thread-safe
 * and non-blocking. Failures behave as described for {@link TransactionCoordinator}: retrying a
 * call is always safe.
 */
public final class MultiMessageCoordinator {

  /**
   * The queue of anchor messages. An anchor is the held message that represents a whole
   * multi-message transaction, and it is appended here on commit.
   */
  public static final QueueId QUEUE = new QueueId(JointServices.TOPIC, 0);

  private static final int MAX_KEY_BYTES = 255;
  private static final int MAX_ATTEMPTS = 64;

  private final Storage storage;
  private final TimeSource time;
  private final HandleGenerator handleGenerator;
  private final TransactionStateMachine stateMachine;
  private final MultiMessageBatches batches;
  private final TransactionEffects effects;
  private final TransactionStateReader reader;
  private final MultiMessageRows rows;
  private final MultiMessageCommitReader committed;
  private final DecisionLoop loop;
  private final KeyedSerialExecutor serialExecutor = new KeyedSerialExecutor();

  MultiMessageCoordinator(
      Storage storage,
      TimeSource time,
      HandleGenerator handleGenerator,
      TransactionStateMachine stateMachine,
      TransactionEffects effects,
      DecisionLoop loop) {
    this.storage = storage;
    this.time = time;
    this.handleGenerator = handleGenerator;
    this.stateMachine = stateMachine;
    this.batches = new MultiMessageBatches(handleGenerator);
    this.effects = effects;
    this.reader = new TransactionStateReader(storage);
    this.rows = new MultiMessageRows(storage);
    this.committed = new MultiMessageCommitReader(storage, handleGenerator);
    this.loop = loop;
  }

  /**
   * Parses a transaction id.
   *
   * @throws io.escrowmq.spi.protocol.BrokerException if the id is not a valid transaction id
   */
  public static TxHandle handle(String transactionId) {
    try {
      return TxHandle.parse(transactionId);
    } catch (IllegalArgumentException e) {
      throw MultiMessageErrors.notFound(transactionId);
    }
  }

  /** Opens a transaction, or returns the one that is already open under this key. */
  public CompletionStage<Opened> open(OpenRequest request) {
    checkKey(request.key());
    TxHandle handle = handleGenerator.multiMessage(request.producerGroup(), request.key());
    long nowMs = time.nowMs();
    HalfMessage half =
        new HalfMessage(
            request.producerGroup(),
            request.clientId(),
            QUEUE,
            Optional.of(request.key()),
            BodyFingerprint.of(ByteBuffer.allocate(0)),
            request.immunity(),
            0,
            transaction -> MultiMessageBatches.anchor(request, transaction, nowMs));
    TransactionStateMachine.Held held = stateMachine.hold(half, handle, nowMs);
    return storage
        .write(held.batch())
        .thenCompose(receipt -> opened(half, held, receipt.outcome(0)));
  }

  /**
   * Holds one more message. A repeated call for the same message returns the result of the first
   * call.
   */
  public CompletionStage<Added> add(MultiMessageEntry message) {
    Bytes digest = digest(message);
    return serialExecutor.submit(
        message.transaction(),
        () ->
            loop.run(
                () -> readState(message, digest), (addState, _) -> add(message, digest, addState)));
  }

  /**
   * Decides the transaction, or reports why it cannot be decided. Repeating the call never changes
   * a decision.
   */
  public CompletionStage<Ended> end(EndRequest request) {
    return request.decision() == TransactionServices.Decision.UNKNOWN
        ? CompletableFuture.completedFuture(new Ended.StillOpen())
        : end(DecisionRequest.of(handle(request.transactionId()), request));
  }

  private CompletionStage<Ended> end(DecisionRequest request) {
    return serialExecutor.submit(
        request.handle(),
        () ->
            loop.run(() -> readState(request), (endState, tries) -> end(request, endState, tries)));
  }

  public CompletionStage<View> view(String transactionId, String producerGroup) {
    TxHandle transaction = handle(transactionId);
    return loop.read(() ->
        switch (reader.read(transaction)) {
          case TransactionState.NotFound _ -> throw MultiMessageErrors.notFound(transactionId);
          case TransactionState.Decided it ->
              new View(
                  (it.decision() == Decision.COMMIT ? State.COMMITTED : State.ROLLED_BACK).name(),
                  List.of());
          case TransactionState.Open open -> view(transaction, open, producerGroup);
        });
  }

  /**
   * Applies a decision that arrived through the single-message API, for example from an operator or
   * a check-back. The decision covers all messages of the transaction.
   *
   * @param anchor the recently read state of the anchor
   */
  CompletionStage<TransactionServices.Ended> endAll(
      DecisionRequest request, TransactionState.Open anchor) {
    if (!TransactionStateMachine.mayDecide(request, anchor)) {
      return CompletableFuture.completedFuture(new TransactionServices.Ended.WrongGroup());
    }
    return end(request)
        .thenApply(ended ->
            switch (ended) {
              case Ended.Decided it ->
                  new TransactionServices.Ended.Decided(it.decision(), it.repeated());
              case Ended.Conflict it -> new TransactionServices.Ended.Conflict(it.recorded());
              case Ended.Incomplete it ->
                  throw new IllegalStateException(
                      ("the store has lost messages of transaction %s with the sequence"
                              + " numbers %s: verify the store")
                          .formatted(request.handle(), it.missing()));
              case Ended.OtherMessages _, Ended.StillOpen _ ->
                  throw new IllegalStateException(
                      "unexpected result of a decision on all messages: " + ended);
            });
  }

  private static void checkKey(String key) {
    if (key.isEmpty() || key.getBytes(UTF_8).length > MAX_KEY_BYTES) {
      throw MultiMessageErrors.badKey(
          "a transaction key must have 1 to " + MAX_KEY_BYTES + " bytes of UTF-8: '" + key + "'");
    }
    if (key.chars().anyMatch(Character::isISOControl)) {
      throw MultiMessageErrors.badKey("a transaction key must not contain control characters");
    }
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

  /**
   * The stored state that is read before a message is added.
   *
   * @param same the already added message with the same sequence number, if any
   * @param repeated whether {@code same} equals the message to add, so that the request is a retry
   */
  private record AddState(
      TransactionState known,
      long version,
      Optional<MultiMessageRows.Member> same,
      boolean repeated) {}

  private AddState readState(MultiMessageEntry message, Bytes digest) {
    TxHandle transaction = message.transaction();
    TransactionState known = reader.read(transaction);
    long version = rows.version(transaction);
    Optional<MultiMessageRows.Member> same = rows.member(transaction, message.sequence());
    boolean repeated = same.isPresent() && (same.get().digest().equals(digest) || isHeld(message));
    return new AddState(known, version, same, repeated);
  }

  private boolean isHeld(MultiMessageEntry message) {
    return storage
        .escrow()
        .get(handleGenerator.member(message.transaction(), message.sequence()))
        .filter(held -> RepeatedAddCheck.repeats(message, held.message()))
        .isPresent();
  }

  private Step<Added> add(MultiMessageEntry message, Bytes digest, AddState addState) {
    String id = message.transaction().toString();
    if (addState.known() instanceof TransactionState.Decided it) {
      throw MultiMessageErrors.decided(id, it.decision());
    }
    String group = anchor(id, addState.known()).attributes().producerGroup();
    if (!group.equals(message.producerGroup())) {
      throw MultiMessageErrors.wrongGroup(id, message.producerGroup());
    }
    if (addState.same().isEmpty()) {
      long nowMs = time.nowMs();
      return new Step.Write<>(
          batches.add(message, digest, addState.version()),
          receipt -> added(message, receipt, nowMs));
    }
    MultiMessageRows.Member same = addState.same().get();
    if (!addState.repeated()) {
      throw MultiMessageErrors.numberTaken(id, message.sequence());
    }
    return new Step.Complete<>(new Added(same.queue().queue(), true));
  }

  private Step<Added> added(MultiMessageEntry message, WriteReceipt receipt, long startMs) {
    TxHandle transaction = message.transaction();
    if (!receipt.applied()) {
      return retry(transaction);
    }
    if (receipt.outcome(MultiMessageBatches.HOLD_IN_ADD).result() == Outcome.Result.APPLIED) {
      effects.events().spans().added(message, startMs);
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

  /**
   * The stored state that is read before a transaction is decided.
   *
   * @param register the messages that were added; empty unless the transaction is open
   * @param placed for a repeated commit that names its messages, the messages that were committed
   */
  private record EndState(
      TransactionState known, MultiMessageRows.Register register, List<Placed> placed) {}

  private EndState readState(DecisionRequest request) {
    // Read the list of added messages first. The decision's batch requires that list's version, and
    // so fails if a message is added after this read.
    MultiMessageRows.Register register = rows.read(request.handle());
    TransactionState known = reader.read(request.handle());
    effects.events().spans().load(request.handle());
    boolean compared =
        request.named().isPresent()
            && request.decision().equals(Optional.of(Decision.COMMIT))
            && known.equals(new TransactionState.Decided(Decision.COMMIT));
    return new EndState(known, register, compared ? committed.of(request.handle()) : List.of());
  }

  private Step<Ended> end(DecisionRequest request, EndState endState, int tries) {
    if (endState.known() instanceof TransactionState.Decided it) {
      return repeated(request, it.decision(), endState.placed());
    }
    String id = request.handle().toString();
    TransactionState.Open anchor = anchor(id, endState.known());
    if (!TransactionStateMachine.mayDecide(request, anchor)) {
      throw MultiMessageErrors.wrongGroup(id, request.producerGroup());
    }
    List<Integer> absent = MultiMessageBatches.absent(request, endState.register());
    if (!absent.isEmpty()) {
      return new Step.Complete<>(new Ended.Incomplete(absent));
    }
    MultiMessageBatches.DecisionBatch attempt =
        batches.decide(request, anchor, endState.register(), time.nowMs());
    return new Step.Write<>(
        attempt.batch(),
        receipt -> {
          if (receipt.applied()) {
            List<Placed> placed = MultiMessageBatches.placed(attempt, endState.register(), receipt);
            return new Step.Complete<>(decided(request, anchor, placed));
          }
          List<Integer> missing = attempt.missing(receipt);
          return missing.isEmpty() || tries == 1
              ? retry(request.handle())
              : new Step.Complete<>(new Ended.Incomplete(missing));
        });
  }

  private Ended decided(
      DecisionRequest request, TransactionState.Open anchor, List<Placed> placed) {
    effects.decided(request, anchor.attributes());
    for (Placed one : placed) {
      effects.committed(
          handleGenerator.member(request.handle(), one.sequence()), one.visibleAtMs());
    }
    return new Ended.Decided(
        TransactionStateMachine.toProducerDecision(request.decision().orElseThrow()),
        false,
        List.copyOf(placed));
  }

  /**
   * Handles a request for a decided transaction. A commit counts as a repetition only if it names
   * the same messages.
   */
  private Step<Ended> repeated(DecisionRequest request, Decision recorded, List<Placed> placed) {
    if (request.decision().orElseThrow() != recorded) {
      return effects.conflict(
          request,
          recorded,
          new Ended.Conflict(TransactionStateMachine.toProducerDecision(recorded)));
    }
    List<Integer> numbers = placed.stream().map(Placed::sequence).toList();
    return recorded == Decision.ROLLBACK
            || request.named().map(named -> numbers.equals(List.copyOf(named))).orElse(true)
        ? new Step.Complete<>(
            new Ended.Decided(TransactionStateMachine.toProducerDecision(recorded), true, placed))
        : effects.conflict(request, recorded, new Ended.OtherMessages(numbers));
  }

  private View view(TxHandle transaction, TransactionState.Open open, String producerGroup) {
    String id = transaction.toString();
    HoldAttributes attributes = anchor(id, open).attributes();
    if (!attributes.producerGroup().equals(producerGroup)) {
      throw MultiMessageErrors.wrongGroup(id, producerGroup);
    }
    return new View(
        attributes.parked().isPresent() ? State.PARKED.name() : "OPEN",
        rows.read(transaction).members().entrySet().stream()
            .map(it ->
                new JointServices.Held(
                    it.getKey(),
                    it.getValue().queue().topic(),
                    it.getValue().queue().queue(),
                    it.getValue().deliverAtMs()))
            .toList());
  }

  /**
   * Returns the anchor of an undecided multi-message transaction, or throws if the state is
   * anything else.
   */
  private static TransactionState.Open anchor(String id, TransactionState known) {
    if (known instanceof TransactionState.Open open && MultiMessageBatches.isAnchor(open)) {
      return open;
    }
    throw MultiMessageErrors.notFound(id);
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

  private static <R> Step<R> retry(TxHandle transaction) {
    return new Step.Retry<>(
        MAX_ATTEMPTS,
        "the store repeatedly rejected changes to transaction "
            + transaction
            + ", although the transaction is undecided");
  }
}
