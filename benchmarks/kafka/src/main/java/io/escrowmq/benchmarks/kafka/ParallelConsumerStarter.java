package io.escrowmq.benchmarks.kafka;

import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import io.escrowmq.benchmarks.keys.shared.KeyedBroker.MessageHandler;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Starts Confluent's parallel consumer, in a class loader with the Kafka client that it needs. */
public final class ParallelConsumerStarter {
  private ParallelConsumerStarter() {}

  public static AutoCloseable start(
      Map<String, Object> settings, String topic, int concurrency, MessageHandler handler) {
    ParallelStreamProcessor<String, byte[]> processor =
        ParallelStreamProcessor.createEosStreamProcessor(
            ParallelConsumerOptions.<String, byte[]>builder()
                .consumer(
                    new KafkaConsumer<>(
                        settings, new StringDeserializer(), new ByteArrayDeserializer()))
                .ordering(ParallelConsumerOptions.ProcessingOrder.KEY)
                .maxConcurrency(concurrency)
                .build());
    processor.subscribe(List.of(topic));
    processor.poll(context -> {
      try {
        handler.handle(context.value());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("the call was interrupted", e);
      }
    });
    return processor::closeDontDrainFirst;
  }
}
