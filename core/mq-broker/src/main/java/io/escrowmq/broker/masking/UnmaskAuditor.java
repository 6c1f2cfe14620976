package io.escrowmq.broker.masking;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Audits unmasked reads. Unlike the record of a masked read, this record is a precondition of the
 * read. Thread-safe.
 */
final class UnmaskAuditor {

  private static final Duration INTERVAL = Duration.ofMinutes(5);
  private static final int MAX_REMEMBERED_READS = 1_000;

  private final AuditLog audit;
  private final TimeSource time;
  private final Map<Read, Long> recordedAtNanos = new ConcurrentHashMap<>();

  private record Read(Author author, String topic) {}

  UnmaskAuditor(AuditLog audit, TimeSource time) {
    this.audit = audit;
    this.time = time;
  }

  /**
   * Stores a record unless a recent one has the same author, reason and topic. Blocks, and throws
   * if the write fails.
   */
  void record(Author author, String topic, Map<String, ?> details) {
    Read read = new Read(author, topic);
    Long last = recordedAtNanos.get(read);
    if (last != null && time.nanos() - last < INTERVAL.toNanos()) {
      return;
    }
    try {
      boolean _ =
          author.call(() -> {
            audit.note("message.unmask", topic, new TreeMap<>(details));
            return true;
          });
    } catch (Exception e) {
      throw BrokerExceptions.of(e);
    }
    if (recordedAtNanos.size() >= MAX_REMEMBERED_READS) {
      recordedAtNanos.clear();
    }
    recordedAtNanos.put(read, time.nanos());
  }
}
