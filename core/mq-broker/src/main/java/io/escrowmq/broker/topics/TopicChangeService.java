package io.escrowmq.broker.topics;

import io.escrowmq.broker.audit.AuditDescriptions;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.OverdueWrites;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.writes.QueueFence;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.LateOutcome;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionGuard;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies every change and deletion of a topic, one at a time. The affected queues are closed to
 * new messages while the {@link TopicChangePlanner} inspects them. Thread-safe; blocks.
 */
public final class TopicChangeService implements TopicChanges {

  private static final Logger LOG = LoggerFactory.getLogger(TopicChangeService.class);
  private static final int DISCARDS_PER_BATCH = 1_000;

  private final TopicManager topics;
  private final Storage storage;
  private final QueueFence fence;
  private final TopicValidator validator;
  private final StoredAuditLog audit;
  private final OverdueWrites overdue = new OverdueWrites();
  private volatile @Nullable TopicChangePlanner planner;

  /** Counts the messages from an offset on, without the gaps that compaction has left. */
  public interface MessageCounter {
    long countFrom(QueueId queue, QueueBounds bounds, long offset);
  }

  TopicChangeService(
      TopicManager topics,
      Storage storage,
      QueueFence fence,
      TopicValidator validator,
      StoredAuditLog audit) {
    this.topics = topics;
    this.storage = storage;
    this.fence = fence;
    this.validator = validator;
    this.audit = audit;
  }

  /**
   * Supplies the reports that themselves depend on the topics. Call this before the first change.
   */
  public void setReports(
      GroupProgress progress, RetentionReport retention, MessageCounter counter) {
    planner =
        new TopicChangePlanner(
            storage, topics.storedQueues(), topics.queueSelector(), progress, retention, counter);
  }

  private TopicChangePlanner planner() {
    return Objects.requireNonNull(planner);
  }

  /** Rejects a configuration that the broker cannot honour. */
  public void validate(TopicConfig topic) {
    validator.check(topic);
  }

  @Override
  public Effect previewUpdate(TopicConfig topic, RemovedQueues removed) {
    return BrokerExceptions.translate(() -> {
      validate(topic);
      TopicConfig before = topics.configured(topic.name()).orElse(topic);
      return planner().withRetention(before, planner().update(before, topic, removed));
    });
  }

  @Override
  public synchronized Effect update(TopicConfig topic, RemovedQueues removed, long maxUnread) {
    return reopening(
        topic.name(),
        () -> {
          validate(topic);
          TopicConfig before = topics.configured(topic.name()).orElse(topic);
          if (TopicChangePlanner.changesCompactionKey(before, topic)) {
            fence.close(topic.name(), 0);
          } else if (TopicChangePlanner.removesQueues(before, topic)) {
            fence.close(topic.name(), topic.readQueues());
          }
          Effect effect = planner().update(before, topic, removed);
          effect = maxUnread == NO_LIMIT ? effect : planner().withRetention(before, effect);
          if (effect.loss().unread() > maxUnread) {
            return effect;
          }
          store(effect.topic());
          effect.note().ifPresent(note -> LOG.warn("topic {}: {}", topic.name(), note));
          return effect.asApplied();
        });
  }

  private void store(TopicConfig topic) {
    TopicConfig before = topics.find(topic.name());
    WriteBatch.Builder batch = WriteBatch.builder().add(TopicManager.putOf(topic));
    if (CleanupPolicy.of(topic).isCustom()) {
      batch.add(RetentionGuard.require(TopicManager.RETENTION_GUARD));
    }
    if (!topic.equals(before)) {
      String action = before == null ? "topic.create" : "topic.update";
      batch.add(
          audit.record(
              action, topic.name(), AuditDescriptions.of(before), AuditDescriptions.of(topic)));
    }
    StoreWrites.atomic(
        storage,
        batch.build(),
        () -> {
          topics.written(topic);
          LOG.info("topic {} {}", topic.name(), TopicChangeText.of(before == null, topic));
        });
  }

  @Override
  public Effect previewDeletion(String topic) {
    topics.requireDeletable(topic);
    return BrokerExceptions.translate(() -> planner().deletion(topics.require(topic)));
  }

  synchronized void deleteIfPresent(String topic) {
    topics.requireDeletable(topic);
    if (topics.find(topic) != null) {
      delete(topic, NO_LIMIT);
    }
  }

  @Override
  public synchronized Effect delete(String topic, long maxUnread) {
    topics.requireDeletable(topic);
    TopicConfig known = topics.require(topic);
    return reopening(
        topic,
        () -> {
          fence.close(topic, 0);
          Effect effect = planner().deletion(known);
          requireNoTransactions(effect.loss().inTransactions());
          if (effect.loss().unread() > maxUnread) {
            return effect;
          }
          erase(known, effect.loss());
          return effect.asApplied();
        });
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
  private void erase(TopicConfig known, Loss loss) {
    String topic = known.name();
    Map<String, Object> before = AuditDescriptions.of(known);
    before.put("messages", loss.messages());
    List<Mutation> changes = new ArrayList<>();
    changes.add(audit.record("topic.delete", topic, before, Map.of()));
    TopicHolds.scan(storage.escrow(), topic, HoldKind.DELAY)
        .map(hold -> new Mutation.Discard(hold.id()))
        .gather(Gatherers.windowFixed(DISCARDS_PER_BATCH))
        .flatMap(page -> StoreWrites.splitByHeldBytes(storage, page, Mutation.Discard::id).stream())
        .forEach(discards -> {
          changes.addAll(discards);
          StoreWrites.inChunks(storage, changes);
          changes.clear();
        });
    for (QueueId queue : topics.storedQueues().of(topic)) {
      changes.add(new Mutation.Trim(queue, storage.log().bounds(queue).max()));
    }
    changes.add(new Mutation.Delete(TopicCodec.TABLE, TopicCodec.key(topic)));
    StoreWrites.thenFinish(
        () -> StoreWrites.inChunks(storage, changes, () -> topics.deleted(topic)),
        () -> {
          topics.layouts().delete(topic);
          storage.archive().onTopicDeleted(topic);
          LOG.info("topic {} deleted", topic);
        });
  }

  /** Runs a change, and opens the topic's remaining queues once the change's outcome is known. */
  private Effect reopening(String topic, Supplier<Effect> change) {
    overdue.requireNone();
    try {
      Effect effect = BrokerExceptions.translate(change);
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
    if (queues > 0) {
      fence.open(topic, queues);
    }
  }
}
