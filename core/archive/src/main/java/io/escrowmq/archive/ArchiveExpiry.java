package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.ToldReaders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Applies retention to archived objects in three steps: raises the start offsets past expired
 * objects, marks the objects without readable messages as unused, and deletes them after a delay.
 * An object is deleted from the bucket before its catalog row, so that a crash leaves no untracked
 * object. Only the deletion needs the bucket.
 */
record ArchiveExpiry(ArchiveContext context, ToldReaders readers) {

  private static final int MAX_OBJECTS_PER_STEP = 256;

  /** The wait after an object lock expires, because the object store's clock may be behind. */
  private static final long LOCK_MARGIN_MS = Duration.ofHours(1).toMillis();

  /**
   * Deletes the messages that have expired while waiting for upload. This limits local disk use
   * during a long outage of the bucket.
   */
  void expireWaiting(UploadBacklog backlog) {
    long cutoffMs = cutoffMs(backlog.topic());
    Map<Integer, Long> starts = new HashMap<>();
    backlog.queues().stream()
        .filter(it -> it.firstStoreMs() < cutoffMs)
        .forEach(it ->
            starts.put(it.queue().queue(), context.engine().log().offsetAt(it.queue(), cutoffMs)));
    trim(context.catalog().topic(backlog.topic()), starts);
  }

  void expireObjects(String topic) {
    TopicRow row = context.catalog().topic(topic);
    if (row.liveNumber() == row.nextNumber()) {
      return;
    }
    if (context.policy().isArchived(topic)) {
      long cutoffMs = cutoffMs(topic);
      Map<Integer, Long> starts = new HashMap<>();
      objects(topic, row.liveNumber(), row.nextNumber())
          .takeWhile(it -> it.lastStoreMs() < cutoffMs)
          .forEach(it -> it.marks().forEach((queue, mark) -> starts.put(queue, mark.endOffset())));
      trim(row, starts);
    }
    markUnused(context.catalog().topic(topic));
  }

  /**
   * Raises the queues' start offsets past the expired messages, as far as the {@code readers}
   * allow. A reader may still need expired messages, for example a link that has not sent them yet.
   */
  private void trim(TopicRow row, Map<Integer, Long> expiredBelow) {
    Map<QueueId, Long> planned = new HashMap<>();
    expiredBelow.forEach((number, end) -> planned.put(new QueueId(row.topic(), number), end));
    Map<Integer, Long> starts = new HashMap<>();
    List<Mutation> trims = new ArrayList<>();
    Map<QueueId, QueueBounds> deleted = new HashMap<>();
    readers
        .deletableBelow(planned, context.engine().tables())
        .forEach((queue, start) -> {
          long min = context.bounds(queue).min();
          if (start > min) {
            starts.put(queue.queue(), start);
            trims.add(new Mutation.Trim(queue, start));
            // Older blocks go first, or their messages would outlive newer values and tombstones.
            long first =
                context
                    .policy()
                    .blocks()
                    .deleteIfOlder(queue, start)
                    .map(QueueBounds::min)
                    .orElse(min);
            deleted.put(queue, new QueueBounds(Math.min(first, min), start));
          }
        });
    if (!trims.isEmpty()) {
      TopicRow current = context.catalog().topic(row.topic());
      context.catalog().update(current, current.startingAt(starts), trims);
      readers.forgotten(deleted);
    }
  }

  private void markUnused(TopicRow row) {
    String topic = row.topic();
    Map<Integer, Long> minimums = new HashMap<>();
    row.marks()
        .keySet()
        .forEach(queue -> minimums.put(queue, firstNeededOffset(new QueueId(topic, queue))));
    TopicRow raised = row.startingAt(minimums);
    List<ObjectRow> unused =
        objects(topic, row.liveNumber(), row.nextNumber())
            .takeWhile(it ->
                it.marks().keySet().stream()
                    .allMatch(queue -> it.mark(queue).endOffset() <= raised.startOffset(queue)))
            .toList();
    if (!unused.isEmpty()) {
      long observedMs = observedMs();
      context
          .catalog()
          .update(
              row,
              raised.withLiveNumber(row.liveNumber() + unused.size()),
              unused.stream().map(it -> it.unusedSince(observedMs).put(topic)).toList());
      unused.forEach(
          it -> context.monitor().clearDamage(context.catalog().locate(topic, it).name()));
    }
  }

  /**
   * Returns the lowest offset whose object must be kept. The bounds include the queue's {@link
   * LocalBlocks}, so that objects uploaded from those blocks are kept. Reads use such objects only
   * after the upload has reached the engine's minimum offset.
   */
  private long firstNeededOffset(QueueId queue) {
    return context.bounds(queue, context.localLog(queue).bounds(queue)).min();
  }

  /**
   * Deletes the objects that are due. An object that the bucket keeps delays only its own topic.
   */
  void deleteUnused() {
    List<ArchiveException> rejections = new ArrayList<>();
    for (TopicRow row : context.catalog().topics()) {
      try {
        deleteUnused(row);
      } catch (ArchiveException e) {
        e.throwUnlessRejection();
        rejections.add(e);
      }
    }
    context.monitor().setRejectedDeletions(rejections);
  }

  private void deleteUnused(TopicRow row) {
    String topic = row.topic();
    objects(topic, row.firstNumber(), row.liveNumber())
        .takeWhile(this::isDeletable)
        .forEachOrdered(object -> {
          context.bucket().purge(context.catalog().locate(topic, object));
          TopicRow current = context.catalog().topic(topic);
          context.catalog().update(current, current.without(object), List.of(object.delete(topic)));
        });
  }

  private boolean isDeletable(ObjectRow object) {
    return observedMs() - object.unusedSinceMs() >= ArchiveOptions.DELETION_DELAY.toMillis()
        && context.time().nowMs() > object.lockedUntilMs() + LOCK_MARGIN_MS;
  }

  private Stream<ObjectRow> objects(String topic, long from, long to) {
    return LongStream.range(from, to)
        .limit(MAX_OBJECTS_PER_STEP)
        .mapToObj(number -> context.catalog().object(topic, number));
  }

  private long cutoffMs(String topic) {
    Duration age = context.policy().maxAge(topic);
    return clock().map(it -> it.storedBefore(age)).orElse(context.time().nowMs() - age.toMillis());
  }

  private long observedMs() {
    return clock().map(RetentionClock::observedMs).orElse(context.time().nowMs());
  }

  private Optional<RetentionClock> clock() {
    return context.engine().maintenance().clock();
  }
}
