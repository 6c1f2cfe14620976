package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.PartitionReader;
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
 * Reads partitions from offsets that the application may choose. Subscriptions and assignments made
 * before the start take effect at the start, and survive a restart. Thread-safe.
 */
final class EscrowPullConsumer extends PubSubClientBase<EscrowPullConsumer.PullResources>
    implements PullConsumer {

  private static final Logger log = LoggerFactory.getLogger(EscrowPullConsumer.class);

  /** The interval between checks for new partitions. */
  private static final int PARTITION_POLL_MS = 2_000;

  /**
   * The filter of each subscribed topic. This map, {@code assigned} and {@code leave} are guarded
   * by {@code this}.
   */
  private final Map<String, SubscriptionFilter> subscribed = new LinkedHashMap<>();

  private List<QueueName> assigned = List.of();
  private Runnable leave = () -> {};
  private final Map<String, AssignedTopicPartitionChangeListener> assignedListeners =
      new ConcurrentHashMap<>();
  private final Map<String, TopicPartitionChangeListener> topicListeners =
      new ConcurrentHashMap<>();

  /**
   * The resources of a started consumer.
   *
   * @param listenerExecutor calls the application's listeners
   * @param assignments the last reported assignment of each topic
   * @param partitions the last known partitions of each topic
   */
  record PullResources(
      DriverConnection connection,
      PartitionReader reader,
      ScheduledExecutorService listenerExecutor,
      Map<String, List<QueueName>> assignments,
      Map<String, List<QueueName>> partitions) {}

  EscrowPullConsumer(DriverSettings settings) {
    super(settings);
  }

  @Override
  synchronized PullResources open() {
    DriverConnection connection = DriverConnection.open(settings(), driverCredentials());
    PullResources starting =
        new PullResources(
            connection,
            new PartitionReader(connection, settings().consumerId()),
            new ScheduledThreadPoolExecutor(
                1, EscrowPullConsumer::daemon, new ThreadPoolExecutor.DiscardPolicy()),
            new ConcurrentHashMap<>(),
            new ConcurrentHashMap<>());
    try {
      topics().keySet().forEach(connection::ensureConsumerGroup);
      topicListeners.keySet().forEach(topic -> refreshPartitions(starting, topic));
      join(starting);
    } catch (DriverException e) {
      close(starting);
      throw e;
    }
    Future<?> unused =
        starting
            .listenerExecutor()
            .scheduleWithFixedDelay(
                () ->
                    topicListeners
                        .keySet()
                        .forEach(
                            topic -> runAndLogFailure(() -> refreshPartitions(starting, topic))),
                PARTITION_POLL_MS,
                PARTITION_POLL_MS,
                TimeUnit.MILLISECONDS);
    return starting;
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "openmessaging-partitions");
    thread.setDaemon(true);
    return thread;
  }

  @Override
  synchronized void close(PullResources ending) {
    ending.listenerExecutor().shutdown();
    ending.reader().close();
    leave.run();
    leave = () -> {};
    ending.connection().close();
  }

  private Map<String, SubscriptionFilter> topics() {
    Map<String, SubscriptionFilter> all = new LinkedHashMap<>(subscribed);
    assigned.forEach(queue -> all.put(queue.topic(), SubscriptionFilter.all(queue.topic())));
    return all;
  }

  /**
   * Joins the group even with manually assigned partitions, so that operators can see the consumer
   * and reset its offsets.
   */
  private void join(PullResources now) {
    leave.run();
    if (subscribed.isEmpty()) {
      now.reader().read(any -> true, assigned);
      leave = now.reader().join(topics().values(), (topic, all, owned) -> {});
    } else {
      leave =
          now.reader()
              .join(topics().values(), (topic, all, owned) -> onAssignment(now, topic, all, owned));
    }
  }

  private void onAssignment(
      PullResources now, String topic, List<QueueName> all, List<QueueName> owned) {
    if (!owned.equals(now.assignments().put(topic, owned))) {
      now.listenerExecutor()
          .execute(() -> {
            now.reader().read(queue -> queue.topic().equals(topic), owned);
            AssignedTopicPartitionChangeListener listener = assignedListeners.get(topic);
            if (listener != null) {
              runAndLogFailure(() -> listener.onChanged(topic, partitions(all), partitions(owned)));
            }
          });
    }
  }

  private void refreshPartitions(PullResources now, String topic) {
    List<QueueName> all = now.connection().partitions(topic);
    List<QueueName> before = now.partitions().put(topic, all);
    TopicPartitionChangeListener listener = topicListeners.get(topic);
    if (before != null && !before.equals(all) && listener != null) {
      listener.onChanged(partitions(all));
    }
  }

  private static void runAndLogFailure(Runnable notification) {
    try {
      notification.run();
    } catch (RuntimeException e) { // includes anything that the application throws
      log.warn("Could not notify a listener of a topic's partitions", e);
    }
  }

  @Override
  public Set<TopicPartition> topicPartitions(String topic) {
    return PubSubExceptions.translated(() -> partitions(running().connection().partitions(topic)));
  }

  @Override
  public void subscribe(String topic, @Nullable String tags) {
    subscribe(topic, MessageSelector.byTag(tags));
  }

  @Override
  public void subscribe(String topic, @Nullable MessageSelector selector) {
    SubscriptionFilter filter =
        PubSubExceptions.translated(() -> FilterExpressions.of(topic, selector));
    change(List.of(topic), () -> assigned.isEmpty(), () -> subscribed.put(topic, filter));
  }

  @Override
  public void assign(Collection<TopicPartition> partitions) {
    List<QueueName> queues = queues(partitions);
    change(
        queues.stream().map(QueueName::topic).distinct().toList(),
        subscribed::isEmpty,
        () -> assigned = queues);
  }

  private synchronized void change(List<String> topics, BooleanSupplier allowed, Runnable change) {
    PubSubExceptions.run(() -> {
      if (!allowed.getAsBoolean()) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            "a consumer cannot both subscribe to topics and be assigned partitions: use a"
                + " second consumer");
      }
      PullResources now = runningOrNull();
      if (now != null) {
        topics.forEach(now.connection()::ensureConsumerGroup);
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
    PullResources now = runningOrNull();
    if (now != null) {
      PubSubExceptions.run(() -> now.partitions().put(topic, now.connection().partitions(topic)));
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
    return withReader(reader -> {
      synchronized (this) {
        if (subscribed.isEmpty() && assigned.isEmpty()) {
          throw new DriverException(
              DriverErrorCode.BAD_REQUEST,
              "the consumer has no subscription or assignment: call subscribe or assign first");
        }
      }
      return reader.poll(timeoutMs, MessageMapping::received);
    });
  }

  @Override
  public void seek(TopicPartition partition, long offset) {
    PubSubExceptions.run(() -> running().reader().seek(MessageMapping.queue(partition), offset));
  }

  @Override
  public void seekToBeginning(TopicPartition partition) {
    seek(
        partition,
        withReader(
            reader -> reader.offset(ProtocolCodes.MIN_OFFSET, MessageMapping.queue(partition))));
  }

  @Override
  public void seekToEnd(TopicPartition partition) {
    seek(
        partition,
        withReader(
            reader -> reader.offset(ProtocolCodes.MAX_OFFSET, MessageMapping.queue(partition))));
  }

  @Override
  public void pause(Collection<TopicPartition> partitions) {
    PubSubExceptions.run(() -> running().reader().pause(queues(partitions), true));
  }

  @Override
  public void resume(Collection<TopicPartition> partitions) {
    PubSubExceptions.run(() -> running().reader().pause(queues(partitions), false));
  }

  @Override
  public Long offsetForTimestamp(TopicPartition partition, Long timestampMs) {
    return withReader(reader -> reader.offsetAt(MessageMapping.queue(partition), timestampMs));
  }

  @Override
  public Long committed(TopicPartition partition) {
    return withReader(reader -> reader.committed(MessageMapping.queue(partition)));
  }

  @Override
  public void commitSync() {
    PubSubExceptions.run(() -> running().reader().commitAll());
  }

  private <T> T withReader(Function<PartitionReader, T> action) {
    return PubSubExceptions.translated(() -> action.apply(running().reader()));
  }

  private static List<QueueName> queues(Collection<TopicPartition> partitions) {
    return partitions.stream().map(MessageMapping::queue).toList();
  }

  private static Set<TopicPartition> partitions(Collection<QueueName> queues) {
    return queues.stream().map(MessageMapping::partition).collect(Collectors.toSet());
  }
}
