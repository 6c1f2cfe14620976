package io.escrowmq.benchmarks.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Results;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * A thread that reads the results of a job. It does not join a consumer group, which saves Kafka
 * some work.
 */
final class KafkaReader implements AutoCloseable {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final Thread thread;
  private volatile boolean closed;

  KafkaReader(Map<String, Object> settings, Job job, int partitions, Results results) {
    KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    List<TopicPartition> all =
        IntStream.range(0, partitions).mapToObj(i -> new TopicPartition(job.output(), i)).toList();
    consumer.assign(all);
    // Asking for the positions makes the consumer connect here, before the measured time begins.
    all.forEach(consumer::position);
    this.thread = Thread.ofPlatform().daemon().start(() -> read(consumer, job.shape(), results));
  }

  private void read(KafkaConsumer<byte[], byte[]> consumer, Job.Shape shape, Results results) {
    try (consumer) {
      while (!closed) {
        consumer.poll(POLL_TIMEOUT).forEach(result -> reportResult(shape, result, results));
      }
    } catch (RuntimeException e) {
      results.failed(e);
    }
  }

  private static void reportResult(
      Job.Shape shape, ConsumerRecord<byte[], byte[]> result, Results results) {
    byte[] key = result.key();
    switch (shape) {
      case STATELESS, FILTER, WINDOW, JOIN, PATTERN -> results.fee(result.value());
      case COUNT -> results.count(new String(key, UTF_8), Results.NO_WINDOW, last(result.value()));
      case WINDOWED ->
          results.count(
              new String(key, 0, key.length - Long.BYTES, UTF_8), last(key), last(result.value()));
    }
  }

  /**
   * Returns the last eight bytes as a long. In a value they are the count, and in a windowed key
   * the window's start.
   */
  private static long last(byte[] bytes) {
    return ByteBuffer.wrap(bytes).getLong(bytes.length - Long.BYTES);
  }

  @Override
  public void close() throws InterruptedException {
    closed = true;
    thread.join();
  }
}
