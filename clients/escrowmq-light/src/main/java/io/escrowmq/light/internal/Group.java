package io.escrowmq.light.internal;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * One client's subscription in a consumer group, with factories for the consumer requests (source: the request headers of Apache RocketMQ 5.x).
 * @param selections one filter per topic
 */
public record Group(String name, Manner manner, List<Selection> selections) {

  /**
   * How long a broker suspends a pull or a notification while no message is available.
   */
  public static final long WAIT_MS = 10_000;

  /**
   * A placeholder for an absent offset. No offset is sent to the broker.
   */
  public static final long NO_OFFSET = -1;

  /**
   * A message larger than this limit is returned alone.
   */
  private static final int MOST_PULLED_BYTES = 512 << 10;

  private static final int COMMITS = 1;
  private static final int MAY_WAIT = 2;
  private static final int HAS_SELECTION = 4;

  /**
   * How the members of a group receive messages.
   */
  public enum Manner {
    /**
     * The broker leases single messages to any member that requests them.
     */
    POP,
    /**
     * The queues are assigned among the members, and the client calls a listener.
     */
    PULL,
    /**
     * The queues are assigned among the members, and the application polls for messages.
     */
    POLL,
    /** Each member reads all queues. */
    BROADCAST
  }

  public Group {
    selections = List.copyOf(selections);
  }

  /**
   * Returns the topic in which brokers store the messages that members have sent back.
   */
  public String retryTopic() {
    return "%RETRY%" + name;
  }

  /**
   * Returns a copy that also subscribes to all messages of the {@link #retryTopic}.
   */
  public Group withRetries() {
    return new Group(
        name,
        manner,
        Stream.concat(selections.stream(), Stream.of(selection(retryTopic()))).distinct().toList());
  }

  /**
   * Returns the group's filter for a topic. The default accepts all messages.
   */
  public Selection selection(String topic) {
    return selections.stream()
        .filter(it -> it.topic().equals(topic))
        .findFirst()
        .orElseGet(() -> Selection.all(topic));
  }

  /**
   * Builds the heartbeat that registers a client as a member. Brokers accumulate the registrations from all heartbeats of a connection.
   */
  public Request heartbeat(String clientId) {
    String type =
        switch (manner) {
          case POP -> "CONSUME_POP";
          case POLL -> "CONSUME_ACTIVELY";
          case PULL, BROADCAST -> "CONSUME_PASSIVELY";
        };
    boolean broadcast = manner == Manner.BROADCAST;
    return new Request(Codes.HEARTBEAT)
        .withBody(
            """
            {"clientID":%s,"producerDataSet":[],"consumerDataSet":[{"groupName":%s,"consumeType":"%s",\
            "messageModel":"%s","consumeFromWhere":"%s","subscriptionDataSet":%s}]}\
            """
                .formatted(
                    Json.quote(clientId),
                    Json.quote(name),
                    type,
                    broadcast ? "BROADCASTING" : "CLUSTERING",
                    broadcast ? "CONSUME_FROM_LAST_OFFSET" : "CONSUME_FROM_FIRST_OFFSET",
                    selections.stream().map(Selection::json).toList()));
  }

  /**
   * Builds the request that unregisters a member.
   */
  public Request leaving(String clientId) {
    return about(Codes.UNREGISTER).with("clientID", clientId);
  }

  /**
   * Builds the request for the ids of all members.
   */
  public Request members() {
    return about(Codes.MEMBERS);
  }

  /**
   * Builds a request that the broker rejects if it cannot parse the filter.
   */
  public Request check(Selection selection, String clientId) {
    return new Request(Codes.CHECK_SELECTION)
        .withBody(
            "{\"clientId\":%s,\"group\":%s,\"subscriptionData\":%s}"
                .formatted(Json.quote(clientId), Json.quote(name), selection.json()));
  }

  /**
   * Builds a pop that leases up to {@code count} messages. The pop does not long-poll, so no messages are leased to a client that crashed while waiting.
   */
  public Request pop(Selection selection, int count, long leaseMs, long nowMs) {
    return popping(Codes.POP, selection, 0, nowMs)
        .with("maxMsgNums", count)
        .with("invisibleTime", leaseMs)
        .with("initMode", 0);
  }

  /**
   * Builds a long poll that returns when a pop may find messages.
   */
  public Request notification(Selection selection, long waitMs, long nowMs) {
    return popping(Codes.NOTIFICATION, selection, waitMs, nowMs);
  }

  private Request popping(int code, Selection selection, long waitMs, long nowMs) {
    return about(code)
        .with("topic", selection.topic())
        .with("queueId", Request.ANY_QUEUE)
        .with("expType", selection.type())
        .with("exp", selection.expression())
        .with("pollTime", waitMs)
        .with("bornTime", nowMs)
        .within(WAIT_MS + Request.USUAL_LIMIT_MS);
  }

  /**
   * Builds a long poll for up to {@code count} messages, starting at an offset.
   * @param done the offset to commit, before which all messages are processed; or {@link #NO_OFFSET}
   */
  public Request pull(QueueName queue, long from, int count, long done) {
    Selection selection = selection(queue.topic());
    return about(Codes.PULL, queue)
        .with("queueOffset", from)
        .with("maxMsgNums", count)
        .with("maxMsgBytes", MOST_PULLED_BYTES)
        .with("sysFlag", MAY_WAIT | HAS_SELECTION | (done == NO_OFFSET ? 0 : COMMITS))
        .with("commitOffset", Math.max(0, done))
        .with("suspendTimeoutMillis", WAIT_MS)
        .with("expressionType", selection.type())
        .with("subscription", selection.expression())
        .with("subVersion", 0)
        .within(WAIT_MS + Request.USUAL_LIMIT_MS);
  }

  /**
   * Builds an offset commit: the group has processed all messages before the offset.
   */
  public Request commit(QueueName queue, long offset) {
    return about(Codes.COMMIT_OFFSET, queue).with("commitOffset", offset);
  }

  /**
   * Builds a request about a queue, such as {@link Codes#COMMITTED_OFFSET} or {@link Codes#MAX_OFFSET}.
   */
  public Request about(int code, QueueName queue) {
    return about(code).with("topic", queue.topic()).with("queueId", queue.id());
  }

  private Request about(int code) {
    return new Request(code).with("consumerGroup", name);
  }

  /**
   * Builds a {@link Codes#LOCK} or {@link Codes#UNLOCK} request for exclusive access to a queue.
   */
  public Request locking(int code, QueueName queue, String clientId) {
    return new Request(code)
        .withBody(
            "{\"consumerGroup\":%s,\"clientId\":%s,\"mqSet\":[%s]}"
                .formatted(Json.quote(name), Json.quote(clientId), queue.json()));
  }

  /**
   * Builds a request that makes the broker copy a message for a retry or to the dead letters.
   * @param delayLevel see {@link DelayLevels}
   */
  public Request sendBack(StoredMessage message, int delayLevel) {
    return new Request(Codes.SEND_BACK)
        .with("group", name)
        .with("offset", message.position())
        .with("originMsgId", message.id())
        .with("originTopic", message.topic())
        .with("delayLevel", delayLevel);
  }

  /**
   * Like {@link #sendBack}, but the request carries the message and its number of failed attempts. The default backoff applies unless the delay is a standard level.
   * @param most the maximum number of attempts; empty for the group's limit
   */
  public Request copy(StoredMessage message, int delayLevel, int attempts, OptionalInt most) {
    Map<String, String> properties = Properties.all(message.properties());
    properties
        .keySet()
        .removeIf(key ->
            key.startsWith("TIMER_") || key.equals("TRAN_MSG") || key.equals(Properties.RECEIPT));
    if (!message.topic().equals(retryTopic())) {
      properties.put(Properties.RETRY_TOPIC, message.topic());
      properties.put("ORIGIN_MESSAGE_ID", message.placeId());
    }
    properties.put("DELAY", Integer.toString(DelayLevels.numberOf(delayLevel, attempts)));
    Request request =
        new Request(Codes.SEND)
            .sending(name, retryTopic(), 0, message.bornMs(), message.compression())
            .with("reconsumeTimes", attempts)
            .with("properties", Properties.text(properties))
            .withBody(StoredMessage.unpack(message.body(), 0));
    OptionalInt limit = delayLevel == DelayLevels.NEVER ? OptionalInt.of(attempts - 1) : most;
    limit.ifPresent(it -> request.with("maxReconsumeTimes", it));
    return request;
  }

  @Override
  public String toString() {
    List<String> topics =
        selections.stream().map(Selection::topic).filter(it -> !it.equals(retryTopic())).toList();
    return "group " + name + " on topic " + String.join(", ", topics);
  }
}
