package io.escrowmq.archive;

import io.escrowmq.archive.ArchiveMonitor.Operation;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.stream.Collectors;

/**
 * The topics whose uploads the bucket rejects, for example because a policy limits the length of
 * locks. They are retried one at a time and with a backoff, because each attempt may leave an
 * object in the bucket. Thread-safe.
 */
final class RejectedUploads {

  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(2_000, 64_000);

  private final ArchiveMonitor monitor;
  private final TimeSource time;

  /** In the order of their retries. */
  private final SequencedSet<String> topics = new LinkedHashSet<>();

  private int failedRetries;
  private long nextRetryMs;

  RejectedUploads(ArchiveMonitor monitor, TimeSource time) {
    this.monitor = monitor;
    this.time = time;
  }

  /** Returns the due backlogs without those that must wait for their retry. */
  synchronized List<UploadBacklog> admit(List<UploadBacklog> due) {
    topics.retainAll(due.stream().map(UploadBacklog::topic).collect(Collectors.toSet()));
    if (topics.isEmpty()) {
      failedRetries = 0;
      monitor.onSuccess(Operation.TOPIC_UPLOAD);
      return due;
    }
    boolean retry = time.steadyMs() >= nextRetryMs;
    return due.stream()
        .filter(
            it -> !topics.contains(it.topic()) || (retry && it.topic().equals(topics.getFirst())))
        .toList();
  }

  synchronized void add(String topic, ArchiveException rejection) {
    if (topics.contains(topic)) {
      failedRetries++;
    }
    topics.addLast(topic);
    nextRetryMs = time.steadyMs() + BACKOFF.delay(failedRetries + 1, time.nanos()).toMillis();
    monitor.onOutage(Operation.TOPIC_UPLOAD, rejection);
  }

  /** Lets the topic upload in every round again, and passes the retry to the next topic. */
  synchronized void remove(String topic) {
    topics.remove(topic);
  }

  synchronized boolean contains(String topic) {
    return topics.contains(topic);
  }
}
