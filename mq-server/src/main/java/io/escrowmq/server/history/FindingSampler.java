package io.escrowmq.server.history;

import io.escrowmq.broker.history.MetricHistory;
import io.escrowmq.broker.history.ObservedFinding;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Records the findings of one broker. Blocks; not thread-safe. */
final class FindingSampler {

  /**
   * The next inspection is postponed by this multiple of the last one's duration, so that
   * inspections take about 0.25 % of the time.
   */
  private static final long BACKOFF_FACTOR = 400;

  private static final int MAX_SKIPPED_SAMPLES = 4;

  /** The codes of findings whose subjects use topics with other names. */
  private static final Pattern USES_TOPICS =
      Pattern.compile("(TRANSACTIONS|SAGA|STREAM|JOB)_.*|PRODUCERS_ABSENT|LATE_EVENTS");

  private final MetricHistory history;
  private final Supplier<List<Finding>> inspection;
  private final Supplier<NodeHealth> health;
  private final TimeSource time;
  private List<ObservedFinding> latest = List.of();
  private long nextInspectionNanos;
  private int skipped;

  FindingSampler(
      MetricHistory history,
      Supplier<List<Finding>> inspection,
      Supplier<NodeHealth> health,
      TimeSource time) {
    this.history = history;
    this.inspection = inspection;
    this.health = health;
    this.time = time;
    this.nextInspectionNanos = time.nanos();
  }

  void sample() {
    long startNanos = time.nanos();
    if (startNanos - nextInspectionNanos < 0 && skipped++ < MAX_SKIPPED_SAMPLES) {
      return;
    }
    skipped = 0;
    try {
      latest = inspection.get().stream().map(FindingSampler::observed).toList();
    } catch (BrokerException | StorageException e) {
      recordOutage();
      throw e;
    }
    nextInspectionNanos = startNanos + (time.nanos() - startNanos) * BACKOFF_FACTOR;
    history.recordFindings(time.nowMs(), latest);
  }

  /**
   * An inspection needs the store, so an outage of the store is recorded from the node's health.
   * The other findings are assumed to continue.
   */
  private void recordOutage() {
    NodeHealth now = health.get();
    if (!now.canSend()) {
      List<ObservedFinding> present = new ArrayList<>(latest);
      present.add(
          new ObservedFinding(
              Finding.Code.STORE_FAILING.name(), true, "", false, 0, now.reason(), "cluster"));
      history.recordFindings(time.nowMs(), present);
    }
  }

  /**
   * Omits the text of a finding with a subject, which may quote a message or name a topic that a
   * later reader may not see.
   */
  private static ObservedFinding observed(Finding finding) {
    String code = finding.code().name();
    return new ObservedFinding(
        code,
        finding.severity() == Finding.Severity.ACT,
        Objects.requireNonNullElse(finding.subject(), ""),
        USES_TOPICS.matcher(code).matches() || Finding.isOfStream(finding.page()),
        Objects.requireNonNullElse(finding.count(), 0L),
        finding.subject() == null ? finding.text() : "",
        finding.page());
  }
}
