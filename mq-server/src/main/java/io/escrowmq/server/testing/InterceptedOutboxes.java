package io.escrowmq.server.testing;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Fenced;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Refusal;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Refused;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Stored;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Adds the messages of outbox relays to the timeline. A planned failure refuses the first message
 * of a batch, because a relay would hide the failure of a whole batch by sending smaller ones.
 */
final class InterceptedOutboxes implements OutboxServices {
  private final OutboxServices outboxes;
  private final EventTimeline timeline;
  private final PlannedFailures failures;

  InterceptedOutboxes(OutboxServices outboxes, EventTimeline timeline, PlannedFailures failures) {
    this.outboxes = outboxes;
    this.timeline = timeline;
    this.failures = failures;
  }

  @Override
  public CompletionStage<OutboxAppendResult> append(OutboxBatch batch) {
    List<String> events =
        batch.messages().stream().map(it -> "outbox " + EventDescriptions.sent(it)).toList();
    Optional<BrokerException> planned =
        events.isEmpty() ? Optional.empty() : failures.take(PlannedFailures.Request.SEND);
    CompletionStage<OutboxAppendResult> outcome =
        planned.isPresent()
            ? CompletableFuture.completedFuture(
                new Refused(List.of(new Refusal(0, true, planned.get().describe()))))
            : outboxes.append(batch);
    return outcome.whenComplete((result, failure) ->
        (failure == null ? lines(events, result) : events)
            .forEach(line -> timeline.add(line, failure)));
  }

  private static List<String> lines(List<String> events, OutboxAppendResult result) {
    return switch (result) {
      case Stored stored -> stored.repeated() ? List.of() : events;
      case Refused refused ->
          refused.refusals().stream()
              .map(it -> events.get(it.index()) + ": refused, " + it.reason())
              .toList();
      case Fenced _ -> List.of("outbox batch ignored: its lease or sequence is out of date");
    };
  }

  @Override
  public CompletionStage<OutboxPosition> claim(OutboxLease lease) {
    return outboxes.claim(lease);
  }

  @Override
  public CompletionStage<Optional<List<Boolean>>> reconcile(
      OutboxLease lease, OutboxReconciliation request) {
    return outboxes.reconcile(lease, request);
  }

  @Override
  public CompletionStage<SourceUse> probe(OutboxLease lease, long undecidedMs) {
    return outboxes.probe(lease, undecidedMs);
  }

  @Override
  public CompletionStage<OutboxReport.Response> report(OutboxLease lease, OutboxReport report) {
    return outboxes.report(lease, report);
  }

  @Override
  public CompletionStage<Void> wake(String source, String user) {
    return outboxes.wake(source, user);
  }

  @Override
  public CompletionStage<Boolean> awaitWake(OutboxLease lease, Duration wait) {
    return outboxes.awaitWake(lease, wait);
  }

  @Override
  public OutboxAdmin admin() {
    return outboxes.admin();
  }
}
