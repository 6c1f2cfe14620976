package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.engine.AppendListeners;
import io.escrowmq.storage.jdbc.writing.WriterSession.Answer;
import io.escrowmq.storage.jdbc.writing.WriterSession.Prepared;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Completes receipts and notifies listeners in commit order, on a dedicated thread.
 */
public final class Receipts implements AutoCloseable {

  private final AppendListeners listeners = new AppendListeners();
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("jdbc-storage-receipts").factory());

  /**
   * Completes the receipts of a committed group.
   */
  public void give(Prepared prepared) {
    Map<QueueId, Long> grown = new LinkedHashMap<>();
    prepared
        .overlay()
        .visible
        .forEach(visible -> grown.put(visible.head().queue, visible.offset() + 1));
    thread.execute(() -> {
      for (int i = 0; i < prepared.group().size(); i++) {
        Job.Write job = prepared.group().get(i);
        switch (prepared.answers().get(i)) {
          case Answer.Receipt(var receipt) -> job.receipt().complete(receipt);
          case Answer.Refusal(var reason) -> job.fail(reason);
        }
      }
      listeners.announce(grown);
    });
  }

  /**
   * Notifies listeners of queues that turned out to be longer than was known.
   */
  public void tell(Map<QueueId, Long> grown) {
    thread.execute(() -> listeners.announce(grown));
  }

  /**
   * Fails the jobs of a group that was not written or whose outcome is unknown.
   */
  public void refuse(List<Job.Write> group, RuntimeException reason) {
    thread.execute(() -> group.forEach(job -> job.fail(reason)));
  }

  public Registration add(AppendListener listener) {
    return listeners.add(listener);
  }

  /**
   * Delivers all pending notifications and stops the thread.
   */
  @Override
  public void close() {
    thread.close();
  }
}
