package io.escrowmq.spring.internal.template;

import io.escrowmq.light.Received;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.SendReceipt;
import io.escrowmq.spring.internal.messages.DeclaredKeys;
import io.escrowmq.spring.internal.messages.DeliveryTime;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.messages.PayloadType;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.escrowmq.spring.internal.messages.SentHeaders;
import io.escrowmq.spring.internal.messages.SentPayload;
import io.escrowmq.spring.internal.messages.TypeHeaders;
import io.escrowmq.spring.internal.transactions.FailedSendVeto;
import io.escrowmq.spring.internal.transactions.ReactiveTransaction;
import io.escrowmq.spring.internal.waiting.AwaitedFuture;
import io.escrowmq.spring.internal.waiting.ThreadConnections;
import io.micrometer.observation.Observation;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.support.GenericMessage;

/** Builds a message, and passes it to the sender of its template. Not thread-safe. */
public final class DefaultOutgoingMessage implements OutgoingMessage {

  private final DefaultEscrowTemplate template;
  private final DefaultOutbox outbox;
  private final String topic;
  private final Map<String, String> headers = new LinkedHashMap<>();
  private List<String> keys = List.of();
  private boolean replacesDeclaredKeys;
  private @Nullable String tag;
  private @Nullable String orderingKey;
  private @Nullable DeliveryTime deliverAt;
  private @Nullable Integer priority;
  private boolean intercepted;

  DefaultOutgoingMessage(DefaultEscrowTemplate template, String topic) {
    this.outbox = template.outbox;
    this.template = template;
    this.topic = topic;
  }

  private DefaultOutgoingMessage(DefaultOutgoingMessage original) {
    this(original.template, original.topic);
    headers.putAll(original.headers);
    keys = original.keys;
    tag = original.tag;
    orderingKey = original.orderingKey;
    deliverAt = original.deliverAt;
    priority = original.priority;
    intercepted = true;
  }

  @Override
  public String topic() {
    return topic;
  }

  @Override
  public OutgoingMessage tag(String name) {
    tag = name;
    return this;
  }

  @Override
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

  @Override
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

  @Override
  public OutgoingMessage orderingKey(String key) {
    orderingKey = key;
    return this;
  }

  @Override
  public OutgoingMessage priority(int level) {
    priority = level;
    return this;
  }

  @Override
  public OutgoingMessage deliverAfter(Duration delay) {
    return step(() -> deliverAt = DeliveryTime.after(delay));
  }

  @Override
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

  @Override
  public OutgoingMessage header(String name, String value) {
    headers.put(name, value);
    return this;
  }

  @Override
  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  @Override
  public void send(Object payload) {
    guarded(() -> observe(draftOf(payload), it -> outbox.sender().send(it, false)));
  }

  @Override
  public SendReceipt sendForReceipt(Object payload) {
    return guarded(() -> observe(draftOf(payload), it -> outbox.sender().send(it, true)));
  }

  /** Sends a message for whose effect the caller then waits. */
  public void sendAwaited(Object payload) {
    guarded(() -> observe(draftOf(payload), outbox.sender()::sendAwaited));
  }

  /** Runs a whole public call, so that any failure also fails the current transaction. */
  public static <T> T guarded(Supplier<T> call) {
    return FailedSendVeto.guard(call, SendFailedException::new);
  }

  private <T> T observe(MessageDraft message, Function<MessageDraft, T> send) {
    return template.observations.sending(message, outbox.client().group(), send);
  }

  private CompletableFuture<SendReceipt> observeAsync(MessageDraft message, boolean forReceipt) {
    return template.observations.sendingAsync(
        message, outbox.client().group(), it -> outbox.sender().sendAsync(it, forReceipt));
  }

  @Override
  public CompletableFuture<Void> sendAsync(Object payload) {
    CompletableFuture<Void> stored = new CompletableFuture<>();
    CompletableFuture<?> unused =
        guarded(() -> observeAsync(draftOf(payload), false))
            .handle((_, failure) ->
                failure == null ? stored.complete(null) : stored.completeExceptionally(failure));
    return stored;
  }

  @Override
  public CompletableFuture<SendReceipt> sendAsyncForReceipt(Object payload) {
    return guarded(() -> observeAsync(draftOf(payload), true));
  }

  @Override
  public <T> T request(Object payload, ParameterizedTypeReference<T> replyType, Duration timeout) {
    return guarded(() -> {
      MessageDraft request = draftOf(payload);
      ThreadConnections.releaseFor("the reply to " + request);
      return read(observe(request, it -> outbox.sender().request(it, timeout)), replyType);
    });
  }

  @Override
  public <T> CompletableFuture<T> requestAsync(
      Object payload, ParameterizedTypeReference<T> replyType, Duration timeout) {
    return guarded(() -> {
      MessageDraft request = draftOf(payload);
      if (ReactiveTransaction.isActive()) {
        throw new IllegalStateException(
            request + " was sent within a reactive transaction, which messages cannot join");
      }
      Observation parent = template.registry.getCurrentObservation();
      Supplier<T> wait =
          () -> read(observe(request, it -> outbox.sender().request(it, timeout)), replyType);
      return AwaitedFuture.start(
          "the reply to " + request, () -> Observation.tryScoped(parent, wait));
    });
  }

  @SuppressWarnings("unchecked") // the converter knows the full generic type
  private <T> T read(Received received, ParameterizedTypeReference<T> type) {
    ReceivedMessage reply = new ReceivedMessage(received);
    return (T)
        template
            .converter()
            .read(
                new GenericMessage<>(reply.body(), reply.properties()),
                PayloadType.of(type.getType()));
  }

  /** Builds the complete message on a copy, because this builder may be sent again. */
  public MessageDraft draftOf(@Nullable Object payload) {
    if (payload == null) {
      throw new IllegalArgumentException("the payload of a message must not be null");
    }
    DefaultOutgoingMessage whole = new DefaultOutgoingMessage(this);
    Object content = payload instanceof Message<?> message ? message.getPayload() : payload;
    SentPayload sent =
        SentPayload.of(payload, headers.get(MessageHeaders.CONTENT_TYPE), template.converter());
    TypeHeaders.apply(sent.typeHeaders(), whole.headers);
    whole.addMissing(sent.headers());
    if (!replacesDeclaredKeys && sent.headers().keys().isEmpty()) {
      whole.keys = union(DeclaredKeys.of(content), keys);
    }
    if (!template.interceptors.isEmpty()) {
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
    template.interceptors.forEach(it -> it.beforeSend(this, content));
    TypeHeaders.apply(type, headers);
  }

  /** Adds the attributes that are not set yet; those set on this builder take precedence. */
  private void addMissing(SentHeaders others) {
    others.properties().forEach(headers::putIfAbsent);
    tag = tag == null ? others.tag() : tag;
    keys = keys.isEmpty() ? others.keys() : keys;
  }
}
