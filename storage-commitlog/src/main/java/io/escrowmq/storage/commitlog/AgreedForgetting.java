package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.views.Effect;
import io.escrowmq.storage.commitlog.views.Views;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The cleaner of a replicated store. The leader writes the expiry to the log, as queue trims and one expiry record; every member then deletes its own files.
 */
final class AgreedForgetting implements Forgetting {

  private static final int TRIMS_PER_BATCH = 500;

  private final Views views;
  private final EngineThread thread;
  private final Intake intake;
  private final LogOutput output;
  private final LocalForgetting local;
  private long decisionsForgottenMs;

  AgreedForgetting(
      Views views, EngineThread thread, Intake intake, LogOutput output, LocalForgetting local) {
    this.views = views;
    this.thread = thread;
    this.intake = intake;
    this.output = output;
    this.local = local;
  }

  @Override
  public boolean isDecidedHere() {
    return output.refusal().isEmpty();
  }

  @Override
  public void decisions(long beforeMs) {
    if (views.expiry().hasDecisionsBefore(beforeMs)) {
      agree(new Effect.Expired(0, 0, beforeMs));
    }
    followDecisions();
  }

  @Override
  public int log(long boundary, long firstTimeMs) throws IOException {
    List<Mutation> trims = new ArrayList<>();
    for (Map.Entry<QueueId, Long> queue : views.expiry().minimums(boundary).entrySet()) {
      trims.add(new Mutation.Trim(queue.getKey(), queue.getValue()));
      if (trims.size() == TRIMS_PER_BATCH) {
        write(trims);
        trims = new ArrayList<>();
      }
    }
    if (!trims.isEmpty()) {
      write(trims);
    }
    agree(new Effect.Expired(boundary, firstTimeMs, 0));
    return followLog();
  }

  @Override
  public void follow() throws IOException {
    followDecisions();
    int _ = followLog();
  }

  private void followDecisions() {
    long beforeMs = views.lastExpired().decisionsBeforeMs();
    if (beforeMs > decisionsForgottenMs) {
      local.decisions(beforeMs);
      decisionsForgottenMs = beforeMs;
    }
  }

  private int followLog() throws IOException {
    long boundary = views.lastExpired().boundary();
    boolean due = local.segments().firstPosition() < boundary;
    return due && thread.call(() -> thread.checkpointNow(true)) ? local.delete(boundary) : 0;
  }

  private void write(List<Mutation> trims) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    intake.submit(WriteBatch.of(trims.toArray(new Mutation[0])), 0, receipt);
    Retention.await(List.of(receipt));
  }

  private void agree(Effect.Expired expired) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    intake.submitExpired(expired, receipt);
    Retention.await(List.of(receipt));
  }
}
