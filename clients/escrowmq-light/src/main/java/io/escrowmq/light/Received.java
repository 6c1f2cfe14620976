package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.MessageIdGenerator;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.StoredMessage;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** A message delivered to a listener. Immutable. */
public final class Received {

  private final MessageView message;
  private final String topic;
  private final int attempt;
  private final @Nullable Origin origin;

  /**
   * The client that received the message, the broker that delivered it, and whether the
   * subscription is ordered.
   *
   * @param firstNewOffset the end of the queue when this client began to read the queue
   */
  record Origin(
      ClientContext clientContext, ServerChannel broker, boolean ordered, long firstNewOffset) {
    static final long UNKNOWN_OFFSET = Long.MAX_VALUE;

    Origin(ClientContext clientContext, ServerChannel broker, boolean ordered) {
      this(clientContext, broker, ordered, UNKNOWN_OFFSET);
    }
  }

  Received(MessageView message, String topic, int attempt, @Nullable Origin origin) {
    this.message = message;
    this.topic = topic;
    this.attempt = attempt;
    this.origin = origin;
  }

  /**
   * Creates a message as a listener would receive it, for tests that call a listener without a
   * server.
   *
   * @param attempt see {@link #attempt}
   */
  public static Received of(Outgoing message, int attempt) {
    return new Received(
        message.unstored(message.id(new MessageIdGenerator())).withAttempts(attempt - 1),
        message.topic(),
        attempt,
        null);
  }

  StoredMessage stored() {
    return message.stored();
  }

  Optional<String> broker() {
    return Optional.ofNullable(origin).map(it -> it.broker().name());
  }

  /**
   * Whether this is the first attempt at a message that entered its queue after this client had
   * taken the queue over. Not part of the API.
   */
  public boolean isFirstRead() {
    // Retry and dead-letter topics hold copies.
    return origin != null
        && offset() >= origin.firstNewOffset()
        && attempt == 1
        && !message.topic().startsWith("%");
  }

  boolean isOrdered() {
    return origin != null && origin.ordered();
  }

  Origin origin() {
    if (origin == null) {
      throw new IllegalStateException(this + " was not received from a broker");
    }
    return origin;
  }

  /**
   * Returns the message id, which is the same in every delivery and equals the sender's {@link
   * Sent#id}.
   */
  public String id() {
    return property(PropertyCodec.ID).orElseGet(() -> stored().id());
  }

  /** Returns the topic of the message. */
  public String topic() {
    return topic;
  }

  /**
   * Returns a copy of the body.
   *
   * @throws IllegalStateException if the producer compressed the body with LZ4 or Zstandard, or if
   *     the decompressed body exceeds 64 MiB
   */
  public byte[] body() {
    return message.copyBody();
  }

  /** Returns the {@link #body} decoded as UTF-8. */
  public String text() {
    return new String(body(), UTF_8);
  }

  /** See {@link Outgoing#tag}. */
  public Optional<String> tag() {
    return property(PropertyCodec.TAG);
  }

  /** See {@link Outgoing#key}. */
  public List<String> keys() {
    return Arrays.stream(property(PropertyCodec.KEYS).orElse("").split(" ", -1))
        .filter(key -> !key.isEmpty())
        .toList();
  }

  /** See {@link Outgoing#orderedBy}. */
  public Optional<String> orderingKey() {
    return property(PropertyCodec.ORDERING_KEY);
  }

  /** See {@link Outgoing#priority}. */
  public OptionalInt priority() {
    return PropertyCodec.priority(property(PropertyCodec.PRIORITY).orElse(""));
  }

  /**
   * Returns the number of the queue, on its broker, from which this delivery was read. A retry that
   * the broker has stored as a copy is read from a queue of the group's retry topic.
   */
  public int queue() {
    return message.queue();
  }

  /** Returns the offset of this delivery in its {@link #queue}. */
  public long offset() {
    return message.offset();
  }

  /** Returns the class name of the exception that made this message a dead letter, if recorded. */
  public Optional<String> exceptionClass() {
    return property(FailureSummary.CLASS_PROPERTY);
  }

  /** Returns the message of that exception, in one line of at most 1,000 characters. */
  public Optional<String> exceptionMessage() {
    return property(FailureSummary.MESSAGE_PROPERTY);
  }

  /** Returns a property, which may also be one that a server added. */
  public Optional<String> property(String name) {
    return PropertyCodec.find(message.properties(), name);
  }

  /** Returns the user properties set by the sender. */
  public Map<String, String> properties() {
    Map<String, String> own = PropertyCodec.all(message.properties());
    own.keySet().removeIf(PropertyCodec::isReserved);
    return Collections.unmodifiableMap(own);
  }

  /** Returns the send time, measured by the sender's clock. */
  public Instant sentAt() {
    return Instant.ofEpochMilli(message.bornMs());
  }

  /** Returns the number of this delivery attempt to the group, starting at 1. */
  public int attempt() {
    return attempt;
  }

  /** Whether the sender expects a {@link #reply}. */
  public boolean isRequest() {
    return message.isRequest();
  }

  /**
   * Replies to an {@link EscrowClient#request}. Replies are not stored.
   *
   * @return false if the requesting client is no longer connected
   * @throws IllegalStateException if this message is not a request
   * @throws ClientException if the broker rejects the reply or does not respond
   */
  public boolean reply(byte[] body) {
    if (!isRequest()) {
      throw new IllegalStateException(
          "no reply is expected to " + this + "; check isRequest() first");
    }
    return ReplyCorrelator.send(this, ReplyCorrelator.replyTo(this, body));
  }

  @Override
  public String toString() {
    return "message " + id() + " of topic " + topic();
  }
}
