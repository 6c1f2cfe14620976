package io.escrowmq.light.internal;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * One client's subscription in a consumer group, with factories for the consumer requests (source:
 * the request headers of Apache RocketMQ 5.x).
 *
 * @param subscriptionFilters one filter per topic
 * @param temporary whether a broker that creates the group lets it keep no expired messages
 */
public record ConsumerGroupSpec(
    String name,
    ConsumeMode mode,
    List<SubscriptionFilter> subscriptionFilters,
    boolean temporary) {

  /** How long a broker suspends a pull or a notification while no message is available. */
  public static final long LONG_POLL_MS = 10_000;

  /** A placeholder for an absent offset. A pull with this commit offset commits nothing. */
  public static final long NO_OFFSET = -1;

  /** The size limit of a pull response. A larger message is returned alone. */
  private static final int MAX_PULL_BYTES = 512 << 10;

  /**
   * The size limit of the response to a pull for more than {@link #MAX_SMALL_PULL_MESSAGES}
   * messages.
   */
  private static final int MAX_LARGE_PULL_BYTES = 1 << 20;

  /**
   * The largest message count to which {@link #MAX_PULL_BYTES} applies. Only a subscription with a
   * fast listener pulls more messages at once.
   */
  private static final int MAX_SMALL_PULL_MESSAGES = 1_024;

  private static final int FLAG_COMMIT_OFFSET = 1;
  private static final int FLAG_SUSPEND = 2;
  private static final int FLAG_SUBSCRIPTION = 4;

  /** How the members of a group receive messages. */
  public enum ConsumeMode {
    /** The broker leases single messages to any member that requests them. */
    POP,
    /** The queues are assigned among the members, and the client calls a listener. */
    PULL,
    /** The queues are assigned among the members, and the application polls for messages. */
    POLL,
    /** Each member reads all queues. */
    BROADCAST
  }

  public ConsumerGroupSpec {
    subscriptionFilters = List.copyOf(subscriptionFilters);
  }

  public ConsumerGroupSpec(
      String name, ConsumeMode mode, List<SubscriptionFilter> subscriptionFilters) {
    this(name, mode, subscriptionFilters, false);
  }

  /** Returns the topic in which brokers store the messages that members have sent back. */
  public String retryTopic() {
    return "%RETRY%" + name;
  }

  /** Returns a copy that also subscribes to all messages of the {@link #retryTopic}. */
  public ConsumerGroupSpec withRetries() {
    return new ConsumerGroupSpec(
        name,
        mode,
        Stream.concat(subscriptionFilters.stream(), Stream.of(filterFor(retryTopic())))
            .distinct()
            .toList(),
        temporary);
  }

  /** Returns the group's filter for a topic. The default accepts all messages. */
  public SubscriptionFilter filterFor(String topic) {
    return subscriptionFilters.stream()
        .filter(it -> it.topic().equals(topic))
        .findFirst()
        .orElseGet(() -> SubscriptionFilter.all(topic));
  }

  /**
   * Builds the heartbeat that registers a client as a member. Brokers accumulate the registrations
   * from all heartbeats of a connection.
   */
  public OutboundRequest heartbeat(String clientId) {
    String type =
        switch (mode) {
          case POP -> "CONSUME_POP";
          case POLL -> "CONSUME_ACTIVELY";
          case PULL, BROADCAST -> "CONSUME_PASSIVELY";
        };
    boolean broadcast = mode == ConsumeMode.BROADCAST;
    return new OutboundRequest(ProtocolCodes.HEARTBEAT)
        .withBody(
            """
            {"clientID":%s,"producerDataSet":[],"consumerDataSet":[{"groupName":%s,"consumeType":"%s",\
            "messageModel":"%s","consumeFromWhere":"%s","groupDefaults":true,\
            "subscriptionDataSet":%s%s}]}\
            """
                .formatted(
                    JsonElement.quote(clientId),
                    JsonElement.quote(name),
                    type,
                    broadcast ? "BROADCASTING" : "CLUSTERING",
                    broadcast ? "CONSUME_FROM_LAST_OFFSET" : "CONSUME_FROM_FIRST_OFFSET",
                    subscriptionFilters.stream().map(SubscriptionFilter::json).toList(),
                    temporary ? ",\"temporary\":true" : ""));
  }

  /** Builds the request that unregisters a member. */
  public OutboundRequest unregister(String clientId) {
    return request(ProtocolCodes.UNREGISTER).with("clientID", clientId);
  }

  /** Builds the request for the ids of all members. */
  public OutboundRequest members() {
    return request(ProtocolCodes.MEMBERS);
  }

  /** Builds a request that the broker rejects if it cannot parse the filter. */
  public OutboundRequest check(SubscriptionFilter subscriptionFilter, String clientId) {
    return new OutboundRequest(ProtocolCodes.CHECK_FILTER)
        .withBody(
            "{\"clientId\":%s,\"group\":%s,\"subscriptionData\":%s}"
                .formatted(
                    JsonElement.quote(clientId),
                    JsonElement.quote(name),
                    subscriptionFilter.json()));
  }

  /**
   * Builds a pop that leases up to {@code count} messages. The pop does not long-poll, so no
   * messages are leased to a client that crashed while waiting.
   */
  public OutboundRequest pop(
      SubscriptionFilter subscriptionFilter, int count, long leaseMs, long nowMs) {
    return popRequest(ProtocolCodes.POP, subscriptionFilter, 0, nowMs)
        .with("maxMsgNums", count)
        .with("invisibleTime", leaseMs)
        .with("initMode", 0);
  }

  /** Builds a long poll that returns when a pop may find messages. */
  public OutboundRequest notification(
      SubscriptionFilter subscriptionFilter, long waitMs, long nowMs) {
    return popRequest(ProtocolCodes.NOTIFICATION, subscriptionFilter, waitMs, nowMs);
  }

  private OutboundRequest popRequest(
      int code, SubscriptionFilter subscriptionFilter, long waitMs, long nowMs) {
    return request(code)
        .with("topic", subscriptionFilter.topic())
        .with("queueId", OutboundRequest.ANY_QUEUE)
        .with("expType", subscriptionFilter.type())
        .with("exp", subscriptionFilter.expression())
        .with("pollTime", waitMs)
        .with("bornTime", nowMs)
        .withTimeout(LONG_POLL_MS + OutboundRequest.DEFAULT_TIMEOUT_MS);
  }

  /**
   * Builds a pull for up to {@code count} messages, starting at an offset.
   *
   * @param commitOffset the offset to commit, before which all messages are processed; or {@link
   *     #NO_OFFSET}
   */
  public OutboundRequest pull(
      QueueName queue, long from, int count, long commitOffset, boolean longPoll) {
    SubscriptionFilter subscriptionFilter = filterFor(queue.topic());
    return request(ProtocolCodes.PULL, queue)
        .with("queueOffset", from)
        .with("maxMsgNums", count)
        .with(
            "maxMsgBytes", count > MAX_SMALL_PULL_MESSAGES ? MAX_LARGE_PULL_BYTES : MAX_PULL_BYTES)
        .with(
            "sysFlag",
            (longPoll ? FLAG_SUSPEND : 0)
                | FLAG_SUBSCRIPTION
                | (commitOffset == NO_OFFSET ? 0 : FLAG_COMMIT_OFFSET))
        .with("commitOffset", Math.max(0, commitOffset))
        .with("suspendTimeoutMillis", longPoll ? LONG_POLL_MS : 0)
        .with("expressionType", subscriptionFilter.type())
        .with("subscription", subscriptionFilter.expression())
        .with("subVersion", 0)
        .withTimeout(LONG_POLL_MS + OutboundRequest.DEFAULT_TIMEOUT_MS);
  }

  /** Builds an offset commit: the group has processed all messages before the offset. */
  public OutboundRequest commit(QueueName queue, long offset) {
    return request(ProtocolCodes.COMMIT_OFFSET, queue).with("commitOffset", offset);
  }

  /**
   * Builds a request about a queue, such as {@link ProtocolCodes#COMMITTED_OFFSET} or {@link
   * ProtocolCodes#MAX_OFFSET}.
   */
  public OutboundRequest request(int code, QueueName queue) {
    return request(code).with("topic", queue.topic()).with("queueId", queue.id());
  }

  private OutboundRequest request(int code) {
    return new OutboundRequest(code).with("consumerGroup", name);
  }

  /**
   * Builds a {@link ProtocolCodes#LOCK} or {@link ProtocolCodes#UNLOCK} request for exclusive
   * access to a queue.
   */
  public OutboundRequest lockRequest(int code, QueueName queue, String clientId) {
    return new OutboundRequest(code)
        .withBody(
            "{\"consumerGroup\":%s,\"clientId\":%s,\"mqSet\":[%s]}"
                .formatted(JsonElement.quote(name), JsonElement.quote(clientId), queue.json()));
  }

  /**
   * Builds a request that makes the broker copy a message for a retry or to the dead letters.
   *
   * @param delayLevel see {@link DelayLevels}
   */
  public OutboundRequest sendBack(
      StoredMessage message, int delayLevel, int attempts, FailureSummary failure) {
    return failure
        .addTo(new OutboundRequest(ProtocolCodes.SEND_BACK))
        .with("group", name)
        .with("offset", message.position())
        .with("originMsgId", message.id())
        .with("originTopic", message.topic())
        .with("delayLevel", delayLevel)
        .with("attempts", attempts);
  }

  /**
   * Like {@link #sendBack}, but the request carries the whole message and its number of failed
   * attempts, instead of the message's position. If {@code delayLevel} is not one of the 18
   * standard levels, the default backoff applies.
   *
   * @param maxAttempts the maximum number of attempts; empty for the group's limit
   */
  public OutboundRequest copy(
      StoredMessage message,
      int delayLevel,
      int attempts,
      OptionalInt maxAttempts,
      FailureSummary failure) {
    Map<String, String> properties = PropertyCodec.all(message.properties());
    properties
        .keySet()
        .removeIf(key ->
            key.startsWith("TIMER_")
                || key.equals("TRAN_MSG")
                || key.equals(PropertyCodec.RECEIPT));
    if (!message.topic().equals(retryTopic())) {
      properties.put(PropertyCodec.RETRY_TOPIC, message.topic());
      properties.put("ORIGIN_MESSAGE_ID", message.offsetId());
    }
    if (delayLevel == DelayLevels.NEVER || maxAttempts.isEmpty()) {
      // Under the group's limit, only the broker knows whether this copy becomes a dead letter.
      failure.replaceIn(properties);
    }
    properties.put("DELAY", Integer.toString(DelayLevels.numberOf(delayLevel, attempts)));
    OutboundRequest request =
        new OutboundRequest(ProtocolCodes.SEND)
            .withSendFields(name, retryTopic(), 0, message.bornMs(), message.compression())
            .with("reconsumeTimes", attempts)
            .with("properties", PropertyCodec.text(properties))
            .withBody(StoredMessage.decompress(message.body(), 0));
    OptionalInt limit =
        delayLevel == DelayLevels.NEVER ? OptionalInt.of(attempts - 1) : maxAttempts;
    limit.ifPresent(it -> request.with("maxReconsumeTimes", it));
    return request;
  }

  @Override
  public String toString() {
    List<String> topics =
        subscriptionFilters.stream()
            .map(SubscriptionFilter::topic)
            .filter(it -> !it.equals(retryTopic()))
            .toList();
    return "group " + name + " on topic " + String.join(", ", topics);
  }
}
