package io.escrowmq.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.messaging.Message;

/**
 * A message on its way: say what it has, then send it, once or several times. Not thread-safe.
 *
 * <pre>{@code
 * messages.to("orders").keys(order.number()).orderingKey(order.customer()).send(order);
 * }</pre>
 */
public final class OutgoingMessage {

  private final EscrowTemplate template;
  private final String topic;
  private final Map<String, String> headers = new LinkedHashMap<>();
  private List<String> keys = List.of();
  private @Nullable String tag;
  private @Nullable String orderingKey;
  private @Nullable Instant deliverAt;

  OutgoingMessage(EscrowTemplate template, String topic) {
    this.template = template;
    this.topic = topic;
  }

  private OutgoingMessage(OutgoingMessage original) {
    this(original.template, original.topic);
    headers.putAll(original.headers);
    keys = original.keys;
    tag = original.tag;
    orderingKey = original.orderingKey;
    deliverAt = original.deliverAt;
  }

  /** Where it goes. */
  public String topic() {
    return topic;
  }

  /** By which listeners choose. */
  public OutgoingMessage tag(String name) {
    tag = name;
    return this;
  }

  /** By which people find it: an order's number, for example. Without blanks. */
  public OutgoingMessage keys(String... names) {
    for (String name : names) {
      if (name.isBlank() || name.contains(" ")) {
        throw new IllegalArgumentException("a key has no blanks and is not empty: '" + name + "'");
      }
    }
    keys = List.of(names);
    return this;
  }

  /** One more key. */
  public OutgoingMessage addKey(String name) {
    return keys(Stream.concat(keys.stream(), Stream.of(name)).distinct().toArray(String[]::new));
  }

  /** Messages of one ordering key are received in the order of their sending. */
  public OutgoingMessage orderingKey(String key) {
    orderingKey = key;
    return this;
  }

  /** Not received before that time has passed, counted from this call. */
  public OutgoingMessage deliverAfter(Duration delay) {
    return deliverAt(Instant.now().plus(delay));
  }

  /** Not received before then. */
  public OutgoingMessage deliverAt(Instant time) {
    deliverAt = time;
    return this;
  }

  /** A property that listeners can read, and filter by. */
  public OutgoingMessage header(String name, String value) {
    headers.put(name, value);
    return this;
  }

  /** What was said by {@link #header(String, String)}, or is a header of what is sent. */
  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /** As {@link EscrowTemplate#send}. */
  public void send(Object payload) {
    template.send(with(payload));
  }

  /** As {@link EscrowTemplate#sendForReceipt}. */
  public SendReceipt sendForReceipt(Object payload) {
    return template.sendForReceipt(with(payload));
  }

  /**
   * Sends without waiting. Not within a transaction, which could not wait for it either.
   *
   * @return done when the message is stored; fails with a {@link SendFailedException}
   * @throws IllegalStateException within a transaction
   */
  public CompletableFuture<Void> sendAsync(Object payload) {
    CompletableFuture<Void> stored = new CompletableFuture<>();
    CompletableFuture<?> unused =
        sendAsyncForReceipt(payload)
            .whenComplete((receipt, failure) -> {
              if (failure == null) {
                stored.complete(null);
              } else {
                stored.completeExceptionally(failure);
              }
            });
    return stored;
  }

  /**
   * The same, and tells where the message is.
   *
   * @return the receipt when the message is stored; fails with a {@link SendFailedException}
   * @throws IllegalStateException within a transaction
   */
  public CompletableFuture<SendReceipt> sendAsyncForReceipt(Object payload) {
    return template.sendAsync(with(payload));
  }

  /**
   * Sends a question and waits for its answer: what a listener's method returns. Not within a
   * transaction: nobody would receive the question before it ends.
   *
   * @param answer type of the answer
   * @param patience for the answer, at least a millisecond
   * @throws ListenerFailedException if the listener failed
   * @throws SendFailedException if the question is not known to be stored, or no answer comes in
   *     time
   * @throws IllegalStateException within a transaction
   */
  public <T> T request(Object payload, Class<T> answer, Duration patience) {
    return template.request(with(payload), answer, patience);
  }

  /**
   * The same for answers that a class does not describe.
   *
   * @param answer {@code new ParameterizedTypeReference<List<Price>>() {}}, for example
   */
  @SuppressWarnings("unchecked") // the converter knows the whole type
  public <T> T request(Object payload, ParameterizedTypeReference<T> answer, Duration patience) {
    return (T) template.request(with(payload), new AnswerType(answer.getType()), patience);
  }

  /** Whole, and apart from this one, which may be sent again. */
  private MessageDraft with(@Nullable Object payload) {
    if (payload == null) {
      throw new IllegalArgumentException("a message needs a payload, not null");
    }
    OutgoingMessage whole = new OutgoingMessage(this);
    Object content = payload;
    if (payload instanceof Message<?> message) {
      whole.addUnsaid(SentHeaders.of(message));
      content = message.getPayload();
    }
    SentPayload sent = template.converted(content);
    whole.addUnsaid(sent.headers());
    template.intercept(whole, content);
    return new MessageDraft(
        topic,
        sent.body(),
        whole.tag,
        whole.keys,
        whole.orderingKey,
        whole.deliverAt,
        Map.copyOf(whole.headers),
        null);
  }

  /** What was said of this message counts more. */
  private void addUnsaid(SentHeaders others) {
    others.properties().forEach(headers::putIfAbsent);
    tag = tag == null ? others.tag() : tag;
    keys = keys.isEmpty() ? others.keys() : keys;
  }
}
