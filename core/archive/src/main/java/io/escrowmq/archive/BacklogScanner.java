package io.escrowmq.archive;

import io.escrowmq.archive.UploadBacklog.PendingQueue;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Finds the messages that wait for their upload. Thread-safe; reads only the store. */
final class BacklogScanner {

  private static final ReadLimits FIRST_MESSAGE = new ReadLimits(1, 1);

  private final ArchiveContext context;

  /**
   * The result of the previous scan. A queue's oldest waiting message need not be read again while
   * its offset is unchanged.
   */
  private Map<QueueId, PendingQueue> previous = Map.of();

  BacklogScanner(ArchiveContext context) {
    this.context = context;
  }

  /** Returns the upload backlog of each topic. The backlog with the oldest message comes first. */
  synchronized List<UploadBacklog> scan() {
    Map<QueueId, PendingQueue> found = new HashMap<>();
    QueueListing.all(context.engine().log())
        .forEach(queue -> pending(queue).ifPresent(it -> found.put(queue, it)));
    previous = found;
    List<UploadBacklog> backlogs =
        found.values().stream()
            .collect(Collectors.groupingBy(it -> it.queue().topic()))
            .entrySet()
            .stream()
            .map(it -> new UploadBacklog(it.getKey(), it.getValue()))
            .sorted(Comparator.comparingLong(UploadBacklog::oldestStoreMs))
            .toList();
    context.monitor().setBacklogs(backlogs);
    return backlogs;
  }

  private Optional<PendingQueue> pending(QueueId queue) {
    if (!context.policy().isArchived(queue.topic())) {
      return Optional.empty();
    }
    MessageLog log = context.localLog(queue);
    QueueBounds local = log.bounds(queue);
    QueueBounds offsets =
        new QueueBounds(Math.max(local.min(), context.catalog().range(queue).max()), local.max());
    if (offsets.size() <= 0) {
      return Optional.empty();
    }
    PendingQueue known = previous.get(queue);
    if (known != null && known.offsets().min() == offsets.min()) {
      return Optional.of(
          new PendingQueue(queue, offsets, known.firstStoreMs(), known.firstBytes()));
    }
    try (MessageBatch batch = log.read(queue, offsets.min(), FIRST_MESSAGE)) {
      return batch.messages().stream()
          .findFirst()
          .map(first -> new PendingQueue(queue, offsets, first.storeTimeMs(), first.size()));
    }
  }
}
