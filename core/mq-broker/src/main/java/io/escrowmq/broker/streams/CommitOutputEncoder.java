package io.escrowmq.broker.streams;

import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.sending.AdmittedMessage;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the output messages of one commit. The messages of each queue keep their order, and
 * become record batches if the engine supports them. Not thread-safe.
 */
final class CommitOutputEncoder {
  private static final Set<String> SETTABLE_PROPERTIES =
      Set.of("TAGS", "KEYS", PropertyNames.DEVICE);

  private static final String KEY_PREFIX = PropertyNames.ORDERING_KEY + MessageProperties.NAME_END;

  /**
   * The maximum length of the properties of a message in a record batch. The limit leaves room for
   * the properties that the broker adds.
   */
  private static final int MAX_BATCHED_PROPERTIES_LENGTH = 4_096;

  private final BrokerSettings settings;
  private final Storage storage;
  private final TopicManager topicManager;
  private final MessageAdmission admission;
  private final SendRequestEncoder encoder;
  private final IdGenerator ids;
  private final BrokerCounters counters;
  private final ApplicationRow application;
  private final InetSocketAddress from;
  private final Map<String, Target> topics = new HashMap<>();
  private final Map<String, Target> steps = new HashMap<>();
  private final List<Mutation> appends = new ArrayList<>();
  private boolean batching;

  /** A topic that the commit writes, and the number and size of the messages for it. */
  private static final class Target {
    private final String name;

    /** Null for the queues of a repartition step. */
    private final @Nullable TopicConfig topic;

    private final @Nullable OpenBatch[] open;
    private boolean batching;
    private long messages;
    private long bytes;

    private Target(String name, @Nullable TopicConfig topic, int queues) {
      this.name = name;
      this.topic = topic;
      this.open = new OpenBatch[queues];
    }
  }

  /** A record batch that is being filled, and its first message. */
  private record OpenBatch(RecordBatchBuilder builder, Commit.Output first) {}

  CommitOutputEncoder(
      BrokerSettings settings,
      Storage storage,
      TopicManager topicManager,
      MessageAdmission admission,
      SendRequestEncoder encoder,
      IdGenerator ids,
      BrokerCounters counters,
      ApplicationRow application,
      InetSocketAddress from) {
    this.settings = settings;
    this.storage = storage;
    this.topicManager = topicManager;
    this.admission = admission;
    this.encoder = encoder;
    this.ids = ids;
    this.counters = counters;
    this.application = application;
    this.from = from;
  }

  /** Returns a send of the first keyed message for each topic. */
  static List<SendRequest> keyedSends(List<Commit.Output> outputs, InetSocketAddress from) {
    Map<String, SendRequest> byTopic = new HashMap<>();
    for (Commit.Output output : outputs) {
      if (!output.handedOver() && !output.key().isEmpty() && !byTopic.containsKey(output.name())) {
        byTopic.put(output.name(), request(output, withKey("", output.key()), from));
      }
    }
    return List.copyOf(byTopic.values());
  }

  /** Returns the appends that store the messages. */
  List<Mutation> encode(List<Commit.Output> outputs) {
    batching = outputs.size() > 1 && storage.capabilities().contains(Capability.RECORD_BATCHES);
    outputs.forEach(this::add);
    for (Target target :
        Stream.concat(topics.values().stream(), steps.values().stream()).toList()) {
      for (int queue = 0; queue < target.open.length; queue++) {
        close(target, queue);
      }
    }
    return appends;
  }

  private void add(Commit.Output output) {
    Map<String, Target> targets = output.handedOver() ? steps : topics;
    Target target = targets.get(output.name());
    if (target == null) {
      target = targetOf(output);
      targets.put(output.name(), target);
    }

    String given = target.topic == null ? "" : checkedProperties(output.properties());
    String own = target.topic == null ? "" : withKey(given, output.key());
    int queue = queueOf(target, output, own);
    target.messages++;
    if (!canBatch(target, output, own) || !addToBatch(target, queue, output, own)) {
      close(target, queue);
      append(target, single(target, new QueueId(target.name, queue), output, own));
    }
  }

  /**
   * Returns the task's choice of queue, except that a compaction key has the same queue for every
   * writer.
   */
  private int queueOf(Target target, Commit.Output output, String properties) {
    int requested = Math.abs(output.queue() % target.open.length);
    TopicConfig topic = target.topic;
    return topic != null && TopicAttributes.isCompacted(topic)
        ? topicManager
            .queueSelector()
            .select(topic, properties, QueueSelector.ANY_QUEUE)
            .orElse(requested)
        : requested;
  }

  /**
   * Creates the {@code Target} for the first output to a topic or repartition step. Applies the
   * admission rules that depend only on the topic, so that they need not be repeated for each entry
   * of a record batch.
   */
  private Target targetOf(Commit.Output first) {
    if (first.handedOver()) {
      Target target =
          new Target(
              application.handOverTopic(first.name()), null, application.layout().partitions());
      target.batching = batching;
      return target;
    }
    SendRequest request =
        request(first, withKey(checkedProperties(first.properties()), first.key()));
    TopicConfig topic = admission.awaitTopic(request, SendOrigin.STREAM);
    Target target = new Target(first.name(), topic, Math.max(1, topic.writeQueues()));
    target.batching = batching && !topicManager.isSagaTopic(topic.name());
    if (target.batching) {
      AdmittedMessage _ =
          admission.admit(request, topic, new QueueId(topic.name(), 0), SendOrigin.STREAM);
    }
    return target;
  }

  private static String withKey(String properties, String key) {
    return key.isEmpty()
        ? properties
        : properties + KEY_PREFIX + StreamDeadLetters.checked(key) + MessageProperties.VALUE_END;
  }

  /** Returns whether the message can be an entry of a record batch, and validates it if so. */
  private boolean canBatch(Target target, Commit.Output output, String properties) {
    if (!target.batching || output.body().length > settings.limits().maxMessageBytes()) {
      return false;
    }
    TopicConfig topic = target.topic;
    if (topic == null) {
      return true;
    }
    if (output.properties().isEmpty()) {
      admission.checkPlainStreamOutput(properties, topic);
      return true;
    }
    return properties.length() <= MAX_BATCHED_PROPERTIES_LENGTH
        && admission.admitsUnchanged(properties, true, topic, SendOrigin.STREAM);
  }

  /**
   * Adds the message to the queue's open record batch, or starts a new batch. Returns false if the
   * message does not fit even into an empty batch.
   */
  private boolean addToBatch(Target target, int queue, Commit.Output output, String properties) {
    ByteBuffer body = ByteBuffer.wrap(output.body());
    OpenBatch open = target.open[queue];
    if (open != null && open.builder().add(0, output.timeMs(), properties, body)) {
      return true;
    }
    close(target, queue);
    // Repartitioned events are never looked up by id, so they have no unique key.
    RecordBatchBuilder builder =
        target.topic == null
            ? RecordBatchBuilder.withOwnIds(output.timeMs())
            : RecordBatchBuilder.withSequentialIds(output.timeMs(), ids.firstKeyOfBatch());
    boolean fits = builder.add(0, output.timeMs(), properties, body);
    target.open[queue] = fits ? new OpenBatch(builder, output) : null;
    return fits;
  }

  private void close(Target target, int number) {
    OpenBatch open = target.open[number];
    if (open != null) {
      target.open[number] = null;
      QueueId queue = new QueueId(target.name, number);
      ByteBuffer payload = open.builder().build();
      append(
          target,
          target.topic == null
              ? handOver(queue, open.first()).body(payload).buildRecordBatch()
              : admission.envelope(request(open.first(), ""), queue, payload).envelope());
    }
  }

  private Message single(Target target, QueueId queue, Commit.Output output, String properties) {
    return target.topic == null
        ? handOver(queue, output).body(output.body()).build()
        : admission
            .admit(request(output, properties), target.topic, queue, SendOrigin.STREAM)
            .encode();
  }

  private MessageBuilder handOver(QueueId queue, Commit.Output output) {
    return new MessageBuilder()
        .bornHost(from)
        .storeHost(encoder.storeHost())
        .queue(queue)
        .bornTimeMs(output.timeMs());
  }

  private SendRequest request(Commit.Output output, String properties) {
    return request(output, properties, from);
  }

  private static SendRequest request(
      Commit.Output output, String properties, InetSocketAddress from) {
    return new SendRequestBuilder(output.name())
        .sender("", "", from, output.timeMs())
        .contents(properties, ByteBuffer.wrap(output.body()))
        .build();
  }

  private void append(Target target, Message record) {
    target.bytes += record.size();
    appends.add(new Mutation.Append(record.queueId(), record));
  }

  /**
   * Rejects reserved properties, such as a delay, which would have no effect on a stream's output
   * message.
   */
  private static String checkedProperties(String text) {
    if (text.isEmpty()) {
      return text;
    }
    Map<String, String> properties = MessageProperties.parse(text);
    for (String name : properties.keySet()) {
      if (PropertyNames.isReserved(name) && !SETTABLE_PROPERTIES.contains(name)) {
        throw new StreamRejectedException(
            "a result has the reserved property " + name, "Give the property another name.");
      }
    }
    return MessageProperties.format(properties);
  }

  /** Updates the send counters once the messages are stored. */
  void count() {
    topics.forEach((name, target) -> counters.sent(name, target.messages, target.bytes));
  }
}
