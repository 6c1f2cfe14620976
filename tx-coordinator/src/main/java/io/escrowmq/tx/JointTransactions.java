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
import io.escrowmq.tx.requests.BodyMark;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.Handle;
import io.escrowmq.tx.requests.JointMessage;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Coordinates multi-message transactions, which are opened, extended with messages, and decided for all messages in one atomic batch. Undecided ones get check-backs like single-message transactions. The requests, responses and errors are those of {@link JointServices}. Thread-safe and non-blocking. Failures behave as described for {@link TransactionCoordinator}: retrying a call is always safe.
 */
public final class JointTransactions {

  /**
   * The queue to which anchors go when they are committed. No other messages are sent to it.
   */
  public static final QueueId QUEUE = new QueueId(JointServices.TOPIC, 0);

  private static final int MAX_KEY_BYTES = 255;
  private static final int MAX_TRIES = 64;

  private final Storage storage;
  private final TimeSource time;
  private final Handles handles;
  private final Decisions decisions;
  private final JointDecisions jointly;
  private final TransactionEffects effects;
  private final HoldReader reader;
  private final JointRows rows;
  private final JointCommitted committed;
  private final DecisionLoop loop;
  private final Turns turns = new Turns();

  JointTransactions(
      Storage storage,
      TimeSource time,
      Handles handles,
      Decisions decisions,
      TransactionEffects effects,
      DecisionLoop loop) {
    this.storage = storage;
    this.time = time;
    this.handles = handles;
    this.decisions = decisions;
    this.jointly = new JointDecisions(handles);
    this.effects = effects;
    this.reader = new HoldReader(storage);
    this.rows = new JointRows(storage);
    this.committed = new JointCommitted(storage, handles);
    this.loop = loop;
  }

  /**
   * @throws io.escrowmq.spi.protocol.BrokerException if the id is not a valid transaction id
   */
  public static Handle handle(String transactionId) {
    try {
      return Handle.parse(transactionId);
    } catch (IllegalArgumentException e) {
      throw JointRefusals.notFound(transactionId);
    }
  }

  /**
   * Opens a transaction, or returns the one that is already open under this key.
   */
  public CompletionStage<Opened> open(OpenRequest request) {
    checkKey(request.key());
    Handle handle = handles.joint(request.producerGroup(), request.key());
    long nowMs = time.nowMs();
    HalfMessage half =
        new HalfMessage(
            request.producerGroup(),
            request.clientId(),
            QUEUE,
            Optional.of(request.key()),
            BodyMark.of(ByteBuffer.allocate(0)),
            request.immunity(),
            0,
            transaction -> JointDecisions.anchor(request, transaction, nowMs));
    Decisions.Held held = decisions.hold(half, handle, nowMs);
    return storage
        .write(held.batch())
        .thenCompose(receipt -> opened(half, held, receipt.outcome(0)));
  }

  /**
   * Holds one more message. A repeated call for the same message returns the first one.
   */
  public CompletionStage<Added> add(JointMessage message) {
    Bytes digest = digest(message);
    return turns.take(
        message.transaction(),
        () -> loop.run(() -> look(message), (before, _) -> add(message, digest, before)));
  }

  /**
   * Decides the transaction, or reports why it cannot be decided. Repeating the call never changes a decision.
   */
  public CompletionStage<Ended> end(EndRequest request) {
    return request.decision() == TransactionServices.Decision.UNKNOWN
        ? CompletableFuture.completedFuture(new Ended.StillOpen())
        : end(DecisionRequest.of(handle(request.transactionId()), request));
  }

  private CompletionStage<Ended> end(DecisionRequest request) {
    return turns.take(
        request.handle(),
        () -> loop.run(() -> look(request), (facts, tries) -> end(request, facts, tries)));
  }

  public CompletionStage<View> view(String transactionId, String producerGroup) {
    Handle transaction = handle(transactionId);
    return loop.read(() ->
        switch (reader.read(transaction)) {
          case TransactionState.Nothing _ -> throw JointRefusals.notFound(transactionId);
          case TransactionState.Decided it ->
              new View(
                  (it.decision() == Decision.COMMIT ? State.COMMITTED : State.ROLLED_BACK).name(),
                  List.of());
          case TransactionState.Open open -> view(transaction, open, producerGroup);
        });
  }

  /**
   * Applies the decision of a caller that treats the transaction as a single message. The decision covers all its messages.
   * @param anchor the recently read state of the anchor
   */
  CompletionStage<TransactionServices.Ended> endAll(
      DecisionRequest request, TransactionState.Open anchor) {
    if (!Decisions.mayDecide(request, anchor)) {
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
                      "the store lost messages of %s, numbers %s: run its verification"
                          .formatted(request.handle(), it.missing()));
              case Ended.OtherMessages _, Ended.StillOpen _ ->
                  throw new IllegalStateException("unexpected result of a decision on all messages: " + ended);
            });
  }

  private static void checkKey(String key) {
    if (key.isEmpty() || key.getBytes(UTF_8).length > MAX_KEY_BYTES) {
      throw JointRefusals.badKey(
          "a transaction key has 1 to " + MAX_KEY_BYTES + " bytes of UTF-8: '" + key + "'");
    }
    if (key.chars().anyMatch(Character::isISOControl)) {
      throw JointRefusals.badKey("a transaction key has no control characters");
    }
  }

  private CompletionStage<Opened> opened(HalfMessage half, Decisions.Held held, Outcome outcome) {
    String key = half.uniqueKey().orElseThrow();
    return switch (outcome.result()) {
      case APPLIED -> {
        effects.held(held);
        yield CompletableFuture.completedFuture(new Opened(held.handle().toString(), false));
      }
      case ALREADY_HELD -> loop.read(() -> found(half, held.handle()));
      case ALREADY_RELEASED -> throw JointRefusals.decided(key, Decision.COMMIT);
      case ALREADY_DISCARDED -> throw JointRefusals.decided(key, Decision.ROLLBACK);
      case NOT_APPLIED, PRECONDITION_FAILED, UNKNOWN ->
          throw new IllegalStateException("the store answered " + outcome + " to a hold");
    };
  }

  private Opened found(HalfMessage half, Handle handle) {
    return switch (reader.read(handle)) {
      case TransactionState.Open open when open.attributes().sameOrigin(half) ->
          new Opened(handle.toString(), true);
      case TransactionState.Open _ ->
          throw new IllegalStateException(
              "two transactions share the handle " + handle + "; open this one with another key");
      case TransactionState.Decided it ->
          throw JointRefusals.decided(half.uniqueKey().orElseThrow(), it.decision());
      case TransactionState.Nothing _ ->
          throw new IllegalStateException(
              "the store reports " + handle + " as held but has no record of it");
    };
  }

  private record Before(TransactionState known, long version, Optional<JointRows.Member> same) {}

  private Before look(JointMessage message) {
    Handle transaction = message.transaction();
    return new Before(
        reader.read(transaction),
        rows.version(transaction),
        rows.member(transaction, message.sequence()));
  }

  private Step<Added> add(JointMessage message, Bytes digest, Before before) {
    String id = message.transaction().toString();
    if (before.known() instanceof TransactionState.Decided it) {
      throw JointRefusals.decided(id, it.decision());
    }
    String group = anchor(id, before.known()).attributes().producerGroup();
    if (!group.equals(message.producerGroup())) {
      throw JointRefusals.foreign(id, message.producerGroup());
    }
    if (before.same().isEmpty()) {
      return new Step.Write<>(
          jointly.add(message, digest, before.version()), receipt -> added(message, receipt));
    }
    JointRows.Member same = before.same().get();
    if (!same.digest().equals(digest)) {
      throw JointRefusals.numberTaken(id, message.sequence());
    }
    return new Step.Answer<>(new Added(same.queue().queue(), true));
  }

  private Step<Added> added(JointMessage message, WriteReceipt receipt) {
    Handle transaction = message.transaction();
    if (!receipt.applied()) {
      return again(transaction);
    }
    if (receipt.outcome(JointDecisions.HOLD_IN_ADD).result() == Outcome.Result.APPLIED) {
      return new Step.Answer<>(new Added(message.queue().queue(), false));
    }
    // An earlier transaction had the same key, and the store remembers its delayed message longer
    // than the transaction itself.
    return new Step.Write<>(
        JointDecisions.remove(transaction, message.sequence()),
        _ -> {
          throw JointRefusals.keyUsed(transaction.toString(), message.sequence());
        });
  }

  /**
   * @param register empty unless the transaction is open
   * @param placed for a repeated commit that names its messages, the messages that were committed
   */
  private record Facts(TransactionState known, JointRows.Register register, List<Placed> placed) {}

  private Facts look(DecisionRequest request) {
    // Reads the register first, because its version proves that no message was added afterwards.
    JointRows.Register register = rows.read(request.handle());
    TransactionState known = reader.read(request.handle());
    boolean compared =
        request.named().isPresent()
            && request.decision().equals(Optional.of(Decision.COMMIT))
            && known.equals(new TransactionState.Decided(Decision.COMMIT));
    return new Facts(known, register, compared ? committed.of(request.handle()) : List.of());
  }

  private Step<Ended> end(DecisionRequest request, Facts facts, int tries) {
    if (facts.known() instanceof TransactionState.Decided it) {
      return repeated(request, it.decision(), facts.placed());
    }
    String id = request.handle().toString();
    TransactionState.Open anchor = anchor(id, facts.known());
    if (!Decisions.mayDecide(request, anchor)) {
      throw JointRefusals.foreign(id, request.producerGroup());
    }
    List<Integer> absent = JointDecisions.absent(request, facts.register());
    if (!absent.isEmpty()) {
      return new Step.Answer<>(new Ended.Incomplete(absent));
    }
    JointDecisions.Attempt attempt =
        jointly.decide(request, anchor, facts.register(), time.nowMs());
    return new Step.Write<>(
        attempt.batch(),
        receipt -> {
          if (receipt.applied()) {
            List<Placed> placed = JointDecisions.placed(attempt, facts.register(), receipt);
            return new Step.Answer<>(decided(request, anchor, placed));
          }
          List<Integer> missing = attempt.missing(receipt);
          return missing.isEmpty() || tries == 1
              ? again(request.handle())
              : new Step.Answer<>(new Ended.Incomplete(missing));
        });
  }

  private Ended decided(
      DecisionRequest request, TransactionState.Open anchor, List<Placed> placed) {
    effects.decided(request, anchor.attributes());
    for (Placed one : placed) {
      effects.committed(handles.member(request.handle(), one.sequence()), one.visibleAtMs());
    }
    return new Ended.Decided(
        Decisions.said(request.decision().orElseThrow()), false, List.copyOf(placed));
  }

  /**
   * Handles a request for a decided transaction. A commit counts as a repetition only if it names the same messages.
   */
  private Step<Ended> repeated(DecisionRequest request, Decision recorded, List<Placed> placed) {
    if (request.decision().orElseThrow() != recorded) {
      return effects.conflict(request, recorded, new Ended.Conflict(Decisions.said(recorded)));
    }
    List<Integer> numbers = placed.stream().map(Placed::sequence).toList();
    return recorded == Decision.ROLLBACK
            || request.named().map(named -> numbers.equals(List.copyOf(named))).orElse(true)
        ? new Step.Answer<>(new Ended.Decided(Decisions.said(recorded), true, placed))
        : effects.conflict(request, recorded, new Ended.OtherMessages(numbers));
  }

  private View view(Handle transaction, TransactionState.Open open, String producerGroup) {
    String id = transaction.toString();
    HoldAttributes attributes = anchor(id, open).attributes();
    if (!attributes.producerGroup().equals(producerGroup)) {
      throw JointRefusals.foreign(id, producerGroup);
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
   * Returns the anchor of an undecided multi-message transaction, or throws if the state is anything else.
   */
  private static TransactionState.Open anchor(String id, TransactionState known) {
    if (known instanceof TransactionState.Open open && JointDecisions.isAnchor(open)) {
      return open;
    }
    throw JointRefusals.notFound(id);
  }

  private static Bytes digest(JointMessage message) {
    ByteBuffer body = message.body().duplicate();
    byte[] topic = message.queue().topic().getBytes(UTF_8);
    byte[] properties = message.properties().getBytes(UTF_8);
    ByteBuffer all =
        ByteBuffer.allocate(
            2 * Integer.BYTES + topic.length + properties.length + body.remaining());
    all.putInt(topic.length).put(topic).putInt(properties.length).put(properties).put(body);
    return Bytes.wrap(Handles.shortDigest(all.array()));
  }

  private static <R> Step<R> again(Handle transaction) {
    return new Step.Again<>(
        MAX_TRIES, "the store refuses to change " + transaction + " and says it is undecided");
  }
}
