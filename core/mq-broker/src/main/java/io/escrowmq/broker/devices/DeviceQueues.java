package io.escrowmq.broker.devices;

import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.Topics;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Gives devices read access to queues, and notifies device protocols of new messages. Thread-safe.
 */
final class DeviceQueues implements DeviceLog {

  private final MessageLog log;
  private final Topics topics;
  private final BrokerSettings settings;

  /**
   * One watcher per protocol.
   */
  private final List<Watcher> watchers = new CopyOnWriteArrayList<>();

  private record Watcher(Predicate<String> topics, Consumer<QueueId> arrivals) {}

  DeviceQueues(MessageLog log, Topics topics, BrokerSettings settings) {
    this.log = log;
    this.topics = topics;
    this.settings = settings;
  }

  /**
   * Whether the topic is a system topic. The messages of such topics describe other topics or are commands.
   */
  static boolean isOfTheSystem(Topics topics, String topic) {
    return topics.isSystemName(topic)
        || topic.equals(TopicNames.TRACE)
        || MessageOrigin.holdsFailed(topic);
  }

  @Override
  public List<String> topics() {
    return topics.list().stream()
        .map(TopicConfig::name)
        .filter(name -> !isOfTheSystem(topics, name))
        .toList();
  }

  @Override
  public int queues(String topic) {
    TopicConfig found = topics.find(topic);
    return found == null || isOfTheSystem(topics, topic)
        ? 0
        : Math.max(found.readQueues(), found.writeQueues());
  }

  @Override
  public void createIfAllowed(String topic) {
    if (settings.topics().autoCreate()
        && topics.find(topic) == null
        && !isOfTheSystem(topics, topic)) {
      TopicConfig _ = Failures.await(topics.createForSend(topic, "", 0));
    }
  }

  @Override
  public QueueBounds bounds(QueueId queue) {
    return Failures.translate(() -> log.bounds(queue));
  }

  @Override
  public MessageBatch read(QueueId queue, long fromOffset, ReadLimits limits) {
    if (isOfTheSystem(topics, queue.topic()) || !isReadable(queue.topic())) {
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "topic " + queue.topic() + " may not be read",
          "Grant the topic read permission.");
    }
    return Failures.translate(() -> {
      try (MessageBatch batch = log.read(queue, fromOffset, limits)) {
        return MessageBatch.owned(
            batch.messages().stream().map(Message::copy).toList(), batch.bounds());
      }
    });
  }

  @Override
  public Registration watch(Predicate<String> wanted, Consumer<QueueId> arrivals) {
    Watcher watcher = new Watcher(wanted, arrivals);
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }

  @Override
  public Duration retention() {
    return settings.retention().store().maxAge();
  }

  boolean isReadable(String topic) {
    TopicConfig found = topics.find(topic);
    return found == null || found.readable();
  }

  void appended(QueueId queue) {
    for (Watcher watcher : watchers) {
      if (watcher.topics().test(queue.topic())) {
        watcher.arrivals().accept(queue);
      }
    }
  }

  Set<QueueId> waitedFor() {
    Set<QueueId> all = new HashSet<>();
    for (Watcher watcher : watchers) {
      topics().stream()
          .filter(watcher.topics())
          .forEach(topic ->
              IntStream.range(0, queues(topic)).forEach(it -> all.add(new QueueId(topic, it))));
    }
    return all;
  }
}
