package io.escrowmq.broker.sagas;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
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

/**
 * Encodes the messages that sagas send. Thread-safe.
 */
public record SagaMail(
    Topics topics, Encoder encoder, MessageAdmission admission, TimeSource time) {
  private static final String PRODUCER_GROUP = "escrowmq-sagas";

  /**
   * Blocks if the topic has to be created, because an accepted saga must not stall on a missing topic.
   */
  Mutation.Append append(Letters.Letter letter) {
    String text =
        MessageProperties.append(
            MessageProperties.append("", MessageProperties.TAGS, letter.tag()),
            MessageProperties.KEYS,
            letter.keys());
    SendRequest request =
        new SendRequestBuilder(letter.topic())
            .sender(PRODUCER_GROUP, "", encoder.storeHost(), time.nowMs())
            .contents(text, ByteBuffer.wrap(letter.body().getBytes(UTF_8)))
            .build();
    TopicConfig topic = admission.awaitTopic(request, SendOrigin.SAGA);
    int queues = Math.clamp(topic.writeQueues(), 1, topic.readQueues());
    QueueId queue = new QueueId(topic.name(), Math.floorMod(letter.keys().hashCode(), queues));
    return new Mutation.Append(
        queue, admission.admit(request, topic, queue, SendOrigin.SAGA).encode());
  }
}
