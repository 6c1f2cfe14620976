package io.escrowmq.broker.lookup;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.forwarding.ShardForwarder;
import io.escrowmq.broker.lookup.SearchGap.Place;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.sagas.SagaReader;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.transactions.OrderingWaits;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.TransactionCoordinator;
import io.escrowmq.tx.TransactionQueryService;
import io.escrowmq.tx.requests.TxHandle;
import java.util.Optional;

/**
 * Searches the places in the order in which a message passes them, so that a message that advances
 * during the lookup is still found.
 */
public final class MessageFinder implements MessageLookup {
  private final TimeSource time;
  private final OutboxRowSearch outboxRows;
  private final HeldMessageSearch held;
  private final StoredMessageSearch stored;
  private final DecisionSearch decisions;
  private final CancellationLog cancellations;
  private final SagaSearch sagas;
  private final PopFailureLog popFailures;
  private final TransactionQueryService transactions;

  public MessageFinder(
      BlockStorage storage,
      TimeSource time,
      TopicManager topics,
      TransactionCoordinator coordinator,
      OutboxAdmin outboxes,
      ShardForwarder forwarder,
      PopFailureLog popFailures) {
    OrderingWaits waits = coordinator.multiMessage().orderingWaits();
    this.time = time;
    this.outboxRows = new OutboxRowSearch(outboxes, forwarder);
    this.held =
        new HeldMessageSearch(
            storage.escrow(), coordinator.register(), coordinator.contents(), waits);
    this.stored = new StoredMessageSearch(storage, topics);
    this.decisions = new DecisionSearch(stored, held, coordinator.contents());
    this.cancellations = new CancellationLog(new MessageEventTable(storage));
    this.sagas = new SagaSearch(new SagaReader(storage.tables()), topics, time);
    this.popFailures = popFailures;
    this.transactions = coordinator.register();
  }

  @Override
  public Optional<String> transactionOf(Message message) {
    return BrokerExceptions.translate(
        () -> transactions.transactionOf(message).map(TxHandle::toString));
  }

  @Override
  public PopFailures popFailures(Message message) {
    return BrokerExceptions.translate(() -> popFailures.of(message));
  }

  @Override
  public Result find(LookupQuery query) {
    LookupProgress progress = new LookupProgress(query, time);
    progress.search(Place.OUTBOXES, () -> outboxRows.search(progress));
    progress.search(
        Place.TRANSACTIONS,
        () -> {
          held.byTransaction(progress);
          held.byKey(progress, HoldKind.TRANSACTION);
          held.byKey(progress, HoldKind.PARKED);
          held.byKey(progress, HoldKind.MEMBER);
        });
    progress.search(Place.DELAYED, () -> held.byKey(progress, HoldKind.DELAY));
    progress.search(Place.TOPICS, () -> stored.searchLocal(progress, Field.KEY));
    // These two searches read every hold, unless a match by key saves them.
    progress.search(
        Place.TRANSACTIONS, () -> held.byUniqueId(progress, HoldKind.MEMBER, Place.TRANSACTIONS));
    progress.search(Place.DELAYED, () -> held.byUniqueId(progress, HoldKind.DELAY, Place.DELAYED));
    progress.search(Place.DELAYED, () -> cancellations.search(progress));
    progress.search(Place.TOPICS, () -> stored.searchLocal(progress, Field.UNIQUE_ID));
    progress.search(Place.ARCHIVE, () -> stored.searchArchive(progress));
    progress.search(
        Place.TRANSACTIONS, () -> decisions.search(progress, StoredMessageSearch.Tier.LOCAL));
    progress.search(Place.TOPICS, () -> stored.byOffsetId(progress));
    progress.search(Place.ARCHIVE, () -> decisions.searchArchive(progress));
    progress.search(Place.TRANSACTIONS, () -> sagas.search(progress));
    progress.search(Place.ARCHIVE, () -> decisions.reportOmittedKeys(progress));
    return progress.result();
  }
}
