package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.AttemptExceptions;
import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.MessageStateMachine;
import io.escrowmq.broker.messages.OffsetIds;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.PropertyTrimmer;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.RangeEvidence;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.settings.DelayLevels;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.codec.OriginalPlace;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.AttemptHistory;
import io.escrowmq.spi.protocol.letters.AttemptHistory.Attempt;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;

/**
 * Handles a message that a consumer failed to process: schedules a delayed retry through the
 * group's retry topic, or moves the message to the group's dead-letter topic (source of names and
 * rules: Apache RocketMQ 4.x/5.x, CONSUMER_SEND_MSG_BACK). Non-blocking.
 */
public final class RedeliveryService {

  private static final int ONLY_QUEUE = 0;

  /** The producer group in which official consumers send their own retries. */
  private static final String OFFICIAL_RETRY_PRODUCER = "CLIENT_INNER_PRODUCER";

  private final BrokerRuntime runtime;
  private final TopicManager topics;
  private final GroupTable groups;
  private final MessageWriter messageWriter;
  private final SendRequestEncoder encoder;
  private final DelayedMessageWriter delayed;
  private final SendBackDeduplicator sendBacks;
  private final DeliveryTimes deliveryTimes;
  private final BrokerCounters counters;
  private final BiPredicate<String, Message> cancelled;
  private final GroupCursors offsets;

  public RedeliveryService(
      BrokerRuntime runtime,
      TopicManager topics,
      GroupTable groups,
      MessageWriter messageWriter,
      SendRequestEncoder encoder,
      DelayedMessageWriter delayed,
      SendBackDeduplicator sendBacks,
      DeliveryTimes deliveryTimes,
      BrokerCounters counters,
      BiPredicate<String, Message> cancelled,
      GroupCursors offsets) {
    this.offsets = offsets;
    this.cancelled = cancelled;
    this.runtime = runtime;
    this.topics = topics;
    this.groups = groups;
    this.messageWriter = messageWriter;
    this.encoder = encoder;
    this.delayed = delayed;
    this.sendBacks = sendBacks;
    this.deliveryTimes = deliveryTimes;
    this.counters = counters;
  }

  /** Whether the group must no longer receive the message. */
  public boolean isCancelled(String group, Message message) {
    return cancelled.test(group, message);
  }

  public SendBackDeduplicator sendBacks() {
    return sendBacks;
  }

  /** Schedules a retry of a stored message, or appends a copy to the dead-letter topic. */
  public CompletionStage<Void> sendBack(SendBackRequest request) {
    TopicNames.checkGroup(request.consumerGroup());
    return BrokerExceptions.unwrapped(
        CompletableFuture.supplyAsync(() -> lookUpAndSendBack(request), runtime.workers())
            .thenCompose(written -> written));
  }

  /** Reads the store. */
  private CompletionStage<Void> lookUpAndSendBack(SendBackRequest request) {
    String group = request.consumerGroup();
    Message requested =
        messageWriter
            .storage()
            .log()
            .at(request.position())
            .filter(message -> !TopicNames.isRepartitionTopic(message.topic()))
            .filter(message -> isRequestedMessage(request, message))
            .orElseThrow(() -> notFound(request));
    return isEndedByOperator(group, requested)
        ? CompletableFuture.completedFuture(null)
        : sendBacks.once(group, request.position(), () -> sendBack(request, requested));
  }

  /** Whether a skip or reset has ended the message while its consumer was processing it. */
  private boolean isEndedByOperator(String group, Message message) {
    QueueId queue = message.queueId();
    return isCancelled(group, message)
        || (offsets.evidenceAt(group, queue, message.queueOffset()) instanceof RangeEvidence.Skipped
            && offsets.find(group, queue).orElse(0) > message.queueOffset());
  }

  /**
   * Whether the message at the request's position has the request's message id. If the send-back is
   * rejected, the consumer resends the body itself, so rejecting is safer than retrying the wrong
   * message.
   */
  private static boolean isRequestedMessage(SendBackRequest request, Message found) {
    String id = request.messageId();
    return id.isEmpty()
        || found.uniqueKey().filter(id::equals).isPresent()
        || OffsetIds.of(found.storeHost(), found.position()).equals(id);
  }

  /**
   * Whether a message that its consumer sends to the retry topic has no retry left. A count that
   * equals the request's own limit is final for the light client and for orderly 4.x consumers.
   * Other official consumers have already added the failed attempt to the count, but not to the
   * delay level, and have one retry left. So has a light client under the group's limit.
   */
  boolean isLastAttempt(SendRequest request) {
    int count = request.reconsumeTimes();
    OptionalInt limit = request.maxReconsumeTimes();
    Optional<String> level =
        Optional.ofNullable(new PropertyScan(request.propertiesText()).delayLevel);
    boolean countsFailedAttempt =
        request.producerGroup().equals(OFFICIAL_RETRY_PRODUCER)
            ? level.equals(Optional.of(Integer.toString(DelayLevels.RETRY_BASE + count - 1)))
            : level.isPresent() && limit.isEmpty();
    return isExhausted(
        countsFailedAttempt ? count - 1 : count,
        limit.orElseGet(() -> groups.maxRetries(TopicNames.groupOf(request.topic()))));
  }

  private static boolean isExhausted(int retries, int maxRetries) {
    return MessageStateMachine.onFailure(retries, maxRetries) == MessageDesk.State.DEAD;
  }

  /**
   * Stores as a dead letter a message that its consumer sent to the retry topic after the final
   * attempt.
   */
  public CompletionStage<SendReceipt> deadLetter(SendRequest request) {
    SendRequest owned = SendRequestEncoder.withCopiedBody(request);
    String topic = TopicNames.deadLetterOf(TopicNames.groupOf(request.topic()));
    return BrokerExceptions.unwrapped(
        topics
            .ensureGroupTopic(topic)
            .thenCompose(_ -> {
              QueueId queue = new QueueId(topic, ONLY_QUEUE);
              String text =
                  asDeadLetter(
                      PropertyNames.withoutSender(owned.propertiesText()),
                      DeathReason.ATTEMPTS_USED_UP);
              return appendDeadLetter(
                  encoder.encodePlain(owned, queue, PropertyTrimmer.trim(text, topic)));
            }));
  }

  /**
   * Builds the group's dead letter from a message after its final delivery. Ensures that the
   * dead-letter topic exists, and blocks if it has to be created.
   *
   * @param last the message, whose reconsume count is the number of failures before the final
   *     attempt
   */
  public Mutation.Append deadLetterOf(String group, Message last, ConsumerFailure failure) {
    return deadLetterOf(group, last, failure, groups.maxRetries(group));
  }

  /** Builds a dead letter under a consumer's own limit of retries. May block. */
  public Mutation.Append deadLetterOf(
      String group, Message last, ConsumerFailure failure, int maxRetries) {
    return deadLetterOf(group, last, failure, reason(last, maxRetries));
  }

  private Mutation.Append deadLetterOf(
      String group, Message last, ConsumerFailure failure, DeathReason reason) {
    String topic = TopicNames.deadLetterOf(group);
    TopicConfig _ = BrokerExceptions.await(topics.ensureGroupTopic(topic));
    Message deadLetter = copyTo(last, topic, failure.in(asDeadLetter(withOrigin(last), reason)));
    return new Mutation.Append(deadLetter.queueId(), deadLetter);
  }

  /** Builds the dead letter of a message that an operator skips. May block. */
  public Mutation.Append skippedLetterOf(String group, Message message) {
    return deadLetterOf(group, message, ConsumerFailure.UNKNOWN, DeathReason.SKIPPED);
  }

  /** Builds the dead letter of a message that the group's filter cannot evaluate. May block. */
  public Mutation.Append unreadableLetterOf(String group, Message message) {
    return deadLetterOf(group, message, ConsumerFailure.UNKNOWN, DeathReason.FILTER_FAILED);
  }

  /** Writes {@link #unreadableLetterOf}, unless a recent pull has written it. May block. */
  public CompletionStage<Void> writeUnreadableLetter(String group, Message message) {
    return sendBacks.once(
        group,
        message.position(),
        () -> appendDeadLetter(unreadableLetterOf(group, message).message()).thenApply(_ -> null));
  }

  private CompletionStage<Void> sendBack(SendBackRequest request, Message original) {

    int max =
        request.maxReconsumeTimes().orElseGet(() -> groups.maxRetries(request.consumerGroup()));
    String text = withOrigin(original);
    if (isExhausted(original.reconsumeTimes(), max) || request.delayLevel() < 0) {
      String topic = TopicNames.deadLetterOf(request.consumerGroup());
      Message last =
          request.attempts() > original.reconsumeTimes()
              ? original.withReconsumeTimes(request.attempts() - 1)
              : original;
      String properties = request.failure().in(asDeadLetter(text, reason(last, max)));
      return topics
          .ensureGroupTopic(topic)
          .thenCompose(_ ->
              sendBacks.rememberIfLate(
                  request.consumerGroup(),
                  request.position(),
                  appendDeadLetter(copyTo(last, topic, properties))))
          .thenApply(_ -> null);
    }
    String topic = TopicNames.retryOf(request.consumerGroup());
    return topics
        .ensureGroupTopic(topic)
        .thenCompose(_ ->
            sendBacks.rememberIfLate(
                request.consumerGroup(),
                request.position(),
                retry(request, original, topic, text)));
  }

  private static DeathReason reason(Message last, int maxRetries) {
    return isExhausted(last.reconsumeTimes(), maxRetries)
        ? DeathReason.ATTEMPTS_USED_UP
        : DeathReason.GIVEN_UP;
  }

  private CompletionStage<Void> retry(
      SendBackRequest request, Message original, String topic, String text) {
    OptionalLong exactMs = exactDelayMs(request, original);
    long nowMs = runtime.time().nowMs();
    int level =
        request.delayLevel() > 0
            ? request.delayLevel()
            : DelayLevels.RETRY_BASE + original.reconsumeTimes();
    String withDelay =
        exactMs.isPresent()
            ? DeliveryTimes.withoutDelay(text)
            : deliveryTimes.delayedByLevel(text, level);
    Attempt failed = new Attempt(original.reconsumeTimes() + 1, nowMs);
    String properties =
        AttemptExceptions.appliesTo(topic, withDelay)
            ? request.failure().ofAttemptIn(withDelay, failed)
            : AttemptHistory.add(withDelay, failed);
    Message message = copyTo(original, topic, properties);
    int size = message.size();
    // Always hold the retry, even if the delay levels are configured to zero; otherwise a failing
    // consumer would spin.
    long atMs =
        exactMs.isPresent()
            ? nowMs + Math.max(1, exactMs.getAsLong())
            : Math.max(1, deliveryTimes.ofLevel(level, nowMs));
    return delayed
        .holdForRetry(message, original, atMs)
        .thenApply(_ -> {
          counters.retried.increment();
          counters.flow.sentBack(original.topic(), request.consumerGroup(), size);
          return null;
        });
  }

  /**
   * Returns the delay in milliseconds that the consumer requested or the group's policy defines, or
   * empty if a delay level applies.
   */
  private OptionalLong exactDelayMs(SendBackRequest request, Message original) {
    if (request.delayLevel() >= DelayLevels.MILLISECONDS) {
      return OptionalLong.of(request.delayLevel());
    }
    return request.delayLevel() > 0
        ? OptionalLong.empty()
        : groups.retryPolicy(request.consumerGroup()).delayMs(original.reconsumeTimes());
  }

  /** Returns the delay after this number of retries, for a group without a retry policy. */
  public long defaultDelayMs(int retries) {
    return deliveryTimes.delayMsOf(DelayLevels.RETRY_BASE + retries);
  }

  private Message copyTo(Message original, String topic, String text) {
    TopicConfig target = topics.find(topic);
    int queues = target == null ? 1 : target.writeQueues();
    return original.toBuilder()
        .queue(new QueueId(topic, (int) Math.floorMod(original.queueOffset(), (long) queues)))
        .storeHost(encoder.storeHost())
        .reconsumeTimes(original.reconsumeTimes() + 1)
        .preparedTransactionOffset(0)
        .propertiesText(PropertyTrimmer.trim(text, topic))
        .build();
  }

  private CompletionStage<SendReceipt> appendDeadLetter(Message message) {
    return messageWriter.write(
        WriteBatch.of(new Mutation.Append(message.queueId(), message)),
        message.size(),
        receipt -> {
          counters.deadLettered.increment();
          return SendReceipts.of(
              message.queue(), receipt.outcome(0), message.uniqueKey().orElse(""));
        });
  }

  /**
   * Returns the message's properties with its original topic, place and id added, unless an earlier
   * retry has added them. Permission checks depend on the origin, so values set by the sender of an
   * ordinary message are discarded.
   */
  private static String withOrigin(Message original) {
    String text = original.propertiesText();
    boolean again = MessageOrigin.isRetry(original.topic());
    if (!MessageOrigin.isRetryOrDeadLetter(original.topic())) {
      text = MessageProperties.remove(text, MessageProperties.DEAD_LETTER_ORIGIN_TOPIC);
      text = MessageProperties.remove(text, MessageProperties.DEAD_LETTER_ORIGIN_MESSAGE_ID);
      text = MessageProperties.remove(text, MessageOrigin.MADE_OF);
    }
    if (!again) {
      text = MessageProperties.remove(text, OriginalReference.NEWEST_BEFORE);
      OriginalPlace place =
          new OriginalPlace(
              original.storeTimeMs(),
              original.queue(),
              original.queueOffset(),
              original.originalPosition());
      text = MessageProperties.set(text, OriginalPlace.PROPERTY, place.text());
    }
    if (!again || MessageProperties.find(text, MessageProperties.RETRY_TOPIC).isEmpty()) {
      text = MessageProperties.set(text, MessageProperties.RETRY_TOPIC, original.topic());
    }
    if (!again || MessageProperties.find(text, MessageProperties.ORIGIN_MESSAGE_ID).isEmpty()) {
      String id = OffsetIds.of(original.storeHost(), original.position());
      text = MessageProperties.set(text, MessageProperties.ORIGIN_MESSAGE_ID, id);
    }
    return text;
  }

  private static String asDeadLetter(String text, DeathReason reason) {
    String result = reason.in(DeliveryTimes.withoutDelay(text));
    Optional<String> topic = MessageProperties.find(text, MessageProperties.RETRY_TOPIC);
    if (topic.isPresent() && !MessageOrigin.isRetryOrDeadLetter(topic.get())) {
      result =
          MessageProperties.set(result, MessageProperties.DEAD_LETTER_ORIGIN_TOPIC, topic.get());
    }
    Optional<String> id = MessageProperties.find(text, MessageProperties.ORIGIN_MESSAGE_ID);
    if (id.isPresent() && topic.filter(MessageOrigin::isRetryOrDeadLetter).isEmpty()) {
      result =
          MessageProperties.set(result, MessageProperties.DEAD_LETTER_ORIGIN_MESSAGE_ID, id.get());
    }
    return result;
  }

  private static BrokerException notFound(SendBackRequest request) {
    return new BrokerException(
        ErrorCode.MESSAGE_NOT_FOUND,
        "there is no message at position " + request.position() + " to send back",
        "The message was deleted or compacted, it belongs to another server, or the store"
            + " was moved.");
  }
}
