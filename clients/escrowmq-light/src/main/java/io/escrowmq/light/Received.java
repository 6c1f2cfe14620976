package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A message that a listener gets. Immutable. */
public final class Received {

  private final StoredMessage message;
  private final String topic;
  private final int attempt;
  private final @Nullable Origin origin;

  /** The client that got it, and from where. */
  record Origin(Session session, Link broker) {}

  Received(StoredMessage message, String topic, int attempt, @Nullable Origin origin) {
    this.message = message;
    this.topic = topic;
    this.attempt = attempt;
    this.origin = origin;
  }

  /**
   * A message as a listener would get it, for tests that call one without a server.
   *
   * @param attempt see {@link #attempt}
   */
  public static Received of(Outgoing message, int attempt) {
    return new Received(
        message.unstored(message.id(new Session.Ids())).after(attempt - 1),
        message.topic(),
        attempt,
        null);
  }

  StoredMessage stored() {
    return message;
  }

  Optional<String> broker() {
    return Optional.ofNullable(origin).map(it -> it.broker().name());
  }

  Origin origin() {
    if (origin == null) {
      throw new IllegalStateException(this + " has not come from a broker");
    }
    return origin;
  }

  /** The same in every delivery, and {@link Sent#id} to its sender. */
  public String id() {
    return message.id();
  }

  /** Where it comes from. */
  public String topic() {
    return topic;
  }

  /**
   * A copy of the body.
   *
   * @throws IllegalStateException if its producer compressed it with LZ4 or Zstandard, or it has
   *     more than 64 MiB when it is unpacked
   */
  public byte[] body() {
    return StoredMessage.unpack(message.body(), message.systemFlag());
  }

  /** The {@link #body} as UTF-8. */
  public String text() {
    return new String(body(), UTF_8);
  }

  /** See {@link Outgoing#tag}. */
  public Optional<String> tag() {
    return property(Properties.TAG);
  }

  /** See {@link Outgoing#key}. */
  public List<String> keys() {
    return Arrays.stream(property(Properties.KEYS).orElse("").split(" ", -1))
        .filter(key -> !key.isEmpty())
        .toList();
  }

  /** See {@link Outgoing#orderedBy}. */
  public Optional<String> orderingKey() {
    return property(Properties.ORDERING_KEY);
  }

  /** One of its properties; also one that a server has added. */
  public Optional<String> property(String name) {
    return message.property(name);
  }

  /** The properties that its sender gave it. */
  public Map<String, String> properties() {
    Map<String, String> own = Properties.all(message.properties());
    own.keySet().removeIf(Properties::isReserved);
    return Collections.unmodifiableMap(own);
  }

  /** When it was sent, by its sender's clock. */
  public Instant sentAt() {
    return Instant.ofEpochMilli(message.bornMs());
  }

  /** Which delivery to the group this is; the first one is 1. */
  public int attempt() {
    return attempt;
  }

  /** True if its sender waits for a {@link #reply}. */
  public boolean isRequest() {
    return property(Properties.REPLY_TO).isPresent();
  }

  /**
   * Answers a {@link EscrowClient#request}. Replies are not stored.
   *
   * @return false if the client that asked is gone
   * @throws IllegalStateException if this is no request
   * @throws ClientException if the broker refuses or does not answer
   */
  public boolean reply(byte[] body) {
    if (!isRequest()) {
      throw new IllegalStateException("nobody waits for a reply to " + this + "; ask isRequest()");
    }
    return Replies.send(this, Replies.replyTo(this, body));
  }

  @Override
  public String toString() {
    return "message " + id() + " of topic " + topic();
  }
}
