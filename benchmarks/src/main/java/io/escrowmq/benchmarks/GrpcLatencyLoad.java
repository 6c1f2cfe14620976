package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;

/**
 * Sends messages at a steady rate through the official gRPC client, from a producer to a push
 * consumer. Each message is sent when it is due, whether or not earlier messages have arrived, and
 * its latency is measured from the due time. A brief server stall therefore affects all messages
 * due during the stall, not just one. Not thread-safe.
 */
final class GrpcLatencyLoad implements AutoCloseable {

  private static final Duration ARRIVAL_TIMEOUT = Duration.ofSeconds(30);

  private final ClientServiceProvider provider = ClientServiceProvider.loadService();
  private final String topic;
  private final long intervalNanos;
  private final Producer producer;
  private final PushConsumer consumer;

  /** The due times of the messages that have not arrived yet. */
  private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();

  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private volatile Histogram latency = new ConcurrentHistogram(3);

  GrpcLatencyLoad(BenchmarkTarget target, boolean encrypted, int rate) throws Exception {
    this.topic = "bench-light-" + System.nanoTime();
    this.intervalNanos = TimeUnit.SECONDS.toNanos(1) / rate;
    try (OfficialProducers creating = new OfficialProducers(target)) {
      long _ = creating.create(topic);
      creating.createGroup(topic, topic);
    }
    ClientConfiguration configuration =
        ClientConfiguration.newBuilder().setEndpoints(target.grpc()).enableSsl(encrypted).build();
    this.producer =
        provider
            .newProducerBuilder()
            .setClientConfiguration(configuration)
            .setTopics(topic)
            .build();
    this.consumer =
        provider
            .newPushConsumerBuilder()
            .setClientConfiguration(configuration)
            .setConsumerGroup(topic)
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
            .setMessageListener(this::arrived)
            .build();
  }

  /**
   * Sends for the given duration, waits until the last message has arrived and returns the
   * latencies.
   */
  LoadResult send(Duration length) throws Exception {
    Histogram own = new ConcurrentHistogram(3);
    latency = own;
    long messages = length.toNanos() / intervalNanos;
    long start = System.nanoTime();
    for (long number = 0; number < messages; number++) {
      sendAt(start + number * intervalNanos);
    }
    long nanos = System.nanoTime() - start;
    awaitLast();
    return new LoadResult(messages, messages * OfficialProducers.BODY_BYTES, nanos, own);
  }

  private void sendAt(long dueNanos) {
    ClientLoad.awaitDue(dueNanos);
    inFlight.add(dueNanos);
    ByteBuffer body = ByteBuffer.allocate(OfficialProducers.BODY_BYTES).putLong(0, dueNanos);
    var _ =
        producer
            .sendAsync(provider.newMessageBuilder().setTopic(topic).setBody(body.array()).build())
            .whenComplete((_, failure) -> {
              if (failure != null) {
                failures.add(failure);
              }
            });
  }

  private ConsumeResult arrived(MessageView message) {
    long dueNanos = message.getBody().getLong(0);
    // Ignore the message that created the topic and any redelivered message.
    if (inFlight.remove(dueNanos)) {
      latency.recordValue(System.nanoTime() - dueNanos);
    }
    return ConsumeResult.SUCCESS;
  }

  private void awaitLast() throws InterruptedException {
    long deadline = System.nanoTime() + ARRIVAL_TIMEOUT.toNanos();
    while (!inFlight.isEmpty()) {
      Throwable failure = failures.peek();
      if (failure != null) {
        throw new IllegalStateException("failed to send a message", failure);
      }
      if (System.nanoTime() > deadline) {
        throw new IllegalStateException(
            inFlight.size() + " messages did not arrive within " + ARRIVAL_TIMEOUT);
      }
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  @Override
  public void close() throws IOException {
    producer.close();
    consumer.close();
  }
}
