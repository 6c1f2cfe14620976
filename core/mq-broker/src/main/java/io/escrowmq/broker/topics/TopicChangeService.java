package io.escrowmq.broker.topics;

import io.escrowmq.broker.audit.AuditDescriptions;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerFeatures;
import io.escrowmq.broker.runtime.OverdueWrites;
import io.escrowmq.broker.runtime.QueueOrigins;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.writes.QueueFence;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.LateOutcome;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies every change and deletion of a topic, one at a time. The affected queues are closed to
 * new messages while the {@link TopicChangePlanner} inspects them. Thread-safe; blocks.
 */
public final class TopicChangeService implements TopicChanges, BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(TopicChangeService.class);
  private static final int DISCARDS_PER_BATCH = 1_000;

  private final TopicManager topics;
  private final Storage storage;
  private final QueueFence fence;
  private final TopicValidator validator;
  private final StoredAuditLog audit;
  private final BrokerFeatures features;
  private final ClusterTopicChanges cluster;
  private final OverdueWrites overdue = new OverdueWrites();
  private final Set<String> erasing = ConcurrentHashMap.newKeySet();
  private volatile @Nullable TopicChangePlanner planner;
  private volatile @Nullable ResizeValidator resizes;

  /** Counts the messages from an offset on, without the gaps that compaction has left. */
  public interface MessageCounter {
    long countFrom(QueueId queue, QueueBounds bounds, long offset);
  }

  TopicChangeService(
      TopicManager topics,
      Storage storage,
      QueueFence fence,
      TopicValidator validator,
      StoredAuditLog audit,
      BrokerFeatures features) {
    this.topics = topics;
    this.storage = storage;
    this.fence = fence;
    this.validator = validator;
    this.audit = audit;
    this.features = features;
    this.cluster = new ClusterTopicChanges(this, topics, validator);
  }

  public ClusterTopicChanges ofCluster() {
    return cluster;
  }

  /**
   * Supplies the reports that themselves depend on the topics. Call this before the first change.
   */
  public void setReports(
      Function<String, Collection<Map<QueueId, Long>>> readers,
      Function<Set<QueueId>, Map<QueueId, Long>> readByDevices,
      RetentionReport retention,
      MessageCounter counter) {
    planner =
        new TopicChangePlanner(
            storage,
            topics.storedQueues(),
            topics.queueSelector(),
            readers,
            readByDevices,
            retention,
            counter);
  }

  /** Supplies the check that depends on devices and links. Call this before the first change. */
  public void setResizeValidator(ResizeValidator validator) {
    resizes = validator;
  }

  ResizeValidator resizes() {
    return Objects.requireNonNull(resizes);
  }

  private TopicChangePlanner planner() {
    return Objects.requireNonNull(planner);
  }

  /** Rejects a configuration that the broker cannot honour. */
  public void validate(TopicConfig topic) {
    validator.check(topic);
  }

  @Override
  public Effect previewUpdate(TopicConfig topic) {
    return BrokerExceptions.translate(() -> {
      validate(topic);
      TopicConfig before = topics.configured(topic.name()).orElse(topic);
      if (before.writeQueues() != topic.writeQueues()) {
        resizes().check(before, topic);
      }
      return planner().withRetention(before, planner().update(before, topic, () -> {}));
    });
  }

  @Override
  public Effect update(TopicConfig topic, long maxUnread) {
    TopicConfig before = topics.find(topic.name());
    if (before == null || before.writeQueues() == topic.writeQueues()) {
      return updateOwn(topic, maxUnread);
    }
    BrokerExceptions.run(() -> resizes().check(before, topic));
    // The catalog needs the former queues to recognize the resize.
    topics.placement().refreshCatalog().run();
    return topics.layouts().suspendingKeyedSends(topic.name(), () -> updateOwn(topic, maxUnread));
  }

  private Effect updateOwn(TopicConfig topic, long maxUnread) {
    return changeOwn(
        topic.name(),
        () -> {
          validate(topic);
          Effect effect = closeAndPlan(topic, maxUnread != NO_LIMIT);
          if (effect.loss().unread() > maxUnread) {
            return effect;
          }
          store(effect.topic(), recordOf(effect.topic()));
          effect.note().ifPresent(note -> LOG.warn("topic {}: {}", topic.name(), note));
          return effect.asApplied();
        });
  }

  /** Offers this broker's write queues to senders again. A compacted topic keeps its brokers. */
  synchronized void joinPlacement(String name) {
    if (topics.placement().isUnplaced().test(name)) {
      topics
          .configured(name)
          .filter(it -> it.writable() && !TopicAttributes.isCompacted(it))
          .ifPresent(it ->
              reopening(
                  name,
                  () -> {
                    store(it, List.of(CreationMarker.PLACED.put(TopicCodec.TABLE, name)));
                    return it;
                  }));
    }
  }

  /** Runs a change of this broker alone. */
  private <T> T changeOwn(String topic, Supplier<T> change) {
    T result;
    synchronized (this) {
      cluster
          .refusalOf(topic)
          .ifPresent(refusal -> {
            throw refusal;
          });
      result = reopening(topic, change);
    }
    topics.placement().awaitAdoption().accept(topic);
    return result;
  }

  Effect closeAndPlan(TopicConfig topic, boolean countsRetention) {
    TopicConfig before = topics.configured(topic.name()).orElse(topic);
    if (TopicChangePlanner.changesCompactionKey(before, topic)) {
      fence.close(topic.name(), 0);
    } else if (ReadableQueues.mayShrink(before, topic)) {
      fence.close(topic.name(), ReadableQueues.includingWritable(topic).readQueues());
    }
    Effect effect = planner().update(before, topic, () -> StoreWrites.awaitVisibility(storage));
    return countsRetention ? planner().withRetention(before, effect) : effect;
  }

  Effect closeAndPlanDeletion(TopicConfig topic) {
    fence.close(topic.name(), 0);
    return planner().deletion(topic, () -> StoreWrites.awaitVisibility(storage));
  }

  private List<Mutation> recordOf(TopicConfig topic) {
    TopicConfig before = topics.find(topic.name());
    String action = before == null ? "topic.create" : "topic.update";
    return topic.equals(before)
        ? List.of()
        : List.of(
            audit.record(
                action, topic.name(), AuditDescriptions.of(before), AuditDescriptions.of(topic)));
  }

  void store(TopicConfig topic, List<Mutation> rows) {
    TopicConfig before = topics.find(topic.name());
    StoreWrites.atomic(
        storage,
        TopicCreator.batchOf(topic).addAll(rows).build(),
        () -> {
          topics.written(topic);
          LOG.info("topic {} {}", topic.name(), TopicChangeText.of(before == null, topic));
        });
  }

  @Override
  public Effect previewDeletion(String topic) {
    topics.requireDeletable(topic);
    return BrokerExceptions.translate(() -> planner().deletion(topics.require(topic), () -> {}));
  }

  void deleteIfPresent(String topic) {
    topics.requireDeletable(topic);
    if (topics.find(topic) != null) {
      var _ = changeOwn(topic, () -> topics.configured(topic).map(it -> deleteKnown(it, NO_LIMIT)));
    }
  }

  @Override
  public Effect delete(String topic, long maxUnread) {
    topics.requireDeletable(topic);
    return changeOwn(topic, () -> deleteKnown(topics.require(topic), maxUnread));
  }

  private Effect deleteKnown(TopicConfig known, long maxUnread) {
    Effect effect = closeAndPlanDeletion(known);
    requireNoTransactions(effect.loss().inTransactions());
    if (effect.loss().unread() > maxUnread) {
      return effect;
    }
    Map<String, Object> before = AuditDescriptions.of(known);
    before.put("messages", effect.loss().messages());
    erase(known.name(), List.of(audit.record("topic.delete", known.name(), before, Map.of())));
    return effect.asApplied();
  }

  /**
   * Rejects a deletion if the topic has messages of open transactions, whose producers may have
   * committed already.
   */
  public static void requireNoTransactions(long messages) {
    if (messages > 0) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "the topic cannot be deleted: open transactions hold " + messages + " of its messages",
          "Stop the topic's producers, decide the transactions that './mq tx list' shows, and repeat the deletion.");
    }
  }

  /**
   * The audit record is written first and the row is deleted last, so that an interrupted deletion
   * is recorded and can be repeated.
   */
  void erase(String topic, List<Mutation> record) {
    features.forEach(it -> it.beforeTopicDeletion(topic));
    List<Mutation> changes = new ArrayList<>(record);
    TopicHolds.delayed(storage.escrow(), topic)
        .map(hold -> new Mutation.Discard(hold.id()))
        .gather(Gatherers.windowFixed(DISCARDS_PER_BATCH))
        .flatMap(page -> StoreWrites.splitByHeldBytes(storage, page, Mutation.Discard::id).stream())
        .forEach(discards -> {
          changes.addAll(discards);
          StoreWrites.inChunks(storage, changes);
          changes.clear();
        });
    for (QueueId queue : topics.storedQueues().of(topic)) {
      long end = storage.log().bounds(queue).max();
      changes.add(new Mutation.Trim(queue, end));
      changes.add(QueueOrigins.put(queue, end));
    }
    changes.add(QueueOrigins.deleteFirstGroup(topic));
    changes.add(new Mutation.Delete(TopicCodec.TABLE, TopicCodec.key(topic)));
    erasing.add(topic);
    try {
      StoreWrites.thenFinish(
          () -> StoreWrites.inChunks(storage, changes, () -> topics.deleted(topic)),
          () -> {
            features.forEach(it -> it.onTopicDeleted(topic));
            storage.archive().onTopicDeleted(topic);
            LOG.info("topic {} deleted", topic);
          });
    } finally {
      erasing.remove(topic);
    }
  }

  /** Whether a send must not create the topic yet, because its clean-up would hit the new topic. */
  boolean isErasing(String topic) {
    return erasing.contains(topic);
  }

  /** Completes the deletions of earlier releases, which stored no origins and kept the offsets. */
  @Override
  public void loadState() {
    try {
      topics.storedQueues().topics().stream()
          .filter(it -> topics.find(it) == null)
          .filter(it -> TopicNames.legalCharacters(it) && !TopicNames.isRetry(it))
          .filter(it -> !topics.isSystemName(it))
          .forEach(this::completeDeletion);
    } catch (BrokerException | StorageException e) {
      // A full store must open, because only a deletion can make it writable again.
      LOG.warn("the clean-up of deleted topics waits for the next start: {}", e.getMessage());
    }
  }

  private void completeDeletion(String topic) {
    List<Mutation> origins = new ArrayList<>();
    for (QueueId queue : topics.storedQueues().of(topic)) {
      QueueBounds bounds = storage.log().bounds(queue);
      if (bounds.size() > 0) {
        return;
      }
      if (QueueOrigins.of(storage.tables(), queue) != bounds.max()) {
        origins.add(QueueOrigins.put(queue, bounds.max()));
      }
    }
    if (!origins.isEmpty()) {
      features.forEach(it -> it.onTopicDeleted(topic));
      StoreWrites.inChunks(storage, origins);
    }
  }

  /** Runs a change, and opens the topic's remaining queues once the change's outcome is known. */
  <T> T reopening(String topic, Supplier<T> change) {
    overdue.requireNone();
    try {
      T effect = BrokerExceptions.translate(change);
      reopen(topic);
      return effect;
    } catch (RuntimeException | Error e) {
      LateOutcome.of(e)
          .ifPresentOrElse(late -> late.whenKnown((_, _) -> reopen(topic)), () -> reopen(topic));
      overdue.track(e);
      throw e;
    }
  }

  private void reopen(String topic) {
    int queues = topics.queueCount(topic);
    if (queues > 0 && !cluster.isReserved(topic)) {
      fence.open(topic, queues);
    }
  }
}
