package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.RetentionReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Checks one caller's permissions on the retention report, which requires permissions on the
 * cluster.
 */
record CheckedRetention(RetentionReport report, PermissionChecker permissionChecker)
    implements RetentionReport {

  @Override
  public List<Unread> deleted() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return report.deleted();
  }

  @Override
  public List<Unread> endangered() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return report.endangered();
  }

  @Override
  public Duration unseen() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return report.unseen();
  }

  @Override
  public Optional<Duration> keptFor(String topic) {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return report.keptFor(topic);
  }
}
