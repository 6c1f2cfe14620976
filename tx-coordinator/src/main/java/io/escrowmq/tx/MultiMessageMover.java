package io.escrowmq.tx;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.DecisionLoop.Step;
import io.escrowmq.tx.moves.MovedTransactionRows;
import io.escrowmq.tx.requests.TxHandle;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Moves empty multi-message transactions between shards. The first shard gives a transaction up
 * before the target opens it, so no two shards can decide the transaction. Thread-safe and
 * non-blocking.
 */
final class MultiMessageMover implements TransactionMoves {

  private static final Location OPEN_HERE = new Location(Optional.empty(), Optional.empty());

  private final Storage storage;
  private final HandleGenerator handleGenerator;
  private final TransactionEffects effects;
  private final DecisionLoop loop;
  private final MultiMessageAppender appender;

  MultiMessageMover(
      Storage storage,
      HandleGenerator handleGenerator,
      TransactionEffects effects,
      DecisionLoop loop,
      MultiMessageAppender appender) {
    this.storage = storage;
    this.handleGenerator = handleGenerator;
    this.effects = effects;
    this.loop = loop;
    this.appender = appender;
  }

  @Override
  public CompletionStage<KeyLookup> find(String producerGroup, String key) {
    TxHandle handle = handleGenerator.multiMessage(producerGroup, key);
    return loop.read(() ->
        new KeyLookup(
            handle.toString(),
            storage.escrow().status(handle.holdId()).state() == HoldStatus.State.UNKNOWN
                ? Optional.empty()
                : Optional.of(locationOf(handle, producerGroup, stateOf(handle)))));
  }

  @Override
  public CompletionStage<Location> locate(String transactionId, String producerGroup) {
    TxHandle handle = MultiMessageCoordinator.handle(transactionId);
    return loop.read(() -> locationOf(handle, producerGroup, stateOf(handle)));
  }

  private TransactionState stateOf(TxHandle handle) {
    return new TransactionStateReader(storage).read(handle);
  }

  private Location locationOf(TxHandle handle, String group, TransactionState state) {
    String id = handle.toString();
    if (state instanceof TransactionState.Decided it) {
      return new Location(Optional.empty(), Optional.of(it.decision()));
    }
    Optional<Move> move =
        state instanceof TransactionState.NotFound
                && storage.escrow().status(handle.holdId()).state() == HoldStatus.State.DISCARDED
            ? new MovedTransactionRows(storage).find(handle.holdId())
            : Optional.empty();
    String owner =
        move.map(Move::producerGroup)
            .orElseGet(
                () -> MultiMessageCoordinator.anchor(id, state).attributes().producerGroup());
    if (!owner.equals(group)) {
      throw MultiMessageErrors.wrongGroup(id, group);
    }
    return new Location(move, Optional.empty());
  }

  @Override
  public CompletionStage<Location> move(String transactionId, String producerGroup, int toShard) {
    TxHandle handle = MultiMessageCoordinator.handle(transactionId);
    return loop.run(() -> planMove(handle, producerGroup, toShard), (step, _) -> step);
  }

  private Step<Location> planMove(TxHandle handle, String group, int toShard) {
    TransactionState state = stateOf(handle);
    Location location = locationOf(handle, group, state);
    Bytes register = MultiMessageRows.registerKey(handle);
    if (!(state instanceof TransactionState.Open open)
        || storage.tables().get(MultiMessageRows.TABLE, register).isPresent()) {
      return new Step.Complete<>(location);
    }
    // The attributes have only a prefix of a long key.
    Optional<String> key =
        storage.escrow().get(handle.holdId()).flatMap(held -> held.message().uniqueKey());
    if (key.isEmpty()) {
      return MultiMessageCoordinator.retry(handle);
    }
    if (!handleGenerator.multiMessage(group, key.get()).equals(handle)) {
      // Another shard has issued the handle, and could not hold its discarded anchor again.
      return new Step.Complete<>(location);
    }
    HoldAttributes attributes = open.attributes();
    Move move =
        new Move(
            handle.toString(),
            toShard,
            group,
            key.get(),
            attributes.sender(),
            attributes.firstCheckAtMs());
    WriteBatch.Builder batch =
        WriteBatch.builder()
            .add(new Mutation.RequireHeld(handle.holdId()))
            .add(new Mutation.Require(MultiMessageRows.TABLE, register, Mutation.Require.ABSENT))
            .add(new Mutation.Discard(handle.holdId()));
    MovedTransactionRows.put(handle.holdId(), move, effects.time().nowMs()).forEach(batch::add);
    return new Step.Write<>(
        batch.build(),
        receipt -> {
          if (!receipt.applied()) {
            return MultiMessageCoordinator.retry(handle);
          }
          effects.moved(handle, attributes);
          return new Step.Complete<>(new Location(Optional.of(move), Optional.empty()));
        });
  }

  @Override
  public CompletionStage<Location> adopt(Move move) {
    TxHandle handle = MultiMessageCoordinator.handle(move.transactionId());
    Duration immunity =
        Duration.ofMillis(Math.max(0, move.firstCheckAtMs() - effects.time().nowMs()));
    JointServices.OpenRequest opening =
        new JointServices.OpenRequest(
            move.producerGroup(), move.key(), move.clientId(), Optional.of(immunity));
    return loop.read(() -> stateOf(handle))
        .thenCompose(state ->
            state instanceof TransactionState.NotFound
                ? appender.adopt(opening, handle).thenApply(_ -> OPEN_HERE)
                : completedFuture(locationOf(handle, move.producerGroup(), state)));
  }
}
