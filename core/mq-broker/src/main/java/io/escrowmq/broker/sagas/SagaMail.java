package io.escrowmq.broker.sagas;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.StoredProperties;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.broker.topics.Topics;
import io.escrowmq.saga.coordinator.Letters;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.ByteBuffer;

/** Makes messages of what sagas send. Thread-safe. */
public record SagaMail(
    Topics topics, Encoder encoder, Ids ids, StoredProperties properties, TimeSource time) {
  private static final String PRODUCER_GROUP = "escrowmq-sagas";

  /**
   * Blocks if its topic has to be created: a saga that was let in must not stop for want of one.
   */
  Mutation.Append append(Letters.Letter letter) {
    TopicConfig known = topics.find(letter.topic());
    TopicConfig topic = known != null ? known : Failures.await(topics.ensure(letter.topic()));
    QueueId queue =
        new QueueId(
            topic.name(),
            Math.floorMod(
                letter.keys().hashCode(), Math.clamp(topic.writeQueues(), 1, topic.readQueues())));
    String text =
        MessageProperties.append(
            MessageProperties.append("", MessageProperties.TAGS, letter.tag()),
            MessageProperties.KEYS,
            letter.keys());
    SendRequest request =
        new SendRequestBuilder(topic.name())
            .sender(PRODUCER_GROUP, "", encoder.storeHost(), time.nowMs())
            .contents(text, ByteBuffer.wrap(letter.body().getBytes(UTF_8)))
            .build();
    return new Mutation.Append(
        queue,
        encoder.plain(
            request, queue, properties.of(text, new PropertyScan(text), ids.uniqueKey())));
  }
}
