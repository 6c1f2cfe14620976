package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.broker.sagas.SagaChecks;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.Topics;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;

/** What a message must satisfy once its topic is known. */
public final class SendChecks {

  private final int maxMessageBytes;
  private final boolean checksMessageType;
  private final Ids ids;
  private final Topics topics;

  public SendChecks(BrokerSettings settings, Ids ids, Topics topics) {
    this.topics = topics;
    this.maxMessageBytes = settings.limits().maxMessageBytes();
    this.checksMessageType = settings.topics().checkMessageType();
    this.ids = ids;
  }

  /** Refuses a message of another kind than the topic takes, where that is wanted. */
  public void checkKind(TopicConfig topic, PropertyScan scan) {
    if (checksMessageType) {
      TopicAttributes.checkKind(topic, scan);
    }
  }

  /** The same for a message of a transaction of several: a topic for transactions takes it. */
  public void checkJointKind(TopicConfig topic, PropertyScan scan) {
    if (checksMessageType && !TopicAttributes.takesTransactions(topic)) {
      TopicAttributes.checkKind(topic, scan);
    }
  }

  /**
   * The queue that the message goes to, if the topic takes it. Where that is left to the broker,
   * messages with one sharding key go to one queue: the one that official producers choose, to whom
   * the key is a text too.
   */
  public QueueId queueFor(SendRequest request, TopicConfig topic) {
    Topics.requireWritable(topic);
    if (topics.isOfSagas(topic.name())) {
      SagaChecks.targets(request, topics)
          .forEach(target -> checkKind(target, new PropertyScan("")));
    }
    int queue = request.queue();
    if (queue < 0) {
      int queues = topic.writeQueues();
      return new QueueId(
          topic.name(),
          MessageProperties.find(request.propertiesText(), PropertyNames.ORDERING_KEY)
              .filter(_ -> queues > 0)
              .map(key -> Math.abs(key.hashCode() % queues))
              .orElseGet(() -> ids.turn(queues)));
    }
    int most = Math.max(topic.readQueues(), topic.writeQueues());
    if (queue >= most) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "topic " + topic.name() + " has no queue " + queue + ", only 0 to " + (most - 1),
          "Fetch the route of the topic again.");
    }
    return new QueueId(topic.name(), queue);
  }

  /** Refuses what is larger than the limits, before anything is allocated for it. */
  public void checkSize(SendRequest request) {
    checkSize(request.systemFlag(), request.body().remaining(), request.propertiesText());
  }

  /** The same for one message of a batch. */
  public void checkSize(int systemFlag, int bodyBytes, String propertiesText) {
    // The limit is for what the application sends. Compression makes random bytes a little longer:
    // by 1/255 and some bytes at worst (LZ4; zlib and Zstandard need less).
    boolean compressed = (systemFlag & MessageFormat.FLAG_COMPRESSED) != 0;
    int overhead = compressed ? maxMessageBytes / 255 + 64 : 0;
    if (bodyBytes > maxMessageBytes + overhead) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "the body has " + bodyBytes + " bytes, the limit is " + maxMessageBytes,
          "Split it, or keep the payload elsewhere and send a reference.");
    }
    if (propertiesText.length() > MessageFormat.MAX_PROPERTIES_BYTES) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "the properties have "
              + propertiesText.length()
              + " characters, the limit is "
              + MessageFormat.MAX_PROPERTIES_BYTES
              + " bytes",
          "Move the data into the body.");
    }
  }
}
