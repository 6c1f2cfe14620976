package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the problems and counters of an archive. Thread-safe; never blocks for I/O. */
final class ArchiveMonitor {

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveMonitor.class);
  private static final int MAX_DAMAGED_OBJECTS = 1000;

  /**
   * Above this number of archived topics, a problem is reported. The additional topics are still
   * archived, because the alternatives are a gap or a full disk.
   */
  private static final int MAX_TOPICS = 2000;

  /**
   * A lag below this duration is never reported. With a very short maximum wait, the duration of a
   * normal upload would otherwise count as a lag.
   */
  private static final Duration MIN_REPORTED_LAG = Duration.ofMinutes(1);

  final LongAdder uploadedBytes = new LongAdder();
  final LongAdder fetchedBytes = new LongAdder();
  final CompressionPriority compressionPriority;

  /** The objects being uploaded. They may be in the bucket before they are in the catalog. */
  final Set<ObjectName> uploadsInFlight = ConcurrentHashMap.newKeySet();

  private final ArchiveCatalog catalog;
  private final TimeSource time;
  private final long maxLagMs;
  private final LongAdder failures = new LongAdder();
  private final Map<Operation, ArchiveProblem> outages = new ConcurrentSkipListMap<>();
  private final Map<String, Damage> damaged = new ConcurrentSkipListMap<>();
  private volatile BacklogScan scan = new BacklogScan(List.of(), 0);
  private volatile @Nullable ArchiveProblem undeletable;

  /**
   * The kinds of bucket requests. Outages are tracked per kind, because a missing permission can
   * affect just one kind.
   */
  enum Operation {
    READ,
    UPLOAD,
    /** An upload whose rejection delays only its own topic. */
    TOPIC_UPLOAD,
    DELETE
  }

  /**
   * The damage of an object. {@code part} is the byte position of the damaged block, or negative if
   * the damage was found while fetching or verifying the object.
   */
  private record Damage(long part, ArchiveProblem problem) {}

  private record BacklogScan(List<UploadBacklog> backlogs, long topicCount) {}

  ArchiveMonitor(ArchiveCatalog catalog, TimeSource time, Duration maxWait) {
    this.catalog = catalog;
    this.time = time;
    this.maxLagMs = Math.max(2 * maxWait.toMillis(), MIN_REPORTED_LAG.toMillis());
    this.compressionPriority = new CompressionPriority(time);
  }

  /** Runs an operation, records its result, and returns whether the operation succeeded. */
  boolean attempt(Operation operation, Runnable work) {
    try {
      work.run();
    } catch (ArchiveException e) {
      onOutage(operation, e);
      return false;
    }
    onSuccess(operation);
    return true;
  }

  void onSuccess(Operation operation) {
    if (outages.remove(operation) != null) {
      LOG.info("the archive's bucket accepts {} requests again", operation);
    }
  }

  /**
   * Runs a read of a part of an object, and records whether the part is damaged or the bucket is
   * unavailable.
   */
  <T> T read(String object, long part, Supplier<T> work) {
    try {
      T result = work.get();
      damaged.computeIfPresent(object, (_, damage) -> damage.part() == part ? null : damage);
      return result;
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.DAMAGED) {
        onDamage(object, part, e);
      } else {
        onOutage(Operation.READ, e);
      }
      throw e;
    }
  }

  void onOutage(Operation operation, ArchiveException e) {
    failures.increment();
    if (outages.put(
            operation,
            new ArchiveProblem(ArchiveProblem.Kind.UNREACHABLE, e.getMessage(), e.remedy()))
        == null) {
      LOG.warn("{}. {}", e.getMessage(), e.remedy());
    }
  }

  private void onDamage(String object, long part, ArchiveException e) {
    failures.increment();
    Damage damage =
        new Damage(
            part, new ArchiveProblem(ArchiveProblem.Kind.DAMAGED, e.getMessage(), e.remedy()));
    if (damaged.size() < MAX_DAMAGED_OBJECTS && damaged.putIfAbsent(object, damage) == null) {
      LOG.error("{}. {}", e.getMessage(), e.remedy());
    }
  }

  /** Removes the damage report of an object that has passed verification or is no longer needed. */
  void clearDamage(String object) {
    damaged.remove(object);
  }

  /** Records the result of a round of deletions, which has at most one rejection for each topic. */
  void setRejectedDeletions(List<ArchiveException> rejections) {
    if (rejections.isEmpty()) {
      undeletable = null;
      return;
    }
    failures.add(rejections.size());
    ArchiveProblem problem =
        new ArchiveProblem(
            ArchiveProblem.Kind.UNDELETABLE,
            "expired objects of %s cannot be deleted: %s"
                .formatted(
                    rejections.size() == 1 ? "one topic" : rejections.size() + " topics",
                    rejections.getFirst().getMessage()),
            "Release the object's legal hold, wait for the end of its lock, or allow the deletion (on S3: s3:DeleteObject and s3:DeleteObjectVersion). The deletion is retried every minute.");
    if (undeletable == null) {
      LOG.warn("{}. {}", problem.detail(), problem.remedy());
    }
    undeletable = problem;
  }

  boolean isFailing(Operation operation) {
    return outages.containsKey(operation);
  }

  void setBacklogs(List<UploadBacklog> current) {
    long topicCount =
        Stream.concat(
                current.stream().map(UploadBacklog::topic),
                catalog.topics().stream()
                    .filter(it -> !it.dropped() && it.liveNumber() < it.nextNumber())
                    .map(TopicRow::topic))
            .distinct()
            .count();
    scan = new BacklogScan(List.copyOf(current), topicCount);
  }

  /** Returns at most one problem of each kind, causes before their effects. */
  List<ArchiveProblem> problems() {
    List<ArchiveProblem> problems = new ArrayList<>();
    boolean owner = catalog.store().owner();
    if (!owner) {
      problems.add(ArchiveProblem.NOT_TAKEN);
    }
    outages.values().stream().findFirst().ifPresent(problems::add);
    damaged.values().stream().findFirst().map(Damage::problem).ifPresent(problems::add);
    long lagMs = lagMs();
    if (owner && lagMs > maxLagMs) {
      problems.add(
          new ArchiveProblem(
              ArchiveProblem.Kind.BEHIND,
              "messages have waited %s minutes for their upload, and stay on the local disk meanwhile"
                  .formatted(Duration.ofMillis(lagMs).toMinutes()),
              "See './mq archive status'. Check the bucket's speed and escrowmq.archive.max-rate, or narrow escrowmq.archive.topics."));
    }
    long topicCount = scan.topicCount();
    if (topicCount > MAX_TOPICS) {
      problems.add(
          new ArchiveProblem(
              ArchiveProblem.Kind.TOO_MANY_TOPICS,
              "%s archived topics have messages, but a broker supports %s; their many small objects slow uploads down and fill the store with rows"
                  .formatted(topicCount, MAX_TOPICS),
              "Run './mq archive drop TOPIC' for topics that need no archive, and exclude them in escrowmq.archive.topics."));
    }
    Optional.ofNullable(undeletable).ifPresent(problems::add);
    return problems;
  }

  private long lagMs() {
    long nowMs = time.nowMs();
    return scan.backlogs().stream()
        .mapToLong(it -> nowMs - it.oldestStoreMs())
        .reduce(0, Math::max);
  }

  void addTo(Map<String, Long> statistics) {
    List<TopicRow> topics = catalog.topics();
    statistics.put("archive-bytes", topics.stream().mapToLong(TopicRow::sizeBytes).sum());
    statistics.put(
        "archive-objects",
        topics.stream().mapToLong(it -> it.nextNumber() - it.firstNumber()).sum());
    statistics.put(
        "archive-pending-messages",
        scan.backlogs().stream().mapToLong(UploadBacklog::messages).sum());
    statistics.put("archive-uploaded-bytes-total", uploadedBytes.sum());
    statistics.put("archive-fetched-bytes-total", fetchedBytes.sum());
    statistics.put("archive-failures-total", failures.sum());
    List<ArchiveProblem> problems = problems();
    for (ArchiveProblem.Kind kind : ArchiveProblem.Kind.values()) {
      statistics.put(
          "archive-" + kind.name().toLowerCase(Locale.ROOT).replace('_', '-'),
          problems.stream().filter(it -> it.kind() == kind).count());
    }
  }
}
