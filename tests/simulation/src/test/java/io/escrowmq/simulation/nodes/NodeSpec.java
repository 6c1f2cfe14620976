package io.escrowmq.simulation.nodes;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.TopicSelector;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.RetentionRules;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.node.NodeSettings;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.RetentionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The settings of a node that stay the same throughout a run.
 *
 * @param brokerNames the names under which clients see the broker, its own name first
 */
public record NodeSpec(
    List<String> brokerNames, SiteSettings site, boolean archive, boolean users) {
  public static final String ADMINISTRATOR = "admin";
  private static final Duration ARCHIVE_RETENTION = Duration.ofHours(8);
  private static final int DEFAULT_QUEUES = 3;
  private static final long OBJECT_BYTES = 1 << 20;
  private static final long CACHE_BYTES = 256 << 20;

  public String name() {
    return brokerNames.getFirst();
  }

  /** Returns the retention of a topic that sets none. */
  public Duration defaultRetention() {
    return archive ? ARCHIVE_RETENTION : Engine.RETENTION;
  }

  public static User user(String name, User.Type type, User.Status status) {
    return new User(name, new Secret("secret-of-" + name), type, status);
  }

  NodeSettings settings(StorageCopy.StoreLocation store, Bucket bucket) {
    return new NodeSettings(
        NodeSettings.DEFAULT_BIND_ADDRESS,
        NodeSettings.DEFAULT_BIND_ADDRESS,
        store.type(),
        store.settings(),
        brokerSettings(store.settings().retention()),
        brokerNames.subList(1, brokerNames.size()),
        Map.of(),
        NodeSettings.DEFAULT_SHUTDOWN_GRACE,
        site,
        archive ? Optional.of(archiveOptions(bucket)) : Optional.empty());
  }

  private BrokerSettings brokerSettings(RetentionPolicy retention) {
    BrokerSettings.Topics topics = BrokerSettings.Topics.DEFAULT;
    User administrator = user(ADMINISTRATOR, User.Type.SUPER, User.Status.ENABLED);
    return BrokerSettings.DEFAULT
        .withName(name())
        .withTopics(
            new BrokerSettings.Topics(
                true, DEFAULT_QUEUES, topics.maxReconsumeTimes(), topics.delayLevels(), true))
        .withRetention(new RetentionRules(retention, false))
        .withSecurity(
            users ? new SecuritySettings(true, Optional.of(administrator)) : SecuritySettings.OPEN);
  }

  private static ArchiveOptions archiveOptions(Bucket bucket) {
    return new ArchiveOptions(
        "memory:",
        () -> bucket,
        new TopicSelector(List.of("*")),
        ARCHIVE_RETENTION,
        Duration.ofMinutes(1),
        ObjectLock.Mode.OFF,
        OBJECT_BYTES,
        CACHE_BYTES,
        0,
        false);
  }
}
