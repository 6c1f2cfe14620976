package io.escrowmq.broker.audit;

import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Audits an action that changes nothing and can be frequent, such as a read or a log-in. Writes at
 * most one record for each user, address and subject in an interval. A record that the store
 * refuses goes to the server's log, because operators must be able to work on a failing store.
 * Thread-safe.
 */
public final class AccessAuditor {
  /** The subject of the records that count the events beyond an interval's limit. */
  public static final String OVERFLOW = "(further records omitted)";

  private static final Logger LOG = LoggerFactory.getLogger(AccessAuditor.class);

  /** The time for which a request waits for its record. The write continues afterwards. */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(2);

  /** Beyond this number, an auditor without a limit may repeat a record. */
  private static final int MAX_REMEMBERED_ACCESSES = 10_000;

  private static final int UNLIMITED = Integer.MAX_VALUE;

  private final String action;
  private final Duration interval;
  private final int maxRecords;
  private final TimeSource time;

  /** The accesses that have a record in the current interval. Guarded by this. */
  private final Set<Access> recorded = new HashSet<>();

  private long intervalStartNanos;
  private long omitted;

  private record Access(String user, String from, String subject) {}

  private record Entry(String subject, Map<String, ?> details) {}

  /** Creates an auditor that omits only repetitions. */
  public AccessAuditor(String action, Duration interval, TimeSource time) {
    this(action, interval, UNLIMITED, time);
  }

  /**
   * Creates an auditor of refusals, which a caller can vary without end. Beyond {@code maxRecords}
   * in an interval, the 1st, 2nd, 4th, 8th (and so on) event writes an {@link #OVERFLOW}.
   */
  public AccessAuditor(String action, Duration interval, int maxRecords, TimeSource time) {
    this.action = action;
    this.interval = interval;
    this.maxRecords = maxRecords;
    this.time = time;
    this.intervalStartNanos = time.nanos();
  }

  /**
   * Records an access, unless the interval has such a record already. Blocks while a record is
   * written.
   */
  public void record(
      Supplier<AuditLog> log, Author author, String subject, Map<String, ?> details) {
    Optional<Entry> admitted = admit(new Access(author.user(), author.from(), subject), details);
    if (admitted.isEmpty()) {
      return;
    }
    try {
      boolean _ =
          Thread.ofVirtual()
              .name("audit-" + action)
              .start(() -> write(log, author, admitted.get().subject(), admitted.get().details()))
              .join(WRITE_TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the record to write, if any. */
  private synchronized Optional<Entry> admit(Access access, Map<String, ?> details) {
    long now = time.nanos();
    if (now - intervalStartNanos >= interval.toNanos()
        || recorded.size() >= MAX_REMEMBERED_ACCESSES) {
      recorded.clear();
      omitted = 0;
      intervalStartNanos = now;
    }
    if (recorded.contains(access)) {
      return Optional.empty();
    }
    if (recorded.size() < maxRecords) {
      recorded.add(access);
      return Optional.of(new Entry(access.subject(), details));
    }
    return Long.bitCount(++omitted) == 1
        ? Optional.of(new Entry(OVERFLOW, Map.of("omitted", omitted)))
        : Optional.empty();
  }

  private void write(
      Supplier<AuditLog> log, Author author, String subject, Map<String, ?> details) {
    try {
      boolean _ =
          author.call(() -> {
            log.get().note(action, subject, new TreeMap<>(details));
            return true;
          });
    } catch (Exception e) {
      LOG.warn(
          "The audit log lacks the record {} of {} by '{}' from {}: {}",
          action,
          subject,
          author.user(),
          author.from(),
          e.getMessage());
    }
  }
}
