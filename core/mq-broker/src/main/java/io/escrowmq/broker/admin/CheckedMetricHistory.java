package io.escrowmq.broker.admin;

import io.escrowmq.broker.history.FindingEpisode;
import io.escrowmq.broker.history.MetricHistory;
import io.escrowmq.broker.history.ObservedFinding;
import io.escrowmq.broker.history.SeriesInterval;
import io.escrowmq.broker.history.SeriesName;
import io.escrowmq.broker.history.SeriesValues;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks one caller's permissions on the history. Only operators may read the history, and not that
 * of a topic or group that an ACL entry denies to them.
 */
final class CheckedMetricHistory implements MetricHistory {

  private final MetricHistory history;
  private final PermissionChecker permissionChecker;

  CheckedMetricHistory(MetricHistory history, PermissionChecker permissionChecker) {
    this.history = history;
    this.permissionChecker = permissionChecker;
  }

  @Override
  public List<SeriesInterval> series(SeriesName name, long fromMs, long toMs) {
    permissionChecker.requireRole(Role.LOOK, "read the history");
    permissionChecker.throwIfRejected(
        switch (name.kind()) {
          case TOPIC -> denial(Resource.topic(name.name()));
          case GROUP -> denial(Resource.group(name.name()));
          case BROKER -> Optional.empty();
        });
    return history.series(name, fromMs, toMs);
  }

  @Override
  public List<FindingEpisode> findings(long fromMs, long toMs) {
    permissionChecker.requireRole(Role.LOOK, "read the history");
    return permissionChecker.filterAllowed(
        history.findings(fromMs, toMs), it -> denial(it.finding()));
  }

  @Override
  public void record(long atMs, long observedMs, Map<SeriesName, SeriesValues> values) {
    permissionChecker.requireSuperUser("write the history");
    history.record(atMs, observedMs, values);
  }

  @Override
  public void recordFindings(long atMs, List<ObservedFinding> present) {
    permissionChecker.requireSuperUser("write the history");
    history.recordFindings(atMs, present);
  }

  private Optional<String> denial(ObservedFinding finding) {
    if (finding.usesTopics() && permissionChecker.hasDeniedTopics()) {
      return Optional.of("past findings that may concern a denied topic are hidden");
    }
    return finding.subject().isEmpty()
        ? Optional.empty()
        : denial(Resource.group(finding.subject()))
            .or(() -> denial(Resource.topic(finding.subject())));
  }

  private Optional<String> denial(Resource resource) {
    return permissionChecker.denial(resource, PermissionChecker.READ);
  }
}
