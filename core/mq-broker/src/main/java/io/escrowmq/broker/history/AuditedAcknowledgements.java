package io.escrowmq.broker.history;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.audit.AuditJson;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Keeps acknowledgements as records of the audit log, and reads these records once, when the first
 * finding about the past needs them. They are in the same store as the finding's evidence, so a
 * takeover or a restore treats both alike.
 */
public final class AuditedAcknowledgements implements FindingAcknowledgements {

  public static final String ACTION = "finding.acknowledge";

  /** A loss is reported for seven days after its last occurrence. */
  private static final long VALID_FOR_MS = Duration.ofDays(8).toMillis();

  private final StoredAuditLog audit;
  private final TimeSource time;
  private final Map<String, Acknowledgement> byId = new HashMap<>();
  private boolean loaded;

  public AuditedAcknowledgements(StoredAuditLog audit, TimeSource time) {
    this.audit = audit;
    this.time = time;
  }

  @Override
  public synchronized Optional<Acknowledgement> find(String id) {
    long fromMs = time.nowMs() - VALID_FOR_MS;
    if (!loaded) {
      BrokerExceptions.translate(() -> audit.entriesSince(fromMs, ACTION))
          .reversed()
          .forEach(this::load);
      loaded = true;
    }
    return Optional.ofNullable(byId.get(id)).filter(it -> it.atMs() >= fromMs);
  }

  @Override
  public synchronized void acknowledge(SeenFinding finding) {
    Map<String, Object> details = new TreeMap<>();
    details.put("id", finding.id());
    details.put("code", finding.code());
    details.put("topic", finding.topic());
    details.put("count", finding.count());
    details.put("mark", finding.mark());
    details.put("seenAtMs", finding.seenAtMs());
    long nowMs = time.nowMs();
    boolean wasLoaded = loaded;
    // A write that fails at its deadline may still be applied.
    loaded = false;
    audit.note(ACTION, finding.subject(), details);
    loaded = wasLoaded;
    Author author = Author.current();
    byId.values().removeIf(it -> it.atMs() < nowMs - VALID_FOR_MS);
    byId.put(
        finding.id(),
        new Acknowledgement(
            finding.mark(), finding.seenAtMs(), nowMs, author.user(), author.reason()));
  }

  private void load(AuditEntry entry) {
    Map<String, Object> fields = AuditJson.read(entry.json());
    if (fields.get("after") instanceof Map<?, ?> details
        && details.get("seenAtMs") instanceof Number seenAtMs) {
      byId.put(
          String.valueOf(details.get("id")),
          new Acknowledgement(
              String.valueOf(details.get("mark")),
              seenAtMs.longValue(),
              entry.atMs(),
              entry.user(),
              String.valueOf(fields.get("reason"))));
    }
  }
}
