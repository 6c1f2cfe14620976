package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.RetentionReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Checks one caller's permissions on the retention report, which requires permissions on the cluster.
 */
record CheckedRetention(RetentionReport report, Access access) implements RetentionReport {

  @Override
  public List<Unread> deleted() {
    access.requireCluster(Access.GET);
    return report.deleted();
  }

  @Override
  public List<Unread> endangered() {
    access.requireCluster(Access.GET);
    return report.endangered();
  }

  @Override
  public Duration unseen() {
    access.requireCluster(Access.GET);
    return report.unseen();
  }

  @Override
  public Optional<Duration> keptFor(String topic) {
    access.requireCluster(Access.LIST);
    return report.keptFor(topic);
  }
}
