package io.escrowmq.broker.quotas;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.outbox.OutboxAdmin;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Refusal;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Applies quotas to the batches of outbox relays. An exhausted quota temporarily refuses only its
 * own messages, so that the relay can send the others. For the same reason, responses are not
 * delayed. Only stored batches are charged.
 */
record ThrottledOutboxes(OutboxServices outboxes, QuotaScope scope) implements OutboxServices {

  @Override
  public CompletionStage<OutboxAppendResult> append(OutboxBatch batch) {
    Map<RateQuota, List<Integer>> indexesByQuota = new HashMap<>();
    for (int i = 0; i < batch.messages().size(); i++) {
      RateQuota quota = scope.ofSend(batch.messages().get(i).topic());
      if (quota != null) {
        indexesByQuota.computeIfAbsent(quota, _ -> new ArrayList<>()).add(i);
      }
    }
    if (indexesByQuota.isEmpty()) {
      return outboxes.append(batch);
    }
    List<Refusal> refusals = refusals(indexesByQuota);
    if (!refusals.isEmpty()) {
      return CompletableFuture.completedStage(new OutboxAppendResult.Refused(refusals));
    }
    return BrokerExceptions.unwrapped(
        outboxes
            .append(batch)
            .thenApply(result -> {
              if (result instanceof OutboxAppendResult.Stored stored && !stored.repeated()) {
                indexesByQuota.forEach(
                    (quota, indexes) -> quota.take(indexes.size(), bytesOf(batch, indexes)));
              }
              return result;
            }));
  }

  private static List<Refusal> refusals(Map<RateQuota, List<Integer>> indexesByQuota) {
    List<Refusal> refusals = new ArrayList<>();
    indexesByQuota.forEach((quota, indexes) -> {
      if (quota.isExhausted()) {
        String reason = quota.refuse().describe();
        indexes.forEach(index -> refusals.add(new Refusal(index, false, reason)));
      }
    });
    refusals.sort(Comparator.comparingInt(Refusal::index));
    return refusals;
  }

  private static long bytesOf(OutboxBatch batch, List<Integer> indexes) {
    return indexes.stream().map(batch.messages()::get).mapToLong(ThrottledSending::bytesOf).sum();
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
