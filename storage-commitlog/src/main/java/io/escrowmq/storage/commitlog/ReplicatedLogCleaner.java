package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.views.LogViews;
import io.escrowmq.storage.commitlog.views.ViewEffect;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;

/**
 * Deletes expired data in a replicated store. The leader writes the expiry to the log, as queue
 * trims and one expiry record; every member then deletes its own files.
 */
final class ReplicatedLogCleaner implements LogCleaner {

  private static final int TRIMS_PER_BATCH = 500;

  private final LogViews views;
  private final BatchSubmitter batchSubmitter;
  private final LogOutput output;
  private final LocalLogCleaner local;
  private long decisionsDeletedBeforeMs;

  ReplicatedLogCleaner(
      LogViews views, BatchSubmitter batchSubmitter, LogOutput output, LocalLogCleaner local) {
    this.views = views;
    this.batchSubmitter = batchSubmitter;
    this.output = output;
    this.local = local;
  }

  @Override
  public boolean decidesExpiry() {
    return output.refusal().isEmpty();
  }

  @Override
  public void deleteDecisionsBefore(long beforeMs) {
    if (views.expiry().hasDecisionsBefore(beforeMs)) {
      replicate(new ViewEffect.Expired(0, 0, beforeMs));
    }
    followDecisions();
  }

  @Override
  public int deleteLogBefore(long boundary, long firstTimeMs) throws IOException {
    views.expiry().minOffsetsAt(boundary).entrySet().stream()
        .<Mutation>map(queue -> new Mutation.Trim(queue.getKey(), queue.getValue()))
        .gather(Gatherers.windowFixed(TRIMS_PER_BATCH))
        .forEach(this::write);
    replicate(new ViewEffect.Expired(boundary, firstTimeMs, 0));
    return followLog();
  }

  @Override
  public void followLeader() throws IOException {
    followDecisions();
    int _ = followLog();
  }

  private void followDecisions() {
    long beforeMs = views.lastExpired().decisionsBeforeMs();
    if (beforeMs > decisionsDeletedBeforeMs) {
      local.deleteDecisionsBefore(beforeMs);
      decisionsDeletedBeforeMs = beforeMs;
    }
  }

  private int followLog() throws IOException {
    long boundary = views.lastExpired().boundary();
    boolean due = local.segments().firstPosition() < boundary;
    return due && local.checkpoint().write() ? local.delete(boundary) : 0;
  }

  private void write(List<Mutation> trims) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    batchSubmitter.submit(WriteBatch.of(trims.toArray(new Mutation[0])), 0, receipt);
    SegmentRetention.await(List.of(receipt));
  }

  private void replicate(ViewEffect.Expired expired) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    batchSubmitter.submitExpired(expired, receipt);
    SegmentRetention.await(List.of(receipt));
  }
}
