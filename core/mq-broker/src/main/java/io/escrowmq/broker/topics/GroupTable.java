package io.escrowmq.broker.topics;

import io.escrowmq.broker.audit.AuditDescriptions;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores consumer groups as table rows and caches all of them in memory. A group enters the cache
 * only after its row is durable. Thread-safe.
 */
public final class GroupTable implements BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(GroupTable.class);
  public static final String TABLE = GroupCodec.TABLE;

  private final Storage storage;
  private final TimeSource time;
  private final BrokerSettings.Topics settings;
  private final StoredAuditLog audit;
  private final ReadBans bans;
  private final GroupPauses pauses;
  private final Map<String, GroupConfig> groups = new ConcurrentHashMap<>();

  /** Loads all groups. Blocks. */
  public GroupTable(
      Storage storage, TimeSource time, BrokerSettings.Topics settings, StoredAuditLog audit) {
    this.storage = storage;
    this.time = time;
    this.settings = settings;
    this.audit = audit;
    this.bans = new ReadBans(storage, audit);
    this.pauses = new GroupPauses(storage, audit, time);
    TableScan.all(storage.tables(), TABLE)
        .forEach(row -> groups.put(row.key().asUtf8(), GroupCodec.decode(row)));
  }

  public boolean contains(String group) {
    return groups.containsKey(group);
  }

  /** Rejects a group that does not exist. */
  public void require(String group) {
    if (!contains(group)) {
      throw new BrokerException(
          ErrorCode.GROUP_NOT_FOUND,
          "consumer group " + group + " does not exist",
          "Create it, or check its name.");
    }
  }

  public int count() {
    return groups.size();
  }

  /**
   * Returns the group, with the broker's settings filled in where it has none of its own, or null
   * if it does not exist.
   */
  @Nullable
  public GroupConfig find(String group) {
    GroupConfig found = groups.get(group);
    return found == null ? null : resolved(found);
  }

  /** Whether the group belongs to an SQL job. */
  public boolean isOfJob(String group) {
    GroupConfig found = groups.get(group);
    return found != null && found.others().containsKey(StoredJob.GROUP_SETTING);
  }

  /** Returns all groups in name order. */
  public List<GroupConfig> list() {
    return groups.values().stream()
        .map(this::resolved)
        .sorted(Comparator.comparing(GroupConfig::name))
        .toList();
  }

  /**
   * Returns the number of retries after the first attempt before a message of the group becomes a
   * dead letter.
   */
  public int maxRetries(String group) {
    GroupConfig found = groups.get(group);
    return found == null || found.maxRetries() < 0
        ? settings.maxReconsumeTimes()
        : found.maxRetries();
  }

  /**
   * Returns the group without the broker's defaults filled in, or null if it does not exist. Called
   * for every pull.
   */
  @Nullable
  public GroupConfig stored(String group) {
    return groups.get(group);
  }

  public GroupPauses pauses() {
    return pauses;
  }

  public ReadBans bans() {
    return bans;
  }

  /** Returns the policy that determines the delays of the group's retries. */
  public RetryPolicy retryPolicy(String group) {
    GroupConfig found = groups.get(group);
    return found == null ? RetryPolicy.LEVELS : found.retryPolicy();
  }

  /** Whether the group exists, and retention spares its unfinished messages. */
  public boolean keepsUnfinished(String group) {
    GroupConfig found = groups.get(group);
    return found != null && GroupRetentionPolicy.keeps(found) && canKeepMessages();
  }

  /** Returns the names of the groups that keep their unfinished messages. */
  public Set<String> keepingUnfinished() {
    return groups.keySet().stream().filter(this::keepsUnfinished).collect(Collectors.toSet());
  }

  /**
   * Returns the group's start position for a topic. A time does not apply to its own retries and
   * dead letters.
   */
  public Optional<GroupStartPosition> startPosition(String group, String topic) {
    return GroupStartPosition.of(groups.get(group))
        .filter(it ->
            it.isEarliest()
                || !(TopicNames.isRetry(topic) || topic.equals(TopicNames.deadLetterOf(group))));
  }

  /**
   * Rejects a start position or retention attributes that are invalid, or that the storage engine
   * cannot honour.
   */
  public void checkAttributes(GroupConfig group) {
    GroupStartPosition.check(group, time.nowMs());
    GroupRetentionPolicy.check(group, canKeepMessages());
  }

  private boolean canKeepMessages() {
    return storage.capabilities().contains(Capability.RETENTION_GUARD);
  }

  /** Whether the group's members are notified when other members join or leave. */
  public boolean notifies(String group) {
    GroupConfig found = groups.get(group);
    return found == null || found.notifies();
  }

  /**
   * Creates the group and its retry topic if the group does not exist and auto-creation is enabled.
   * May block.
   */
  public void ensure(String group, TopicManager topicManager) {
    ensure(group, false, topicManager);
  }

  /**
   * Like {@link #ensure(String, TopicManager)}.
   *
   * @param temporary whether a new group serves one run of an application, and so keeps nothing
   */
  public void ensure(String group, boolean temporary, TopicManager topicManager) {
    if (groups.containsKey(group)) {
      return;
    }
    requireUsable(group);
    // The lock keeps the defaults from replacing settings that arrive at the same time.
    synchronized (this) {
      if (!groups.containsKey(group)) {
        Map<String, String> attributes =
            temporary ? Map.of(GroupRetentionPolicy.KEEP_UNFINISHED, "false") : Map.of();
        write(
            GroupConfig.of(group, GroupCodec.USE_BROKER_RETRIES).withAttributes(attributes),
            topicManager,
            topicManager.placement().marker(CreationMarker.ALL_SHARDS, TABLE, group));
        LOG.info("consumer group {} created", group);
      }
    }
  }

  /** Stores or deletes a group's row for the catalog. Blocks. */
  public synchronized void apply(
      String name, Optional<GroupConfig> group, TopicManager topicManager) {
    group.ifPresentOrElse(
        it -> write(it, topicManager, List.of()),
        () ->
            StoreWrites.atomic(
                storage,
                WriteBatch.of(new Mutation.Delete(TABLE, GroupCodec.key(name))),
                () -> groups.remove(name)));
  }

  /**
   * Rejects a group that does not exist and cannot be auto-created, because its name is invalid or
   * auto-creation is off.
   */
  public void requireUsable(String group) {
    if (groups.containsKey(group)) {
      return;
    }
    TopicNames.checkGroup(group);
    if (!settings.autoCreate()) {
      throw new BrokerException(
          ErrorCode.GROUP_NOT_FOUND,
          "consumer group " + group + " does not exist and auto-creation is off",
          "Create the group with './mq group create " + group + "', or enable auto-creation.");
    }
  }

  /** Creates a group with the broker's settings for an operator, unless it exists. Blocks. */
  public synchronized void putIfAbsent(String group, TopicManager topicManager) {
    if (!contains(group)) {
      put(GroupConfig.of(group, settings.maxReconsumeTimes()), topicManager);
    }
  }

  /** Creates or updates a group for an operator. Blocks. */
  public synchronized void put(GroupConfig group, TopicManager topicManager) {
    GroupConfig before = find(group.name());
    List<Mutation> record =
        group.equals(before)
            ? List.of()
            : List.of(
                audit.record(
                    before == null ? "group.create" : "group.update",
                    group.name(),
                    AuditDescriptions.of(before),
                    AuditDescriptions.of(group)));
    write(group, topicManager, record);
  }

  /** Stores a group, and its retry topic with the configured number of queues. Blocks. */
  private void write(GroupConfig group, TopicManager topicManager, List<Mutation> record) {
    WriteBatch.Builder batch = WriteBatch.builder().addAll(record);
    batch.add(
        new Mutation.Put(
            TABLE, GroupCodec.key(group.name()), GroupCodec.value(group, time.nowMs())));
    String name = TopicNames.retryOf(group.name());
    TopicConfig known = topicManager.find(name);
    // Removed queues stay readable, because they can have stored or held retries.
    int readQueues = Math.max(group.retryQueues(), known == null ? 0 : known.readQueues());
    TopicConfig retry =
        new TopicConfig(
            name,
            readQueues,
            group.retryQueues(),
            TopicConfig.READ | TopicConfig.WRITE,
            0,
            false,
            known == null ? Map.of() : known.attributes());
    boolean changes = known == null || known.writeQueues() != retry.writeQueues();
    if (changes) {
      batch.add(TopicManager.putOf(retry));
    }
    StoreWrites.atomic(
        storage,
        batch.build(),
        () -> {
          if (changes) {
            topicManager.written(retry);
          }
          groups.put(group.name(), group);
        });
  }

  /** Deletes a group's row for an operator. Blocks. */
  public synchronized void remove(String group) {
    Mutation deletion = new Mutation.Delete(TABLE, GroupCodec.key(group));
    audit.writeWithRecord(
        deletion,
        "group.delete",
        group,
        AuditDescriptions.of(find(group)),
        Map.of(),
        () -> groups.remove(group));
  }

  /** Deletes the bans and the pause of a removed group. Blocks. */
  @Override
  public synchronized void onGroupDeleted(String group, boolean withOffsets) {
    bans.removeAll(group);
    pauses.set(group, false);
  }

  /** Fills in the broker's settings where the group has none of its own. */
  public GroupConfig resolved(GroupConfig group) {
    return resolved(group, settings);
  }

  /** Fills in the broker's settings where the group has none of its own. */
  static GroupConfig resolved(GroupConfig group, BrokerSettings.Topics settings) {
    return group.maxRetries() >= 0
        ? group
        : new GroupConfig(
            group.name(),
            group.consumes(),
            group.broadcasts(),
            group.ordered(),
            group.notifies(),
            group.retryQueues(),
            settings.maxReconsumeTimes(),
            group.attributes(),
            group.others(),
            group.retryPolicy());
  }
}
