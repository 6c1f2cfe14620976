package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.openmessaging.core.Connection;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.PartitionReader;
import io.escrowmq.openmessaging.core.Problem;
import io.escrowmq.openmessaging.core.Selection;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessageSelector;
import io.openmessaging.api.PullConsumer;
import io.openmessaging.api.TopicPartition;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads partitions from offsets that the application may choose. Subscriptions and assignments made before the start take effect at the start, and survive a restart. Thread-safe.
 */
final class EscrowPullConsumer extends Service<EscrowPullConsumer.Running> implements PullConsumer {

  private static final Logger log = LoggerFactory.getLogger(EscrowPullConsumer.class);

  /**
   * The interval between checks for new partitions.
   */
  private static final int LOOK_MS = 2_000;

  /**
   * This field and the next two are guarded by this object.
   */
  private final Map<String, Selection> subscribed = new LinkedHashMap<>();

  private List<QueueName> assigned = List.of();
  private Runnable leave = () -> {};
  private final Map<String, AssignedTopicPartitionChangeListener> assignedListeners =
      new ConcurrentHashMap<>();
  private final Map<String, TopicPartitionChangeListener> topicListeners =
      new ConcurrentHashMap<>();

  /**
   * The resources of a started consumer.
   * @param telling calls the application's listeners
   * @param shares the last reported assignment of each topic
   * @param partitions the last known partitions of each topic
   */
  record Running(
      Connection connection,
      PartitionReader reader,
      ScheduledExecutorService telling,
      Map<String, List<QueueName>> shares,
      Map<String, List<QueueName>> partitions) {}

  EscrowPullConsumer(DriverSettings settings) {
    super(settings);
  }

  @Override
  synchronized Running open() {
    Connection connection = Connection.open(settings(), signer());
    Running starting =
        new Running(
            connection,
            new PartitionReader(connection, settings().consumerId()),
            new ScheduledThreadPoolExecutor(
                1, EscrowPullConsumer::daemon, new ThreadPoolExecutor.DiscardPolicy()),
            new ConcurrentHashMap<>(),
            new ConcurrentHashMap<>());
    try {
      topics().keySet().forEach(topic -> connection.introduce(topic, settings().consumerId()));
      topicListeners.keySet().forEach(topic -> look(starting, topic));
      join(starting);
    } catch (DriverException e) {
      close(starting);
      throw e;
    }
    Future<?> unused =
        starting
            .telling()
            .scheduleWithFixedDelay(
                () ->
                    topicListeners.keySet().forEach(topic -> guarded(() -> look(starting, topic))),
                LOOK_MS,
                LOOK_MS,
                TimeUnit.MILLISECONDS);
    return starting;
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "openmessaging-partitions");
    thread.setDaemon(true);
    return thread;
  }

  @Override
  synchronized void close(Running ending) {
    ending.telling().shutdown();
    ending.reader().close();
    leave.run();
    leave = () -> {};
    ending.connection().close();
  }

  private Map<String, Selection> topics() {
    Map<String, Selection> all = new LinkedHashMap<>(subscribed);
    assigned.forEach(queue -> all.put(queue.topic(), Selection.ALL));
    return all;
  }

  /**
   * Joins the group even with manually assigned partitions, so that operators can see the consumer and reset its offsets.
   */
  private void join(Running now) {
    leave.run();
    if (subscribed.isEmpty()) {
      now.reader().read(any -> true, assigned);
      leave = now.reader().join(topics(), (topic, all, mine) -> {});
    } else {
      leave = now.reader().join(topics(), (topic, all, mine) -> shared(now, topic, all, mine));
    }
  }

  private void shared(Running now, String topic, List<QueueName> all, List<QueueName> mine) {
    if (!mine.equals(now.shares().put(topic, mine))) {
      now.telling()
          .execute(() -> {
            now.reader().read(queue -> queue.topic().equals(topic), mine);
            AssignedTopicPartitionChangeListener listener = assignedListeners.get(topic);
            if (listener != null) {
              guarded(() -> listener.onChanged(topic, partitions(all), partitions(mine)));
            }
          });
    }
  }

  private void look(Running now, String topic) {
    List<QueueName> all = now.connection().partitions(topic);
    List<QueueName> before = now.partitions().put(topic, all);
    TopicPartitionChangeListener listener = topicListeners.get(topic);
    if (before != null && !before.equals(all) && listener != null) {
      listener.onChanged(partitions(all));
    }
  }

  private static void guarded(Runnable telling) {
    try {
      telling.run();
    } catch (RuntimeException e) { // includes anything that the application throws
      log.warn("Could not notify a listener of a topic's partitions", e);
    }
  }

  @Override
  public Set<TopicPartition> topicPartitions(String topic) {
    return Errors.translated(() -> partitions(running().connection().partitions(topic)));
  }

  @Override
  public void subscribe(String topic, @Nullable String tags) {
    subscribe(topic, Selections.of(tags));
  }

  @Override
  public void subscribe(String topic, @Nullable MessageSelector selector) {
    subscribe(topic, Selections.of(selector));
  }

  private void subscribe(String topic, Selection selection) {
    change(List.of(topic), () -> assigned.isEmpty(), () -> subscribed.put(topic, selection));
  }

  @Override
  public void assign(Collection<TopicPartition> partitions) {
    List<QueueName> queues = queues(partitions);
    change(
        queues.stream().map(QueueName::topic).distinct().toList(),
        subscribed::isEmpty,
        () -> assigned = queues);
  }

  private synchronized void change(List<String> topics, BooleanSupplier fits, Runnable change) {
    Errors.run(() -> {
      if (!fits.getAsBoolean()) {
        throw new DriverException(
            Problem.BAD_REQUEST,
            "a consumer either subscribes to topics or is assigned partitions: use a second" + " consumer");
      }
      Running now = now();
      if (now != null) {
        topics.forEach(topic -> now.connection().introduce(topic, settings().consumerId()));
      }
      change.run();
      if (now != null) {
        join(now);
      }
    });
  }

  @Override
  public synchronized void registerTopicPartitionChangedListener(
      String topic, TopicPartitionChangeListener callback) {
    Running now = now();
    if (now != null) {
      Errors.run(() -> now.partitions().put(topic, now.connection().partitions(topic)));
    }
    topicListeners.put(topic, callback);
  }

  @Override
  public void registerAssignedTopicPartitionChangedListener(
      String topic, AssignedTopicPartitionChangeListener callback) {
    assignedListeners.put(topic, callback);
  }

  @Override
  public List<Message> poll(long timeoutMs) {
    return ask(reader -> {
      synchronized (this) {
        if (subscribed.isEmpty() && assigned.isEmpty()) {
          throw new DriverException(
              Problem.BAD_REQUEST, "the consumer has no subscription or assignment: call subscribe or assign first");
        }
      }
      return reader.poll(timeoutMs, MessageMapping::received);
    });
  }

  @Override
  public void seek(TopicPartition partition, long offset) {
    Errors.run(() -> running().reader().seek(MessageMapping.queue(partition), offset));
  }

  @Override
  public void seekToBeginning(TopicPartition partition) {
    seek(
        partition, ask(reader -> reader.offset(Codes.MIN_OFFSET, MessageMapping.queue(partition))));
  }

  @Override
  public void seekToEnd(TopicPartition partition) {
    seek(
        partition, ask(reader -> reader.offset(Codes.MAX_OFFSET, MessageMapping.queue(partition))));
  }

  @Override
  public void pause(Collection<TopicPartition> partitions) {
    Errors.run(() -> running().reader().pause(queues(partitions), true));
  }

  @Override
  public void resume(Collection<TopicPartition> partitions) {
    Errors.run(() -> running().reader().pause(queues(partitions), false));
  }

  @Override
  public Long offsetForTimestamp(TopicPartition partition, Long timestampMs) {
    return ask(reader -> reader.offsetAt(MessageMapping.queue(partition), timestampMs));
  }

  @Override
  public Long committed(TopicPartition partition) {
    return ask(reader -> reader.committed(MessageMapping.queue(partition)));
  }

  @Override
  public void commitSync() {
    Errors.run(() -> running().reader().commitAll());
  }

  private <T> T ask(Function<PartitionReader, T> question) {
    return Errors.translated(() -> question.apply(running().reader()));
  }

  private static List<QueueName> queues(Collection<TopicPartition> partitions) {
    return partitions.stream().map(MessageMapping::queue).toList();
  }

  private static Set<TopicPartition> partitions(Collection<QueueName> queues) {
    return queues.stream().map(MessageMapping::partition).collect(Collectors.toSet());
  }
}
