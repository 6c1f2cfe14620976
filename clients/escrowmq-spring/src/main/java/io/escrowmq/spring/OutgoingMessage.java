package io.escrowmq.spring;

import static io.escrowmq.spring.EscrowTemplate.guarded;

import io.escrowmq.spring.Implementation.Sender;
import io.escrowmq.spring.internal.messages.DeclaredKeys;
import io.escrowmq.spring.internal.messages.DeliveryTime;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.messages.PayloadType;
import io.escrowmq.spring.internal.messages.SentHeaders;
import io.escrowmq.spring.internal.messages.SentPayload;
import io.escrowmq.spring.internal.messages.TypeHeaders;
import io.escrowmq.spring.internal.transactions.FailedSendVeto;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;

/**
 * A message builder: set the attributes, then send it once or several times. Not thread-safe.
 *
 * <pre>{@code
 * messages.to("orders").keys(order.number()).orderingKey(order.customer()).send(order);
 * }</pre>
 */
public final class OutgoingMessage {

  private static final DeclaredKeys DECLARED_KEYS = new DeclaredKeys(Key.class);

  private final EscrowTemplate template;
  private final String topic;
  private final Map<String, String> headers = new LinkedHashMap<>();
  private List<String> keys = List.of();
  private boolean replacesDeclaredKeys;
  private @Nullable String tag;
  private @Nullable String orderingKey;
  private @Nullable DeliveryTime deliverAt;
  private @Nullable Integer priority;
  private boolean intercepted;

  /**
   * Marks a record component, field or getter of a payload as a key by which operators find the
   * message. The effect is that of {@link #keys}, which takes precedence: the key orders nothing
   * and detects no duplicates.
   *
   * <pre>{@code
   * record Transfer(@OutgoingMessage.Key String id, String from, String to, long cents) {}
   * }</pre>
   *
   * <p>The key is the value's {@code toString()}. Each element of a collection or array is a key,
   * and {@code null} or an empty {@code Optional} is none. A value with spaces is found as a whole
   * and by each word. <b>Keys are never masked</b>, so do not mark a confidential member.
   */
  @Documented
  @Retention(RetentionPolicy.RUNTIME)
  @Target({ElementType.FIELD, ElementType.METHOD})
  public @interface Key {}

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
    priority = original.priority;
    intercepted = true;
  }

  /** Returns the destination topic. */
  public String topic() {
    return topic;
  }

  /** Sets the tag, by which listeners can filter. */
  public OutgoingMessage tag(String name) {
    tag = name;
    return this;
  }

  /**
   * Sets the keys by which operators can find the message, for example an order number. A key must
   * not contain spaces. Replaces the keys that the payload declares with {@link Key}.
   */
  public OutgoingMessage keys(String... names) {
    return step(() -> {
      keys = checked(names);
      replacesDeclaredKeys = names.length > 0;
    });
  }

  private static List<String> checked(String... names) {
    for (String name : names) {
      if (name.isBlank() || name.contains(" ")) {
        throw new IllegalArgumentException(
            "a key must not be empty or contain spaces: '" + name + "'");
      }
    }
    return List.of(names);
  }

  /** Adds a key, also to those that the payload declares. */
  public OutgoingMessage addKey(String name) {
    return step(() -> keys = union(keys, checked(name)));
  }

  private static List<String> union(List<String> first, List<String> second) {
    if (second.isEmpty()) {
      return first;
    }
    return Stream.concat(first.stream(), second.stream().filter(it -> !first.contains(it)))
        .toList();
  }

  /** Sets the ordering key. Messages with the same ordering key are received in send order. */
  public OutgoingMessage orderingKey(String key) {
    orderingKey = key;
    return this;
  }

  /**
   * Sets the priority, from 0, where a larger number is more urgent; see {@link
   * io.escrowmq.light.Outgoing#priority}. The send fails if the message also has an ordering key.
   */
  public OutgoingMessage priority(int level) {
    priority = level;
    return this;
  }

  /**
   * Delays the delivery. The delay counts from the message's arrival at the broker, so this
   * machine's clock has no effect.
   */
  public OutgoingMessage deliverAfter(Duration delay) {
    return step(() -> deliverAt = DeliveryTime.after(delay));
  }

  /**
   * Sets the earliest delivery time.
   *
   * @throws IllegalArgumentException if the time was evidently computed in the wrong unit: it lies
   *     between 1970 and March 1973 (the epoch itself is allowed), or after the year 9999
   */
  public OutgoingMessage deliverAt(Instant time) {
    return step(() -> deliverAt = time == null ? null : DeliveryTime.at(time));
  }

  /**
   * Runs a step that can fail. An interceptor may catch the failure, because its send continues.
   */
  private OutgoingMessage step(Runnable change) {
    if (intercepted) {
      change.run();
    } else {
      FailedSendVeto.run(change, SendFailedException::new);
    }
    return this;
  }

  /** Sets a header, which listeners can read and filter by. */
  public OutgoingMessage header(String name, String value) {
    headers.put(name, value);
    return this;
  }

  /**
   * Returns a header that was set by {@link #header(String, String)}. A {@code SendInterceptor}
   * also sees the headers of a Spring message and those that the converter added.
   */
  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /** See {@link EscrowTemplate#send}. */
  public void send(Object payload) {
    submit(payload, (sender, draft) -> sender.send(draft, false));
  }

  /** See {@link EscrowTemplate#sendForReceipt}. */
  public SendReceipt sendForReceipt(Object payload) {
    return submit(payload, (sender, draft) -> sender.send(draft, true));
  }

  SendReceipt submit(Object payload, BiFunction<Sender, MessageDraft, SendReceipt> send) {
    return guarded(() -> template.observe(draftOf(payload), send));
  }

  /**
   * Sends without waiting. Not allowed within a transaction, which could not wait for the result.
   *
   * @return completes when the message is stored, or fails with a {@link SendFailedException}
   * @throws IllegalStateException within a transaction
   */
  public CompletableFuture<Void> sendAsync(Object payload) {
    CompletableFuture<Void> stored = new CompletableFuture<>();
    CompletableFuture<?> unused =
        guarded(() -> template.sendAsync(draftOf(payload), false))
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
   * Sends without waiting, and reports the message's location.
   *
   * @return completes with the receipt when the message is stored, or fails with a {@link
   *     SendFailedException}
   * @throws IllegalStateException within a transaction
   */
  public CompletableFuture<SendReceipt> sendAsyncForReceipt(Object payload) {
    return guarded(() -> template.sendAsync(draftOf(payload), true));
  }

  /**
   * Sends a request and waits for the reply, which is the return value of a listener method. Not
   * allowed within a transaction, because the request would not be delivered before the transaction
   * ends.
   *
   * @param replyType the type of the reply
   * @param timeout the timeout for the reply, at least a millisecond
   * @throws ListenerFailedException if the listener failed
   * @throws SendFailedException if the request is not known to be stored, or no reply arrives in
   *     time
   * @throws IllegalStateException within a transaction
   */
  public <T> T request(Object payload, Class<T> replyType, Duration timeout) {
    return request(payload, ParameterizedTypeReference.<T>forType(replyType), timeout);
  }

  /**
   * Sends a request and waits for a reply of a generic type.
   *
   * @param replyType for example {@code new ParameterizedTypeReference<List<Price>>() {}}
   */
  @SuppressWarnings("unchecked") // the converter knows the full generic type
  public <T> T request(Object payload, ParameterizedTypeReference<T> replyType, Duration timeout) {
    return (T)
        guarded(
            () -> template.request(draftOf(payload), PayloadType.of(replyType.getType()), timeout));
  }

  /** Builds the complete message on a copy, because this builder may be sent again. */
  MessageDraft draftOf(@Nullable Object payload) {
    if (payload == null) {
      throw new IllegalArgumentException("the payload of a message must not be null");
    }
    OutgoingMessage whole = new OutgoingMessage(this);
    Object content = payload instanceof Message<?> message ? message.getPayload() : payload;
    SentPayload sent = template.converted(payload, headers.get(MessageHeaders.CONTENT_TYPE));
    TypeHeaders.apply(sent.typeHeaders(), whole.headers);
    whole.addMissing(sent.headers());
    if (!replacesDeclaredKeys && sent.headers().keys().isEmpty()) {
      whole.keys = union(DECLARED_KEYS.of(content), keys);
    }
    if (template.hasInterceptors()) {
      whole.intercept(content, sent.typeHeaders().keySet());
    }
    return new MessageDraft(
        topic,
        sent.body(),
        whole.tag,
        whole.keys,
        whole.orderingKey,
        whole.deliverAt,
        whole.priority,
        Map.copyOf(whole.headers),
        null);
  }

  /** An interceptor may copy the headers of another message too, or choose a type name. */
  private void intercept(Object content, Set<String> typeHeaders) {
    Map<String, String> type = new HashMap<>();
    typeHeaders.forEach(name -> type.put(name, headers.getOrDefault(name, "")));
    template.intercept(this, content);
    TypeHeaders.apply(type, headers);
  }

  /** Adds the attributes that are not set yet; those set on this builder take precedence. */
  private void addMissing(SentHeaders others) {
    others.properties().forEach(headers::putIfAbsent);
    tag = tag == null ? others.tag() : tag;
    keys = keys.isEmpty() ? others.keys() : keys;
  }
}
