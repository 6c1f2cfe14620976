package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.RetentionReport.TopicBacklog;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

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
  public List<TopicBacklog> largeBacklogs() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return report.largeBacklogs();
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

  @Override
  public OptionalLong sizeBytes(String topic) {
    permissionChecker.requireTopic(topic, PermissionChecker.DESCRIBE);
    return report.sizeBytes(topic);
  }

  @Override
  public long compactedOffsets(QueueId queue) {
    permissionChecker.requireDescribe(Resource.topic(queue.topic()));
    return report.compactedOffsets(queue);
  }

  /** A preview requires the same permission as changing the topic's configuration. */
  @Override
  public Optional<Preview> preview(TopicConfig changed) {
    permissionChecker.requireTopic(changed.name(), PermissionChecker.CREATE);
    return report.preview(changed);
  }

  @Override
  public Optional<DiskSpace> diskSpace() {
    permissionChecker.requireCluster(PermissionChecker.LIST);
    return report.diskSpace();
  }
}
