package io.escrowmq.migration;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.Message;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * Iterates over the messages of a source queue, prefetching one page. Not thread-safe; other
 * threads pull the pages.
 */
final class QueueReader {

  /**
   * Orders by the store time of the next message, and then by queue so that the order is
   * deterministic.
   */
  static final Comparator<QueueReader> BY_TIME =
      Comparator.<QueueReader>comparingLong(reader -> reader.headTimeMs)
          .thenComparing(reader -> reader.queue.target());

  private final PageFetcher pageFetcher;
  private final MigrationPlan.Queue queue;
  private final Queue<Message> loaded = new ArrayDeque<>();
  private CompletableFuture<SourceCluster.Page> prefetched;
  private long next;
  private long headTimeMs;

  /**
   * Pulls pages asynchronously.
   *
   * @param permits limits the number of concurrent pulls
   * @param pageBytes the requested page size
   */
  record PageFetcher(SourceCluster source, Executor threads, Semaphore permits, int pageBytes) {

    CompletableFuture<SourceCluster.Page> begin(MigrationPlan.Queue queue, long offset) {
      return CompletableFuture.supplyAsync(
          () -> {
            permits.acquireUninterruptibly();
            try {
              return source.pull(queue.broker(), queue.source(), offset, pageBytes);
            } finally {
              permits.release();
            }
          },
          threads);
    }
  }

  QueueReader(PageFetcher pageFetcher, MigrationPlan.Queue queue) {
    this.pageFetcher = pageFetcher;
    this.queue = queue;
    this.next = queue.from();
    this.prefetched = pageFetcher.begin(queue, next);
  }

  MigrationPlan.Queue queue() {
    return queue;
  }

  /** Whether there is a next message. Loads the next page if necessary. */
  boolean hasNext() {
    if (loaded.isEmpty() && next < queue.end()) {
      load();
    }
    Message head = loaded.peek();
    if (head != null) {
      headTimeMs = head.storeTimeMs();
    }
    return head != null;
  }

  /** Returns the next message. Call only after {@link #hasNext()} has returned true. */
  Message next() {
    return loaded.remove();
  }

  private void load() {
    SourceCluster.Page page = await();
    for (Message message : page.messages()) {
      if (next < queue.end()) {
        if (message.queueOffset() != next) {
          throw gap("the next message returned has offset " + message.queueOffset());
        }
        loaded.add(message);
        next++;
      }
    }
    if (loaded.isEmpty()) {
      throw gap("its offsets range from " + page.minOffset() + " to " + page.maxOffset() + " now");
    }
    if (next < queue.end()) {
      prefetched = pageFetcher.begin(queue, next);
    }
  }

  private SourceCluster.Page await() {
    try {
      return prefetched.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private CliException gap(String what) {
    return new CliException(
        ExitCode.FAILED,
        "queue " + queue.source() + " returned no message at offset " + next + ": " + what,
        "If the source's retention has removed it, increase the retention"
            + " (fileReservedTime) and run again; if messages of this queue were copied before"
            + " the gap, use a new store. Otherwise exclude the topic with --topics '!"
            + queue.source().topic()
            + "'.");
  }
}
