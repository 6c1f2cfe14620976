package io.escrowmq.broker.sending;

import io.escrowmq.broker.layouts.LayoutFence;
import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.PropertyTrimmer;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.messages.StoredProperties;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.CompactionKeys;
import io.escrowmq.broker.topics.MessagePriority;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.batch.EntryCursor;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The single entry point for new messages. For every {@link SendOrigin}, this class finds or
 * creates the topic, validates the message, and adds the broker's properties. Thread-safe; only
 * {@link #awaitTopic} blocks.
 *
 * <p>A rule about a message's topic or properties belongs in {@link #checkMessage}, which single
 * messages and the entries of record batches share. Entries do not pass through {@link #admit},
 * because that would need a request object for each. A rule about the body, or one that changes a
 * message, belongs in {@code admit}, and must also keep the affected messages out of record
 * batches: see both {@code admitsUnchanged} methods, {@code RecordBatchSender.add} and {@code
 * CommitOutputEncoder.canBatch}.
 */
public final class MessageAdmission {

  private static final PropertyScan PLAIN = new PropertyScan("");

  /**
   * The length by which a consumer's own copy for its retry topic may exceed the limit of the
   * properties. The consumer adds properties to a message that may be at the limit already.
   */
  private static final int MAX_RETRY_EXCESS_CHARS = 4_096;

  /**
   * A message whose properties contain one of these texts cannot be stored in a record batch. The
   * texts are the names of properties that need the rules for single messages, and the replacement
   * character, which indicates invalid UTF-8.
   */
  private static final List<String> BATCH_EXCLUDED_TEXTS =
      List.of(
          PropertyNames.IDEMPOTENCY_KEY,
          PropertyNames.SENDER_CLIENT_ID,
          PropertyNames.SENDER_USER,
          PropertyNames.DEVICE,
          PropertyNames.LINK_VIA,
          PropertyNames.LINK_WAITED,
          "\uFFFD");

  private final BrokerSettings settings;
  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topicManager;
  private final IdGenerator idGenerator;
  private final SendRequestEncoder encoder;
  private final TimeSource time;
  private final StoredProperties properties;
  private final DeliveryTimes deliveryTimes;

  public MessageAdmission(
      BrokerSettings settings,
      BrokerAdmissionControl admissionControl,
      TopicManager topicManager,
      IdGenerator idGenerator,
      SendRequestEncoder encoder,
      TimeSource time) {
    this.settings = settings;
    this.admissionControl = admissionControl;
    this.topicManager = topicManager;
    this.idGenerator = idGenerator;
    this.encoder = encoder;
    this.time = time;
    this.properties = new StoredProperties(settings.cluster(), settings.region());
    this.deliveryTimes = DeliveryTimes.by(settings);
  }

  /**
   * Calls {@code then} with the request's topic. If the topic exists, the call runs on the current
   * thread. Otherwise the topic is created first, and {@code then} receives a copy of the request,
   * because the original body is valid only during this call.
   */
  public <T> CompletionStage<T> withTopic(
      SendRequest request,
      SendOrigin origin,
      BiFunction<SendRequest, TopicConfig, CompletionStage<T>> then) {
    admissionControl.checkOpen();
    TopicConfig topic = topicManager.find(request.topic());
    if (topic != null) {
      return fenced(request, origin, topic, then);
    }
    fence().check(request);
    PropertyScan _ = checkRequest(request, origin);
    SendRequest owned = SendRequestEncoder.withCopiedBody(request);
    return withNewTopic(withTemplate(owned, origin), made -> fenced(owned, origin, made, then));
  }

  /** Reads the topic again inside the fence, because a resize may have ended since the lookup. */
  <T> CompletionStage<T> fenced(
      SendRequest request,
      SendOrigin origin,
      TopicConfig topic,
      BiFunction<SendRequest, TopicConfig, CompletionStage<T>> then) {
    if (origin != SendOrigin.DEVICE && !LayoutFence.isKeyed(request)) {
      return then.apply(request, topic);
    }
    Supplier<CompletionStage<T>> write =
        () -> then.apply(request, topicManager.configured(topic.name()).orElse(topic));
    return origin == SendOrigin.DEVICE
        ? fence().guardDevice(request, write)
        : fence().guard(List.of(request), write);
  }

  /** Rejects a message that an outdated route has brought to this broker. */
  public void checkRoute(SendRequest request) {
    fence().check(request);
    if (topicManager.find(request.topic()) == null) {
      topicManager.requireNotPlacedElsewhere(request.topic());
    }
  }

  public LayoutFence fence() {
    return topicManager.layouts().fence();
  }

  /** Creates the request's topic if auto-creation allows it, and then calls {@code then}. */
  <T> CompletionStage<T> withNewTopic(
      SendRequest request, Function<TopicConfig, CompletionStage<T>> then) {
    return admissionControl.track(
        () -> BrokerExceptions.unwrapped(create(request).thenCompose(then)));
  }

  /** Returns the request's topic. Blocks if the topic has to be created. */
  public TopicConfig awaitTopic(SendRequest request, SendOrigin origin) {
    TopicConfig topic = topicManager.find(request.topic());
    if (topic != null) {
      return topic;
    }
    if (origin == SendOrigin.SAGA) {
      return BrokerExceptions.await(topicManager.ensure(request.topic()));
    }
    PropertyScan _ = checkRequest(request, origin);
    return BrokerExceptions.await(create(withTemplate(request, origin)));
  }

  /** Transactions and outbox relays of earlier releases name a key's queue, but no layout. */
  private static SendRequest withTemplate(SendRequest request, SendOrigin origin) {
    boolean fixed =
        (origin == SendOrigin.TRANSACTION || origin == SendOrigin.OUTBOX)
            && request.queue() >= 0
            && !LayoutFence.isKeyed(request)
            && List.of("", TopicNames.TEMPLATE).contains(request.defaultTopic());
    return fixed
        ? request.toBuilder()
            .newTopic(SendRequest.ONE_BROKER_TEMPLATE, request.defaultTopicQueues())
            .build()
        : request;
  }

  private CompletionStage<TopicConfig> create(SendRequest request) {
    topicManager.requireNotPlacedElsewhere(request.topic());
    return topicManager.createForSend(
        request.topic(), request.defaultTopic(), request.defaultTopicQueues());
  }

  /**
   * Returns the queue that {@link QueueSelector} chooses, or else the next queue in turn. Rejects
   * the message if the topic does not accept it.
   */
  public QueueId queueFor(SendRequest request, TopicConfig topic) {
    OptionalInt queue = selectQueue(request, topic);
    return new QueueId(
        topic.name(),
        queue.isPresent() ? queue.getAsInt() : idGenerator.nextRoundRobin(topic.writeQueues()));
  }

  /** Like {@link #queueFor}, but returns empty if the message may go to any queue. */
  public OptionalInt selectQueue(SendRequest request, TopicConfig topic) {
    TopicManager.requireWritable(topic);
    int queue = request.queue();
    int queueCount = topic.readQueues();
    if (queue >= queueCount) {
      throw BrokerExceptions.invalidParameter(
          "topic " + topic.name() + " has no queue " + queue + ", only 0 to " + (queueCount - 1),
          "Fetch the route of the topic again.");
    }
    return topicManager.queueSelector().select(topic, request.propertiesText(), queue);
  }

  /** Admits a message to the queue that {@link #queueFor} chooses. */
  public AdmittedMessage admit(SendRequest request, TopicConfig topic, SendOrigin origin) {
    QueueId queue = queueFor(request, topic);
    // A link names a compacted topic's queue only to replace copies that are already there.
    boolean named =
        origin == SendOrigin.LINK && request.queue() >= 0 && TopicAttributes.isCompacted(topic);
    return admit(
        request, topic, named ? new QueueId(topic.name(), request.queue()) : queue, origin);
  }

  /** Admits a message to a queue that the caller has chosen. */
  public AdmittedMessage admit(
      SendRequest request, TopicConfig topic, QueueId queue, SendOrigin origin) {
    return admit(request, topic, queue, origin, idGenerator::uniqueKey);
  }

  /**
   * Applies every rule to a message.
   *
   * @param newUniqueKey generates the unique key of a message that has none
   * @throws BrokerException if the message violates a rule
   */
  AdmittedMessage admit(
      SendRequest request,
      TopicConfig topic,
      QueueId queue,
      SendOrigin origin,
      Supplier<String> newUniqueKey) {
    admissionControl.contention().onSend(request.bornHost());
    PropertyScan scan;
    String own = withoutForgedSender(request.propertiesText(), origin);
    long deliverAtMs = DeliveryTimes.NOW;
    if (origin == SendOrigin.SAGA) {
      scan = origin.scan(request);
    } else {
      scan = checkRequest(request, origin);
      TopicManager.requireWritable(topic);
      if (topicManager.isSagaTopic(topic.name())) {
        SagaChecks.targets(request, topicManager).forEach(this::checkTakesSagaMessages);
      }
      checkMessage(topic, request.propertiesText(), scan, origin);
      checkPriority(request, topic, scan, origin);
      if (scan.hasDelay() && origin != SendOrigin.LINK) {
        DelayedMessageCanceller.checkOrigin(request, scan, origin);
        deliverAtMs = deliveryTimes.of(scan, time.nowMs());
      }
      own = origin == SendOrigin.LINK ? own : deliveryTimes.toStored(own, scan);
    }
    String key = scan.uniqueKey == null ? newUniqueKey.get() : scan.uniqueKey;
    String text = properties.of(own, scan, key);
    if (MessageOrigin.isRetry(topic.name())) {
      text = PropertyTrimmer.trim(text, topic.name());
    } else if (origin != SendOrigin.LINK && !MessageOrigin.isRetryOrDeadLetter(topic.name())) {
      text = ConsumerFailure.removeFromForwarded(OriginalReference.removeFrom(text));
    }
    return new AdmittedMessage(request, queue, scan, key, text, deliverAtMs, encoder);
  }

  /** See {@link io.escrowmq.spi.protocol.SendServices#check}. */
  void check(SendRequest request) {
    PropertyScan scan = checkRequest(request, SendOrigin.CLIENT);
    long _ = deliveryTimes.of(scan, time.nowMs());
    topicManager
        .findForSend(request.topic(), request.defaultTopic())
        .ifPresent(topic -> {
          checkKind(topic, scan, SendOrigin.CLIENT);
          CompactionKeys.require(topic, request.propertiesText());
          checkPriority(request, topic, scan, SendOrigin.CLIENT);
        });
  }

  /** Encodes a message like {@link #admit}, but without the rules of its topic. */
  Message encodeUnchecked(SendRequest request, SendOrigin origin, String newUniqueKey) {
    PropertyScan scan = checkRequest(request, origin);
    String key = scan.uniqueKey == null ? newUniqueKey : scan.uniqueKey;
    String text = properties.of(withoutForgedSender(request.propertiesText(), origin), scan, key);
    return encoder.encodePlain(request, new QueueId(request.topic(), 0), text);
  }

  /**
   * Wraps the payload of a record batch in an envelope: a message with the fields that all entries
   * share, and the broker's properties. The entries may be stored in this form only if {@link
   * #admitsUnchanged} holds for them.
   */
  public RecordBatch envelope(SendRequest request, QueueId queue, ByteBuffer payload) {
    admissionControl.contention().onSend(request.bornHost());
    return RecordBatch.of(
        encoder
            .builder(request, queue)
            .body(payload)
            .propertiesText(properties.common())
            .buildRecordBatch());
  }

  /**
   * Returns whether every entry of a batch is a plain message that {@link #admit} would accept and
   * leave unchanged. If not, each entry has to be admitted as a single message.
   *
   * @throws io.escrowmq.spi.storage.batch.InvalidRecordBatchException if the batch is malformed
   */
  boolean admitsUnchanged(RecordBatch batch, TopicConfig topic, SendOrigin origin) {
    // Decompress the bodies to verify them, because unreadable bodies would stop every consumer of
    // the queue.
    ByteBuffer _ = batch.bodies();
    int maxMessageBytes = settings.limits().maxMessageBytes();
    for (EntryCursor entry = batch.entries(); entry.next(); ) {
      if (entry.bodyLength() > maxMessageBytes
          || !(entry.repeatsProperties()
              || admitsUnchanged(
                  entry.propertiesText(), batch.hasSequentialIds(), topic, origin))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether a message with these properties can be an entry of a record batch.
   *
   * @param sequentialId whether the batch supplies the message's unique key
   * @throws BrokerException if the message violates a rule of {@link #checkMessage}
   */
  public boolean admitsUnchanged(
      String text, boolean sequentialId, TopicConfig topic, SendOrigin origin) {
    PropertyScan scan = new PropertyScan(text);
    boolean unchanged =
        !scan.isTransactional()
            && !scan.hasDelay()
            && (scan.uniqueKey == null) == sequentialId
            && properties.isOnlyExtended(text, scan);
    for (int i = 0; unchanged && i < BATCH_EXCLUDED_TEXTS.size(); i++) {
      unchanged = !text.contains(BATCH_EXCLUDED_TEXTS.get(i));
    }
    if (unchanged) {
      checkMessage(topic, text, scan, origin);
    }
    return unchanged;
  }

  /**
   * Checks a stream's output that has no properties except its ordering key. Such a message can
   * always be an entry of a record batch, so its properties are not scanned.
   */
  public void checkPlainStreamOutput(String text, TopicConfig topic) {
    checkMessage(topic, text, PLAIN, SendOrigin.STREAM);
  }

  /**
   * Applies the rules about the topic and the properties, for every origin except {@link
   * SendOrigin#SAGA}. Consecutive entries of a record batch with equal properties may share one
   * call.
   */
  private void checkMessage(TopicConfig topic, String text, PropertyScan scan, SendOrigin origin) {
    checkKind(topic, scan, origin);
    admissionControl.checkBacklog(topic.name());
    CompactionKeys.require(topic, text);
    if (origin.choosesShard()) {
      CompactionKeys.requireOwnShard(topicManager, topic, text);
    }
    if (origin == SendOrigin.LINK || MessageOrigin.isRetryOrDeadLetter(topic.name())) {
      return;
    }

    PropertyTrimmer.requireRoomForCopy(text, topic.name(), scan.uniqueKey != null);
    if (scan.hasSubQueue()) {
      throw BrokerExceptions.illegalMessage(
          "lite topics and light message queues are not supported",
          "Remove the properties __LITE_TOPIC and INNER_MULTI_DISPATCH, and use an ordering key or a tag.");
    }
  }

  /**
   * Applies the rules that do not depend on the topic's configuration, so that an invalid request
   * does not auto-create a topic.
   */
  private PropertyScan checkRequest(SendRequest request, SendOrigin origin) {
    origin.checkTopic(request.topic());
    checkSize(request);
    MaskedCopy.requireOriginal(request.propertiesText());
    PropertyScan scan = origin.scan(request);
    if (scan.isTransactional() && origin != SendOrigin.CLIENT && origin != SendOrigin.LINK) {
      throw origin.unsupportedKind();
    }
    return scan;
  }

  /**
   * Removes the properties that identify a device unless the message comes from a device or a link.
   * The message is not rejected, because consumers forward messages with all their properties.
   */
  private static String withoutForgedSender(String text, SendOrigin origin) {
    return origin == SendOrigin.DEVICE || origin == SendOrigin.LINK
        ? text
        : PropertyNames.withoutSender(text);
  }

  /**
   * Rejects a priority without effect. RocketMQ's producers, which name a queue, are exempt because
   * RocketMQ accepts their messages. So is a stored message that is forwarded with all its
   * properties.
   */
  private static void checkPriority(
      SendRequest request, TopicConfig topic, PropertyScan scan, SendOrigin origin) {
    if (scan.hasPriority()
        && request.queue() < 0
        && scan.cluster == null
        && origin != SendOrigin.LINK) {
      MessagePriority.check(topic, request.propertiesText());
    }
  }

  private void checkTakesSagaMessages(TopicConfig topic) {
    checkTakesPlainMessages(topic);
    admissionControl.checkBacklog(topic.name());
    if (TopicAttributes.compaction(topic).isPresent()) {
      throw BrokerExceptions.illegalMessage(
          "topic " + topic.name() + " is compacted, which could delete a saga's unread messages",
          "Turn the topic's compaction off, or use another topic for the saga.");
    }
  }

  /**
   * Admits a record batch from another site, whose payload is the request's body. Returns empty if
   * the entries must be admitted as single messages.
   */
  public Optional<Message> admitLinkedBatch(SendRequest request, TopicConfig topic, String via) {
    Message envelope =
        encoder
            .builder(request, queueFor(request, topic))
            .body(request.body())
            .propertiesText(
                MessageProperties.append("", PropertyNames.LINK_VIA, via) + properties.common())
            .buildRecordBatch();
    return Optional.of(envelope)
        .filter(it -> admitsUnchanged(RecordBatch.of(it), topic, SendOrigin.LINK));
  }

  /** Rejects a topic whose message type excludes plain messages, if type checking is enabled. */
  public void checkTakesPlainMessages(TopicConfig topic) {
    checkKind(topic, PLAIN, SendOrigin.CLIENT);
  }

  /** Rejects a message whose type the topic does not accept, if type checking is enabled. */
  private void checkKind(TopicConfig topic, PropertyScan scan, SendOrigin origin) {
    if (!settings.topics().checkMessageType()
        || origin == SendOrigin.LINK
        || ((origin == SendOrigin.TRANSACTION || origin == SendOrigin.OUTBOX)
            && TopicAttributes.isTransactionTopic(topic))) {
      return;
    }
    // A stream's output is checked as a plain message even if it has an ordering key, because the
    // streams library sets that key itself.
    TopicAttributes.checkKind(
        topic,
        origin == SendOrigin.STREAM ? PLAIN : scan,
        scan.hasDelay() && deliveryTimes.isDelivered(scan, time.nowMs()));
  }

  /** Rejects a message that exceeds the size limits, before any memory is allocated for it. */
  void checkSize(SendRequest request) {
    int maxMessageBytes = settings.limits().maxMessageBytes();
    int bodyBytes = request.body().remaining();
    String propertiesText = request.propertiesText();
    // The limit applies to the body as the application supplied it. Compression expands random
    // bytes slightly: by at most 1/255 plus a few bytes (LZ4; zlib and Zstandard need less).
    boolean compressed = (request.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0;
    int overhead = compressed ? maxMessageBytes / 255 + 64 : 0;
    if (bodyBytes > maxMessageBytes + overhead) {
      throw BrokerExceptions.illegalMessage(
          "the body has " + bodyBytes + " bytes, the limit is " + maxMessageBytes,
          "Split the message, or store the payload elsewhere and send a reference.");
    }
    int excess = MessageOrigin.isRetry(request.topic()) ? MAX_RETRY_EXCESS_CHARS : 0;
    if (propertiesText.length() > MessageFormat.MAX_PROPERTIES_BYTES + excess) {
      throw BrokerExceptions.illegalMessage(
          "the properties have "
              + propertiesText.length()
              + " characters, the limit is "
              + MessageFormat.MAX_PROPERTIES_BYTES
              + " bytes",
          "Move the data into the body.");
    }
  }
}
