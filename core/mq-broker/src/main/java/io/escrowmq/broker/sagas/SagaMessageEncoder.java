package io.escrowmq.broker.sagas;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.saga.coordinator.SagaMessages;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.ByteBuffer;

/** Encodes the messages that sagas send. Thread-safe. */
public final class SagaMessageEncoder {
  private static final String PRODUCER_GROUP = "escrowmq-sagas";

  private final TopicManager topics;
  private final SendRequestEncoder encoder;
  private final MessageAdmission admission;
  private final TimeSource time;

  public SagaMessageEncoder(
      TopicManager topics,
      SendRequestEncoder encoder,
      MessageAdmission admission,
      TimeSource time) {
    this.topics = topics;
    this.encoder = encoder;
    this.admission = admission;
    this.time = time;
  }

  TopicManager topics() {
    return topics;
  }

  /**
   * Returns the append that stores the message. Always creates a missing topic, so that an accepted
   * saga cannot stall; the creation blocks.
   */
  Mutation.Append append(SagaMessages.OutgoingMessage message) {
    String text =
        MessageProperties.append(
            MessageProperties.append(message.headers(), MessageProperties.TAGS, message.tag()),
            MessageProperties.KEYS,
            message.keys());
    if (message.id().isPresent()) {
      text = MessageProperties.set(text, MessageProperties.UNIQUE_KEY, message.id().get());
    }
    SendRequest request =
        new SendRequestBuilder(message.topic())
            .sender(PRODUCER_GROUP, "", encoder.storeHost(), time.nowMs())
            .contents(text, ByteBuffer.wrap(message.body().getBytes(UTF_8)))
            .build();
    TopicConfig topic = admission.awaitTopic(request, SendOrigin.SAGA);
    int queues = topic.writeQueues();
    QueueId queue = new QueueId(topic.name(), Math.floorMod(message.keys().hashCode(), queues));
    return new Mutation.Append(
        queue, admission.admit(request, topic, queue, SendOrigin.SAGA).encode());
  }
}
