package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.DeliveryTimeCheck;
import io.escrowmq.light.internal.MessageIdGenerator;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.StoredMessage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A message to send. Immutable, provided that the body array is not modified: each method returns a
 * new instance. Sending the same instance twice produces two messages.
 *
 * <p>Apart from the body, no string of a message may be empty or contain control characters;
 * methods throw {@link IllegalArgumentException} for such strings.
 */
public final class Outgoing {

  /** The largest body that fits into a frame. Servers refuse much smaller ones. */
  private static final int MAX_BODY_BYTES = 256 << 20;

  /** Servers accept this many bytes of properties, including the properties that they add. */
  private static final int MAX_PROPERTY_CHARACTERS = Short.MAX_VALUE;

  /**
   * The last topic name that passed validation, so that the same name is not validated for every
   * message. Races are harmless, because a String is immutable.
   */
  private static String lastValidTopic = "-";

  private final String topic;
  private final byte[] body;
  private final String properties;
  private final @Nullable IntUnaryOperator queue;

  /**
   * The ordering key, which is also in {@code properties}. This copy saves each send a search of
   * that string.
   */
  private final @Nullable String orderingKey;

  /** Whether a property or a queue selector prevents sending the message in a record batch. */
  private final boolean single;

  private Outgoing(
      String topic,
      byte[] body,
      String properties,
      @Nullable IntUnaryOperator queue,
      @Nullable String orderingKey,
      boolean single) {
    if (properties.length() > MAX_PROPERTY_CHARACTERS) {
      throw new IllegalArgumentException(
          ("the tag, keys and properties together exceed %s characters; move some data into"
                  + " the body")
              .formatted(MAX_PROPERTY_CHARACTERS));
    }
    if (single
        && orderingKey != null
        && PropertyCodec.find(properties, PropertyCodec.PRIORITY).isPresent()) {
      throw new IllegalArgumentException(
          "a message cannot have both a priority and an ordering key, because each chooses the queue; omit one of them");
    }
    this.topic = topic;
    this.body = body;
    this.properties = properties;
    this.queue = queue;
    this.orderingKey = orderingKey;
    this.single = single;
  }

  /**
   * Creates a message for a topic.
   *
   * @param body not copied, so it must not be modified until the send has completed. Servers accept
   *     up to 4 MiB
   */
  public static Outgoing to(String topic, byte[] body) {
    if (body.length > MAX_BODY_BYTES) {
      throw new IllegalArgumentException(
          "a body of "
              + body.length
              + " bytes is too large for any server; store the data elsewhere and send a"
              + " reference to it");
    }
    return new Outgoing(checkedTopic(topic), body, "", null, null, false);
  }

  /** Creates a message with a UTF-8 text body. */
  public static Outgoing to(String topic, String body) {
    return to(topic, body.getBytes(UTF_8));
  }

  private static String checkedTopic(String topic) {
    if (!topic.equals(lastValidTopic)) {
      lastValidTopic = PropertyCodec.checked("the topic", topic);
    }
    return topic;
  }

  /** Sets the tag by which listeners filter; see {@link Listening#tags}. */
  public Outgoing tag(String tag) {
    return with(PropertyCodec.TAG, PropertyCodec.checked("the tag", tag));
  }

  /**
   * Adds a key by which operators can look up the message, such as an order number. A key must not
   * contain spaces.
   */
  public Outgoing key(String key) {
    if (PropertyCodec.checked("the key", key).contains(" ")) {
      throw new IllegalArgumentException("a key must not contain spaces: '" + key + "'");
    }
    return with(
        PropertyCodec.KEYS, find(PropertyCodec.KEYS).map(keys -> keys + " " + key).orElse(key));
  }

  /**
   * Sets a property that listeners can read and filter by. Names reserved by servers are rejected.
   */
  public Outgoing property(String name, String value) {
    if (PropertyCodec.isReserved(PropertyCodec.checked("the name of a property", name))) {
      throw new IllegalArgumentException("the property name " + name + " is reserved by servers");
    }
    return with(name, PropertyCodec.checked("the property " + name, value));
  }

  /**
   * Sets the ordering key. All messages of the topic with this key go to one queue, and are stored
   * in the order in which they were sent. If a send fails, the sends queued behind it fail too, and
   * {@link EscrowClient#sendAsync} pauses the key. A message whose outcome is unknown may appear
   * among later ones. Use {@link Listening#ordered} to preserve the order on the consumer side.
   */
  public Outgoing orderedBy(String orderingKey) {
    return with(PropertyCodec.ORDERING_KEY, PropertyCodec.checked("the ordering key", orderingKey));
  }

  /**
   * Sets the priority, where a larger number is more urgent. The broker stores the message in the
   * queue with this number, or in its highest queue. Listeners that lease single messages of a
   * topic with {@code message.type=PRIORITY} receive the highest queue first. The message is not
   * sent in a record batch, and the send is refused if the server does not announce priorities.
   *
   * @throws IllegalArgumentException if the priority is negative, or the message has an ordering
   *     key
   */
  public Outgoing priority(int priority) {
    if (priority < 0) {
      throw new IllegalArgumentException("a priority must not be negative: " + priority);
    }
    return with(PropertyCodec.PRIORITY, Integer.toString(priority));
  }

  /**
   * Sets the earliest delivery time, measured by the server's clock.
   *
   * @throws IllegalArgumentException if the time was evidently computed in the wrong unit: it is
   *     between 1970 and March 1973, other than the epoch itself, or after the year 9999
   */
  public Outgoing deliverAt(Instant time) {
    long ms = DeliveryTimeCheck.checked(time).toEpochMilli();
    if (find(PropertyCodec.DELAY_MS).isPresent()) {
      throw new IllegalArgumentException(
          "a message with a delay cannot also get a delivery time; omit deliverAfter or deliverAt");
    }
    return with(PropertyCodec.DELIVER_AT, Long.toString(Math.max(1, ms)));
  }

  /**
   * Delays the delivery. The server counts the delay from the message's arrival, so this machine's
   * clock has no effect. A delay takes precedence over a time from {@link #deliverAt}.
   *
   * @param delay rounded up to milliseconds; zero or negative for no delay
   */
  public Outgoing deliverAfter(Duration delay) {
    long ms = delay.isNegative() ? 0 : delay.plusNanos(999_999).toMillis();
    return with(PropertyCodec.DELAY_MS, Long.toString(ms));
  }

  /**
   * Sets an idempotency key: the message is stored once, however often the application sends it
   * with this key, for example after {@link ClientException.Kind#OUTCOME_UNKNOWN} or an application
   * restart. A different message with the same key is rejected. The client's own retries do not
   * need this key.
   *
   * @param key up to 255 characters, unique among the messages of this user. Servers retain the key
   *     for 7 days by default
   */
  public Outgoing idempotencyKey(String key) {
    return with(PropertyCodec.IDEMPOTENCY_KEY, PropertyCodec.checked("the idempotency key", key));
  }

  /** Returns the destination topic. */
  public String topic() {
    return topic;
  }

  Outgoing with(String name, String value) {
    return new Outgoing(
        topic,
        body,
        PropertyCodec.with(properties, name, value),
        queue,
        name.equals(PropertyCodec.ORDERING_KEY) ? value : orderingKey,
        single || !PropertyCodec.isAllowedInBatch(name));
  }

  /** Sets a function that maps the number of queues to the index of the target queue. */
  Outgoing withQueueSelector(IntUnaryOperator choice) {
    return new Outgoing(topic, body, properties, choice, orderingKey, true);
  }

  /** Returns the target queue, or empty if the message may go to any queue. */
  Optional<KeyLayout.TargetQueue> selectQueue(KeyLayout layout) {
    return queue == null
        ? Optional.ofNullable(orderingKey).map(layout::selectQueue)
        : Optional.of(layout.selectQueue(queue));
  }

  /** Returns this message in the form in which a broker would deliver it. */
  StoredMessage unstored(String id) {
    return StoredMessage.unstored(
        topic,
        ByteBuffer.wrap(body),
        PropertyCodec.with(properties, PropertyCodec.ID, id),
        0,
        ClientClock.SYSTEM.nowMs());
  }

  /** Returns the message's preset id, or a new id. */
  String id(MessageIdGenerator idGenerator) {
    return find(PropertyCodec.ID).orElseGet(idGenerator::next);
  }

  Optional<String> find(String name) {
    return PropertyCodec.find(properties, name);
  }

  @Nullable String orderingKey() {
    return orderingKey;
  }

  byte[] body() {
    return body;
  }

  String properties() {
    return properties;
  }

  /** Returns the encoded properties, or null if the message cannot be in a record batch. */
  @Nullable String batchProperties() {
    return single ? null : properties;
  }

  int sizeBytes() {
    return body.length + properties.length();
  }

  /** Adds this message to a request, under the given id. */
  OutboundRequest toRequest(
      OutboundRequest request, String producerGroup, int queueId, long bornMs, String id) {
    return request
        .withSendFields(producerGroup, topic, queueId, bornMs, 0)
        .with("properties", PropertyCodec.with(properties, PropertyCodec.ID, id))
        .needingPriorities(single && find(PropertyCodec.PRIORITY).isPresent())
        .withBody(body);
  }

  @Override
  public String toString() {
    return "a message of " + body.length + " bytes to topic " + topic;
  }
}
