package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.StoredMessage;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A message to be sent. Immutable, as long as nobody changes the body: each method returns another
 * one. To send the same one twice makes two messages.
 *
 * <p>No text of a message but its body may be empty or have control characters; methods throw
 * {@link IllegalArgumentException} for such text.
 */
public final class Outgoing {

  /** The most that a server can be set to take, with room for the header. */
  private static final int MOST_BODY_BYTES = 256 << 20;

  /** Servers take as many bytes, with what they add. */
  private static final int MOST_PROPERTY_CHARACTERS = Short.MAX_VALUE;

  private final String topic;
  private final byte[] body;
  private final String properties;
  private final @Nullable IntUnaryOperator queue;

  private Outgoing(String topic, byte[] body, String properties, @Nullable IntUnaryOperator queue) {
    if (properties.length() > MOST_PROPERTY_CHARACTERS) {
      throw new IllegalArgumentException(
          "tag, keys and properties have more than %s characters; move some into the body"
              .formatted(MOST_PROPERTY_CHARACTERS));
    }
    this.topic = topic;
    this.body = body;
    this.properties = properties;
    this.queue = queue;
  }

  /**
   * A message for a topic.
   *
   * @param body is not copied: leave it as it is until the send has ended. Servers take 4 MiB
   *     unless they are set otherwise
   */
  public static Outgoing to(String topic, byte[] body) {
    if (body.length > MOST_BODY_BYTES) {
      throw new IllegalArgumentException(
          "no server takes a body of " + body.length + " bytes; send a reference to it");
    }
    return new Outgoing(Properties.checked("the topic", topic), body, "", null);
  }

  /** A message whose body is a text, in UTF-8. */
  public static Outgoing to(String topic, String body) {
    return to(topic, body.getBytes(UTF_8));
  }

  /** With the tag by which listeners choose, see {@link Listening#tags}. */
  public Outgoing tag(String tag) {
    return with(Properties.TAG, Properties.checked("the tag", tag));
  }

  /** With one more key by which people find it, such as an order's number. It has no blanks. */
  public Outgoing key(String key) {
    if (Properties.checked("the key", key).contains(" ")) {
      throw new IllegalArgumentException("a key has no blanks: '" + key + "'");
    }
    return with(Properties.KEYS, find(Properties.KEYS).map(keys -> keys + " " + key).orElse(key));
  }

  /** With a property that listeners can read and filter by. Names that servers use are refused. */
  public Outgoing property(String name, String value) {
    if (Properties.isReserved(Properties.checked("the name of a property", name))) {
      throw new IllegalArgumentException(
          "a property cannot be called " + name + ", which means something to servers");
    }
    return with(name, Properties.checked("the property " + name, value));
  }

  /**
   * In order with all messages of the topic that have this key: they go to one queue, each when the
   * one before is stored. If one fails, so do those that wait behind it at that time; later ones go
   * on, and one whose outcome is unknown may appear among them. {@link Listening#ordered} keeps the
   * order on the other side.
   */
  public Outgoing orderedBy(String orderingKey) {
    return with(Properties.ORDERING_KEY, Properties.checked("the ordering key", orderingKey));
  }

  /** Not delivered before that time, as the server's clock has it. */
  public Outgoing deliverAt(Instant time) {
    return with(Properties.DELIVER_AT, Long.toString(Math.max(1, time.toEpochMilli())));
  }

  /**
   * Stored once, however often the application sends it with this key: after {@link
   * ClientException.Kind#OUTCOME_UNKNOWN}, or after a restart of its own. Another message with the
   * same key is refused. The client's own repetitions need no such key.
   *
   * @param key up to 255 characters, unique among the messages of this user. Servers remember it
   *     for 7 days unless they are set otherwise
   */
  public Outgoing idempotencyKey(String key) {
    return with(Properties.IDEMPOTENCY_KEY, Properties.checked("the idempotency key", key));
  }

  /** Where it goes. */
  public String topic() {
    return topic;
  }

  Outgoing with(String name, String value) {
    return new Outgoing(topic, body, Properties.with(properties, name, value), queue);
  }

  /** In the queue that is chosen among so many. */
  Outgoing in(IntUnaryOperator choice) {
    return new Outgoing(topic, body, properties, choice);
  }

  /** Empty if any queue will do. */
  Optional<Route.Place> placeIn(Route route) {
    return queue == null
        ? find(Properties.ORDERING_KEY).map(route::placeOf)
        : Optional.of(route.placeOf(queue));
  }

  /** As if it had come back from a broker. */
  StoredMessage unstored(String id) {
    return StoredMessage.unstored(
        topic,
        ByteBuffer.wrap(body),
        Properties.with(properties, Properties.ID, id),
        0,
        ClientClock.SYSTEM.nowMs());
  }

  /** The one that it was given, or a new one. */
  String id(Session.Ids ids) {
    return find(Properties.ID).orElseGet(ids::next);
  }

  Optional<String> find(String name) {
    return Properties.find(properties, name);
  }

  int sizeBytes() {
    return body.length + properties.length();
  }

  /** A request with this message, under an id. */
  Request into(Request request, String producerGroup, int queueId, long bornMs, String id) {
    return request
        .sending(producerGroup, topic, queueId, bornMs, 0)
        .with("properties", Properties.with(properties, Properties.ID, id))
        .withBody(body);
  }

  @Override
  public String toString() {
    return "a message of " + body.length + " bytes to topic " + topic;
  }
}
