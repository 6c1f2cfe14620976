package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.keys.shared.KeyedBroker;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/** The sides of {@code ./mq bench keys} on Kafka: a consumer group, and the parallel consumer. */
public final class KafkaKeyedBroker implements KeyedBroker {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final ClassLoader withOlderClient = loaderWithOlderClient();
  private final KafkaCluster broker;
  private final KafkaProducer<String, byte[]> producer;

  /** The service provider through which the benchmark finds this module. */
  public static final class Starter implements Provider {
    @Override
    public KeyedBroker start(Path folder, List<String> flags)
        throws IOException, InterruptedException {
      return new KafkaKeyedBroker(folder, flags);
    }
  }

  private KafkaKeyedBroker(Path folder, List<String> flags)
      throws IOException, InterruptedException {
    this.broker =
        new KafkaCluster(1, folder, KafkaSpeedSettings.jvmFlags(flags), KafkaSettings.BROKER);
    this.producer =
        new KafkaProducer<>(
            broker.client(List.of()), new StringSerializer(), new ByteArraySerializer());
  }

  @Override
  public String description() {
    return "Kafka %s, and Confluent's parallel consumer".formatted(AppInfoParser.getVersion());
  }

  @Override
  public void createTopic(String topic) throws ExecutionException, InterruptedException {
    broker.createTopic(topic, QUEUES, Map.of());
  }

  @Override
  public void send(String topic, List<KeyedMessage> messages)
      throws ExecutionException, InterruptedException {
    for (Future<?> acknowledgement :
        messages.stream()
            .map(it -> producer.send(new ProducerRecord<>(topic, it.key(), it.body().array())))
            .toList()) {
      acknowledgement.get();
    }
  }

  @Override
  public AutoCloseable consume(
      String side, String topic, String group, int concurrency, MessageHandler handler)
      throws ReflectiveOperationException {
    return side.equals("kafka")
        ? startGroup(topic, group, handler)
        : startParallelConsumer(topic, group, concurrency, handler);
  }

  private Map<String, Object> settings(String group, boolean autoCommit) {
    return broker.client(
        List.of(
            "group.id=" + group, "auto.offset.reset=earliest", "enable.auto.commit=" + autoCommit));
  }

  private AutoCloseable startGroup(String topic, String group, MessageHandler handler) {
    AtomicBoolean stopped = new AtomicBoolean();
    Set<Thread> balanced = ConcurrentHashMap.newKeySet();
    ExecutorService threads = Executors.newFixedThreadPool(QUEUES);
    Callable<Boolean> member =
        () -> {
          try (KafkaConsumer<String, byte[]> consumer =
              new KafkaConsumer<>(
                  settings(group, true), new StringDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            awaitOnePartitionEach(consumer, balanced, stopped);
            return process(consumer, handler, stopped);
          }
        };
    List<Future<Boolean>> members =
        Collections.nCopies(QUEUES, member).stream().map(threads::submit).toList();
    return () -> {
      stopped.set(true);
      threads.close();
      for (Future<?> ended : members) {
        ended.get();
      }
    };
  }

  /** Keeps the group's rebalances out of the measurement. */
  private static void awaitOnePartitionEach(
      KafkaConsumer<?, ?> consumer, Set<Thread> balanced, AtomicBoolean stopped) {
    while (balanced.size() < QUEUES && !stopped.get()) {
      if (!consumer.poll(POLL_TIMEOUT).isEmpty()) {
        consumer.seekToBeginning(consumer.assignment());
      }
      consumer.pause(consumer.assignment());
      if (consumer.assignment().size() == 1) {
        balanced.add(Thread.currentThread());
      }
    }
    consumer.resume(consumer.assignment());
  }

  private static boolean process(
      KafkaConsumer<String, byte[]> consumer, MessageHandler handler, AtomicBoolean stopped)
      throws InterruptedException {
    while (!stopped.get()) {
      for (ConsumerRecord<String, byte[]> record : consumer.poll(POLL_TIMEOUT)) {
        if (!stopped.get()) {
          handler.handle(record.value());
        }
      }
    }
    return true;
  }

  private AutoCloseable startParallelConsumer(
      String topic, String group, int concurrency, MessageHandler handler)
      throws ReflectiveOperationException {
    ClassLoader former = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(withOlderClient);
    try {
      return (AutoCloseable)
          withOlderClient
              .loadClass(ParallelConsumerStarter.class.getName())
              .getMethod("start", Map.class, String.class, int.class, MessageHandler.class)
              .invoke(null, settings(group, false), topic, concurrency, handler);
    } finally {
      Thread.currentThread().setContextClassLoader(former);
    }
  }

  /** Returns a second loader of this module, which prefers the parallel consumer's Kafka client. */
  private static ClassLoader loaderWithOlderClient() throws MalformedURLException {
    URLClassLoader own = (URLClassLoader) KafkaKeyedBroker.class.getClassLoader();
    URI classes = URI.create(own.getURLs()[0].toString());
    URL client = classes.resolve("../parallel-consumer/kafka-clients.jar").toURL();
    return new URLClassLoader(
        Stream.concat(Stream.of(client), Stream.of(own.getURLs())).toArray(URL[]::new),
        own.getParent());
  }

  @Override
  public void close() {
    try (broker) {
      producer.close(Duration.ZERO);
    }
  }
}
