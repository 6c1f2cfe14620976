package io.escrowmq.simulation.driver;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.SentMessage;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.simulation.model.TopicModel;
import io.escrowmq.simulation.model.TopicSettings;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads all messages and dead letters of a broker, and compares them with the model. */
public final class LogInspector {
  private static final int PAGE_SIZE = 100;

  private final SimulatedBroker broker;

  LogInspector(SimulatedBroker broker) {
    this.broker = broker;
  }

  /** Returns the messages that are new since the last inspection. */
  public List<StoredMessage> inspect() {
    broker.model().held().releaseDue(broker.nowMs());
    // Dead letters come first, because their originals may have been deleted since.
    broker.model().groups().forEach(this::inspectDeadLetters);
    List<StoredMessage> added = new ArrayList<>();
    broker.model().topics().forEach(topic -> added.addAll(inspect(topic, _ -> false).added()));

    for (GroupModel group : broker.model().groups()) {
      group.reconcileDeadLetters(boundsOf(deadLetterQueueOf(group)).min(), broker.nowMs());
      if (group.expiredCopies() > 0) {
        checkLossIsReported(
            group,
            "retries and dead letters",
            it -> !it.equals(group.spec().topic()),
            group.expiredCopies());
      }
    }
    return added;
  }

  /**
   * Inspects one topic.
   *
   * @param givenUp selects the messages that an operator has just agreed to lose
   */
  public TopicModel.Changes inspect(TopicModel topic, Predicate<StoredMessage> givenUp) {
    topic.configure(broker.operator().settingsOf(topic.name()));
    List<StoredMessage> reading = new ArrayList<>();
    for (int queue = 0; queue < TopicSettings.MAX_QUEUES; queue++) {
      reading.addAll(read(topic, new QueueId(topic.name(), queue)));
    }
    TopicModel.Changes changes =
        broker.model().reconcile(topic.name(), reading, givenUp, broker.nowMs());
    changes.added().forEach(it -> broker.record("stored", it));
    changes.superseded().forEach(it -> broker.record("compacted", it));
    changes.expired().forEach(it -> broker.record("expired", it));
    if (!changes.expired().isEmpty() || !changes.expiredOnArrival().isEmpty()) {
      broker
          .model()
          .groupsOf(topic.name())
          .forEach(it ->
              checkLossIsReported(it, "unread messages", topic.name()::equals, it.expiredUnread()));
    }
    return changes;
  }

  /**
   * Reads a queue. During an outage, old messages count as present if they are within the bounds.
   */
  private List<StoredMessage> read(TopicModel topic, QueueId queue) {
    QueueBounds bounds = offsets().bounds(queue);
    List<StoredMessage> old =
        topic.stored().stream()
            .filter(it -> it.queue() == queue.queue() && it.offset() >= bounds.min())
            .filter(broker::mayBeUnreachable)
            .toList();
    if (old.isEmpty()) {
      return read(queue, bounds.min(), bounds.max());
    }
    return broker
        .unlessOutage(() -> read(queue, bounds.min(), bounds.max()))
        .orElseGet(() ->
            Stream.concat(
                    old.stream(), read(queue, old.getLast().offset() + 1, bounds.max()).stream())
                .toList());
  }

  private List<StoredMessage> read(QueueId queue, long fromOffset, long endOffset) {
    List<StoredMessage> messages = new ArrayList<>();
    for (long next = fromOffset; next < endOffset; next = messages.getLast().offset() + 1) {
      List<Message> page = offsets().look(queue, next, PAGE_SIZE);
      Invariant.NO_LOSS.require(
          !page.isEmpty(), "%s has no message from offset %s to its end", queue, next);
      for (Message message : page) {
        SentMessage sent = broker.deployment().messages().identify(message);
        messages.add(
            new StoredMessage(
                sent,
                broker.name(),
                message.queue(),
                message.queueOffset(),
                message.storeTimeMs()));
      }
    }
    return messages;
  }

  private static QueueId deadLetterQueueOf(GroupModel group) {
    return new QueueId(TopicNames.deadLetterOf(group.spec().name()), 0);
  }

  private QueueBounds boundsOf(QueueId queue) {
    boolean exists = broker.node().broker().topics().configured(queue.topic()).isPresent();
    return exists ? offsets().bounds(queue) : new QueueBounds(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  private void inspectDeadLetters(GroupModel group) {
    QueueId queue = deadLetterQueueOf(group);
    QueueBounds bounds = boundsOf(queue);
    for (StoredMessage letter :
        read(queue, Math.max(bounds.min(), group.deadLetters().endOffset()), bounds.max())) {
      broker.record("dead-lettered", group.spec().name() + " " + letter);
      group.onDeadLetter(letter.sent(), letter.offset(), letter.storeMs());
    }
  }

  private void checkLossIsReported(
      GroupModel group, String kind, Predicate<String> topics, long lost) {
    GroupSpec spec = group.spec();
    long reported =
        broker.operator().services().operations().retention().deleted().stream()
            .filter(it -> it.consumerGroup().equals(spec.name()) && topics.test(it.topic()))
            .mapToLong(RetentionReport.Unread::messages)
            .sum();
    Invariant.NO_LOSS.require(
        !group.isTracked() || reported >= lost,
        "%s has lost %s " + kind + ", but %s are reported",
        spec,
        lost,
        reported);
  }

  private OffsetServices offsets() {
    return broker.node().broker().offsets();
  }
}
