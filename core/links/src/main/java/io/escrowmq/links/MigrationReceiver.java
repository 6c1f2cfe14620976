package io.escrowmq.links;

import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sending.DelayHistoryTable;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stores the messages and consumer offsets that a link reads from a RocketMQ cluster. As in the
 * migration itself, messages are stored unchanged. Thread-safe; blocks.
 */
public final class MigrationReceiver {

  private static final String MOVED_GROUPS_TABLE = "link-moved-groups";

  /**
   * Starts the keys of {@link #omittedTopics} in the table of moved groups. No group's name has
   * this character. The prefix alone marks the list as complete.
   */
  private static final String TOPIC_KEY_PREFIX = "@";

  private final Storage storage;
  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topics;
  private final GroupTable groups;
  private final GroupCursors offsets;
  private final MessageWriter messageWriter;
  private final LinkTables tables;
  private final BrokerCounters counters;
  private final DelayHistoryTable delays;
  private final Set<String> movedGroups = ConcurrentHashMap.newKeySet();

  MigrationReceiver(
      Storage storage,
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      GroupTable groups,
      GroupCursors offsets,
      MessageWriter messageWriter,
      LinkTables tables,
      BrokerCounters counters,
      DelayHistoryTable delays) {
    this.storage = storage;
    this.admissionControl = admissionControl;
    this.topics = topics;
    this.groups = groups;
    this.offsets = offsets;
    this.messageWriter = messageWriter;
    this.tables = tables;
    this.counters = counters;
    this.delays = delays;
    tables.rows(MOVED_GROUPS_TABLE, "").forEach(it -> movedGroups.add(it.key().asUtf8()));
  }

  /** Returns the stored positions of all queues. */
  public List<MigratedQueue> queues() {
    return tables.rows(MigratedQueue.TABLE, "").stream().map(MigratedQueue::of).toList();
  }

  /**
   * Returns the rows that record the topics that RocketMQ has, and that are not meant to be copied.
   */
  public static List<Mutation.Put> omittedTopics(Collection<String> topics) {
    return Stream.concat(topics.stream(), Stream.of(""))
        .map(it -> LinkTables.put(MOVED_GROUPS_TABLE, TOPIC_KEY_PREFIX + it, _ -> {}))
        .toList();
  }

  /**
   * Returns those uncopied topics that RocketMQ did not have at the migration. If an earlier
   * release has migrated without recording the omitted topics, the first call records them.
   */
  public List<String> newTopicsAmong(List<String> uncopied) {
    Set<String> omitted =
        tables.rows(MOVED_GROUPS_TABLE, TOPIC_KEY_PREFIX).stream()
            .map(it -> it.key().asUtf8().substring(TOPIC_KEY_PREFIX.length()))
            .collect(Collectors.toSet());
    if (!omitted.contains("")) {
      tables.write(List.copyOf(omittedTopics(uncopied)));
      return List.of();
    }
    return uncopied.stream()
        .filter(it -> !omitted.contains(it))
        .filter(
            it -> !MessageOrigin.isRetryOrDeadLetter(it) || groups.contains(TopicNames.groupOf(it)))
        .toList();
  }

  /**
   * Returns the last copied message of a queue, with its offset in RocketMQ. Until the link has
   * copied a message, that is the migration's last message, whose offset is the same here.
   */
  public MessageFingerprint lastCopied(MigratedQueue queue) {
    return queue.last().offset() >= 0 || queue.alignedUntil() == 0
        ? queue.last()
        : MessageLookups.at(storage.log(), queue.target(), queue.alignedUntil() - 1)
            .map(MessageFingerprint::of)
            .orElse(MessageFingerprint.NONE);
  }

  /** Returns the stored position of a queue. */
  public MigratedQueue reload(MigratedQueue queue) {
    return positionIn(rowOf(queue));
  }

  private TableRow rowOf(MigratedQueue queue) {
    return tables.row(MigratedQueue.TABLE, queue.key()).orElseThrow();
  }

  private MigratedQueue positionIn(TableRow row) {
    MigratedQueue stored = MigratedQueue.of(row);
    return stored.withTargetEnd(storage.log().bounds(stored.target()).max());
  }

  /**
   * Appends messages and stores the position in one write. Does nothing if the stored position
   * differs from {@code from}.
   *
   * @param messages the source's messages from {@code from.next()} to {@code next}
   * @param storeHost the address of this broker
   */
  public void store(
      MigratedQueue from, List<Message> messages, long next, InetSocketAddress storeHost) {
    admissionControl.checkOpen();
    QueueId target = from.target();
    if (target.queue() >= topics.queueCount(target.topic())) {
      throw new BrokerException(
          ErrorCode.TOPIC_NOT_FOUND,
          "the queue " + target + " no longer exists on this server",
          "Restore the topic with its original number of queues.");
    }
    TableRow row = rowOf(from);
    MigratedQueue stored = positionIn(row);
    if (stored.next() != from.next()) {
      return;
    }
    WriteBatch.Builder batch =
        WriteBatch.builder()
            .add(new Mutation.Require(MigratedQueue.TABLE, row.key(), row.version()))
            .add(
                new MigratedQueue(
                        target,
                        from.sourceBroker(),
                        from.sourceQueue(),
                        next,
                        Math.max(from.alignedUntil(), stored.alignedUntil()),
                        stored.missed() + next - from.next() - messages.size(),
                        messages.isEmpty()
                            ? stored.last()
                            : MessageFingerprint.of(messages.getLast()))
                    .put());
    messages.forEach(
        it -> batch.add(new Mutation.Append(target, it.withPlace(target.queue(), storeHost))));
    WriteBatch write = batch.build();
    delays.beforeWrite(write.mutations());
    if (messageWriter.writeAndWait(write).applied()) {
      counters.sent(
          target.topic(), messages.size(), messages.stream().mapToLong(Message::size).sum());
    }
  }

  /**
   * Whether a migrated group still gets its offsets from RocketMQ. The group stops following
   * RocketMQ permanently once it has a member on this broker.
   */
  public boolean followsGroup(String group, boolean hasMembers) {
    if (hasMembers && !movedGroups.contains(group)) {
      tables.write(List.of(LinkTables.put(MOVED_GROUPS_TABLE, group, _ -> {})));
      movedGroups.add(group);
    }
    return !movedGroups.contains(group) && groups.contains(group);
  }

  /**
   * Advances a group's offset on this broker to the group's offset in RocketMQ, but not beyond
   * {@code alignedUntil}, after which the offsets of the two queues may differ.
   */
  public void advanceOffset(String group, MigratedQueue queue, long sourceOffset) {
    long offset = Math.min(sourceOffset, queue.alignedUntil());
    if (offset > offsets.find(group, queue.target()).orElse(-1)) {
      offsets.commitAsync(group, queue.target(), offset);
    }
  }
}
