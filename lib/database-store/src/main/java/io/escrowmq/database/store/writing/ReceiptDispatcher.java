package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.engine.AppendListeners;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Completes receipts and notifies listeners in commit order, on a dedicated thread. */
public final class ReceiptDispatcher implements AutoCloseable {

  private final AppendListeners listeners = new AppendListeners();
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("database-storage-receipts").factory());

  /** Completes the receipts of a committed group. */
  public void complete(PreparedGroup preparedGroup) {
    Map<QueueId, Long> grown = new LinkedHashMap<>();
    preparedGroup
        .overlay()
        .visible
        .forEach(visible -> grown.put(visible.head().queue, visible.offset() + 1));
    thread.execute(() -> {
      for (int i = 0; i < preparedGroup.group().size(); i++) {
        WriterJob.Write job = preparedGroup.group().get(i);
        switch (preparedGroup.results().get(i)) {
          case BatchResult.Receipt(var receipt) -> job.receipt().complete(receipt);
          case BatchResult.Refusal(var reason) -> job.fail(reason);
        }
      }
      listeners.announce(grown);
    });
  }

  /**
   * Notifies listeners of messages that the writer found after reconnecting, as from a commit whose
   * response was lost.
   */
  public void notifyGrown(Map<QueueId, Long> grown) {
    thread.execute(() -> listeners.announce(grown));
  }

  /** Fails the jobs of a group that was not written or whose outcome is unknown. */
  public void fail(List<WriterJob.Write> group, RuntimeException reason) {
    thread.execute(() -> group.forEach(job -> job.fail(reason)));
  }

  public Registration add(AppendListener listener) {
    return listeners.add(listener);
  }

  /** Delivers all pending notifications and stops the thread. */
  @Override
  public void close() {
    thread.close();
  }
}
