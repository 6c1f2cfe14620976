package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import io.escrowmq.spi.storage.Internal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The broker's services for relays, which run in applications and send the rows of an outbox table
 * exactly once ({@code docs/internals/formats/outbox.md}). A source belongs to the first user that
 * claims it; calls of other users fail with {@link ErrorCode#NO_PERMISSION}. Thread-safe; never
 * blocks.
 */
@Internal
public interface OutboxServices {

  /**
   * Durably fences all older epochs and all earlier batches, and returns the new position. If the
   * broker has a higher epoch, or the same epoch with another holder, returns the unchanged
   * position.
   */
  CompletionStage<OutboxPosition> claim(OutboxLease lease);

  /** Stores all messages and the identity of a batch, or nothing. Safe to repeat. */
  CompletionStage<OutboxAppendResult> append(OutboxBatch batch);

  /**
   * Records the request's losses, and returns for each of its batches whether the broker has lost
   * the batch. Returns empty if the broker has another lease or sequence. Safe to repeat.
   */
  CompletionStage<Optional<List<Boolean>>> reconcile(
      OutboxLease lease, OutboxReconciliation request);

  /** Records the state of the table. Fails unless the lease holds the source. */
  CompletionStage<OutboxReport.Response> report(OutboxLease lease, OutboxReport report);

  /**
   * Completes the pending calls of {@link #awaitWake} for a source, or else the next such call.
   *
   * @param user empty for a protocol; the permission check passes the caller's name
   */
  CompletionStage<Void> wake(String source, String user);

  /** Completes with true after a {@link #wake}, and with false after the wait or 10 s. */
  CompletionStage<Boolean> awaitWake(OutboxLease lease, Duration wait);

  /** Returns the admin service for relays. */
  OutboxAdmin admin();

  /**
   * Returns whether a relay of another database uses the source, without fencing that relay. The
   * caller holds the lease in its own database, which is therefore a copy if the source is in use.
   *
   * @param undecidedMs the time for which the caller has received {@link SourceUse#UNDECIDED}
   */
  CompletionStage<SourceUse> probe(OutboxLease lease, long undecidedMs);
}
