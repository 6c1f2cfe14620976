package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.AppendResult;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Lease;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Message;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Position;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Refused;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Stored;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends batches to one broker, one at a time. The broker remembers only the last batch, so the rows
 * of a batch are deleted before the next batch is sent. At the start and after an unknown outcome,
 * a claim fences all earlier appends and returns the last batch.
 */
final class BrokerSession {
  private static final Logger log = LoggerFactory.getLogger(BrokerSession.class);
  private static final long RETRY_INTERVAL_MS = 500;

  private final String broker;
  private final OutboxBrokers brokers;
  private final RowStore store;
  private final RowRouter router;
  private final RelayLease lease;
  private final RelayContext context;
  private Lease claimed;
  private State state = new Unclaimed(0);
  private @Nullable CompletableFuture<Boolean> wakeUp;
  private @Nullable String problem;
  private boolean hasAssignedRows;
  private long nextListenMs;

  private sealed interface State {}

  private record Unclaimed(long retryAtMs) implements State {}

  private record Claiming(CompletableFuture<Position> position) implements State {}

  private record Ready(long sequence) implements State {}

  private record Appending(
      CompletableFuture<AppendResult> result, List<OutboxRow> rows, String rowState)
      implements State {}

  private record Superseded() implements State {}

  BrokerSession(
      String broker,
      OutboxBrokers brokers,
      RowStore store,
      RowRouter router,
      RelayLease lease,
      RelayContext context)
      throws SQLException {
    this.broker = broker;
    this.brokers = brokers;
    this.store = store;
    this.router = router;
    this.lease = lease;
    this.context = context;
    this.claimed = lease.at(broker);
  }

  String broker() {
    return broker;
  }

  /** Whether the broker has stored none of the rows in the table, and can take a batch. */
  boolean isReady() {
    return state instanceof Ready;
  }

  boolean isAppending() {
    return state instanceof Appending;
  }

  /** Whether the broker requires a higher epoch. */
  boolean isSuperseded() {
    return state instanceof Superseded;
  }

  boolean isClaimed() {
    return isReady() || isAppending();
  }

  /** Returns the lease if the broker has answered its claim, even if the database then failed. */
  Optional<Lease> claimedLease() {
    boolean answered = state instanceof Claiming claiming && claiming.position().isDone();
    return isClaimed() || answered ? Optional.of(claimed) : Optional.empty();
  }

  boolean hasAssignedRows() {
    return hasAssignedRows;
  }

  void setHasAssignedRows(boolean value) {
    hasAssignedRows = value;
  }

  Optional<String> problem() {
    return Optional.ofNullable(problem);
  }

  /** Handles the broker's answers, and starts a claim if one is due. */
  void advance() throws SQLException {
    try {
      if (state instanceof Claiming claiming && claiming.position().isDone()) {
        onClaimed(claiming.position().join());
      } else if (state instanceof Appending appending && appending.result().isDone()) {
        onAppended(appending);
      }
      receiveWakeUp();
    } catch (CompletionException e) {
      context.failures().incrementAndGet();
      state = new Unclaimed(context.nowMs() + RETRY_INTERVAL_MS);
      problem = "broker " + broker + ": " + RelayContext.describe(e);
    }
    if (state instanceof Unclaimed unclaimed && context.nowMs() >= unclaimed.retryAtMs()) {
      claimed = lease.at(broker);
      wakeUp = null;
      state = new Claiming(context.signalling(brokers.claim(broker, claimed)));
    }
  }

  private void onClaimed(Position position) throws SQLException {
    if (!position.isHeldBy(claimed)) {
      lease.observeEpoch(position.epoch());
      state = new Superseded();
      return;
    }
    BatchIdentity last = BatchIdentity.decode(position.lastBatch());
    // On MySQL, the deletion of an absent row would lock a gap.
    context.sentMessages().addAndGet(store.delete(store.existing(last.rows())));
    if (lease.register(broker, claimed.source(), last)) {
      state = new Ready(position.sequence());
      context.wake();
    } else {
      log.warn(
          "outbox {}: broker {} has a batch that this database does not know, so the database was restored or copied, or the broker was restored or renamed. The source {} continues as {}. Rows that were waiting at the time of the backup or copy may arrive twice, with the same message id",
          context.name(),
          broker,
          claimed.source(),
          lease.at(broker).source());
      state = new Unclaimed(0);
    }
  }

  private void onAppended(Appending batch) throws SQLException {
    boolean stored =
        !batch.result().isCompletedExceptionally() && batch.result().join() instanceof Stored;
    if (!stored) {
      readAgain(batch.rowState());
    }
    AppendResult result = batch.result().join();
    problem = null;
    if (result instanceof Stored success) {
      context.sentMessages().addAndGet(store.delete(OutboxRow.ids(batch.rows())));
      state = new Ready(success.sequence());
    } else if (result instanceof Refused refused) {
      router.onRefused(batch.rows(), batch.rowState(), refused.refusals());
      state = new Ready(refused.sequence());
    } else {
      state = new Unclaimed(0);
    }
  }

  private void receiveWakeUp() {
    if (wakeUp == null || !wakeUp.isDone()) {
      return;
    }
    if (wakeUp.isCompletedExceptionally()) {
      // The claim shows whether the broker is down.
      state = isReady() ? new Unclaimed(0) : state;
    } else if (wakeUp.join()) {
      nextListenMs = 0;
      context.wake();
    }
    wakeUp = null;
  }

  /** Waits for the commits of other instances, unless a scan is due anyway. */
  void listenForWakeUp() {
    if (wakeUp == null && isClaimed() && !context.isWoken() && context.nowMs() >= nextListenMs) {
      nextListenMs = context.nowMs() + RETRY_INTERVAL_MS;
      wakeUp = context.signalling(brokers.awaitWake(broker, claimed, OutboxBrokers.MAX_WAIT));
    }
  }

  /** Clears the last failure if the broker has been claimed and no batch remains to be tried. */
  void clearProblemIfIdle() {
    if (isReady() && !hasAssignedRows && !context.isWoken()) {
      problem = null;
    }
  }

  /** Starts to send as many rows as fit into a batch. The session must be ready. */
  void send(List<RoutedRow> candidates, String rowState) throws SQLException {
    if (candidates.isEmpty()) {
      return;
    }
    long sequence = ((Ready) state).sequence();
    List<RoutedRow> batch = firstBatch(candidates);
    if (batch.size() < candidates.size()) {
      readAgain(rowState);
    }
    List<OutboxRow> rows = RoutedRow.rows(batch);
    Map<Long, ByteBuffer> bodies = store.readLargeBodies(rows);
    List<Message> messages =
        batch.stream()
            .map(next ->
                next.row()
                    .toMessage(
                        next.target(), bodies.getOrDefault(next.row().id(), next.row().body())))
            .toList();
    ByteBuffer identity = lease.identityOf(rows).encode();
    state =
        new Appending(
            context.signalling(brokers.append(broker, claimed, sequence, identity, messages)),
            rows,
            rowState);
  }

  private static List<RoutedRow> firstBatch(List<RoutedRow> candidates) {
    long bytes = 0;
    for (int index = 0; index < candidates.size(); index++) {
      OutboxRow row = candidates.get(index).row();
      bytes +=
          row.toMessage(candidates.get(index).target(), row.body()).sizeBytes() + row.unreadBytes();
      if (index > 0 && bytes > OutboxBrokers.MAX_BATCH_BYTES) {
        return candidates.subList(0, index);
      }
    }
    return candidates;
  }

  private void readAgain(String rowState) {
    if (rowState.equals(RowStates.NEW)) {
      context.wake();
    } else {
      hasAssignedRows = true;
    }
  }
}
