package io.escrowmq.broker.streams;

import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.StoredProperties;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.sending.SendChecks;
import io.escrowmq.broker.topics.Topics;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Commit;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;

/** Makes the messages of one commit. Not thread-safe. */
final class Results {
  private static final PropertyScan PLAIN = new PropertyScan("");

  private final StreamEngine.World world;
  private final ApplicationRow application;
  private final SendChecks checks;
  private final StoredProperties properties;
  private final MessageBuilder builder;
  private final Map<String, Target> topics = new HashMap<>();
  private final Map<String, String> handOverTopics = new HashMap<>();
  private long bytes;

  /** A topic, and what it has got. */
  private static final class Target {
    private final TopicConfig topic;

    private long messages;
    private long bytes;

    private Target(TopicConfig topic) {
      this.topic = topic;
    }
  }

  Results(StreamEngine.World world, ApplicationRow application, InetSocketAddress from) {
    this.world = world;
    this.application = application;
    this.checks = new SendChecks(world.settings(), world.ids(), world.topics());
    this.properties = new StoredProperties(world.settings().cluster(), world.settings().region());
    this.builder = new MessageBuilder().bornHost(from).storeHost(world.encoder().storeHost());
  }

  Mutation append(Commit.Output output) {
    builder.bornTimeMs(output.timeMs()).body(output.body());
    if (output.handedOver()) {
      // Nobody looks for it by an id, so it has none.
      String topic = handOverTopics.computeIfAbsent(output.name(), application::handOverTopic);
      return append(new QueueId(topic, output.queue()), "");
    }
    Target target = topics.computeIfAbsent(output.name(), this::target);
    String key = output.key();

    String own =
        key.isEmpty()
            ? ""
            : MessageProperties.append("", PropertyNames.ORDERING_KEY, Letters.checked(key));
    checks.checkSize(0, output.body().length, own);
    Mutation.Append append =
        append(
            new QueueId(output.name(), Math.abs(output.queue() % target.topic.writeQueues())),
            properties.ofOwn(own, world.ids().uniqueKey()));
    target.messages++;
    target.bytes += append.message().size();
    return append;
  }

  private Mutation.Append append(QueueId queue, String propertiesText) {
    Message message = builder.queue(queue).propertiesText(propertiesText).build();
    bytes += message.size();
    return new Mutation.Append(queue, message);
  }

  private Target target(String name) {
    TopicConfig topic = world.topics().find(name);
    TopicConfig there =
        topic != null ? topic : Failures.await(world.topics().createForSend(name, "", 0));
    Topics.requireWritable(there);
    checkKind(checks, there);
    return new Target(there);
  }

  /** A topic for plain messages takes results with a key too: their sender has not chosen it. */
  static void checkKind(SendChecks checks, TopicConfig topic) {
    checks.checkKind(topic, PLAIN);
  }

  long bytes() {
    return bytes;
  }

  /** They are stored. */
  void count() {
    topics.forEach(
        (name, target) -> world.side().counters().sent(name, target.messages, target.bytes));
  }
}
