package io.escrowmq.spring;

import io.escrowmq.spring.Implementation.Sender;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.messages.MessageContent;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.escrowmq.spring.internal.messages.PayloadType;
import io.escrowmq.spring.internal.messages.SentPayload;
import io.escrowmq.spring.internal.transactions.FailedSendVeto;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.support.GenericMessage;

/**
 * Sends messages. Within a transaction, a message is part of the transaction: it becomes visible if
 * and only if the transaction commits, even if a process crashes in between. A send that throws
 * fails its transaction, even if the exception is caught. Without a transaction, {@link
 * OutboxSettings.WithoutTransaction} applies. Thread-safe.
 *
 * <pre>{@code
 * @Transactional
 * void place(Order order) {
 *   orders.save(order);
 *   messages.send("orders", order);
 * }
 * }</pre>
 */
public class EscrowTemplate {

  private final Outbox outbox;
  private final PayloadConverter converter;
  private final MessageObservations observations;
  private final List<SendInterceptor> interceptors;

  /**
   * Creates a template.
   *
   * @param outbox sends the messages; shared by all templates of an application
   * @param converter converts payloads to bytes
   */
  public EscrowTemplate(Outbox outbox, MessageConverter converter) {
    this(outbox, converter, ObservationRegistry.NOOP);
  }

  /**
   * Creates a template whose sends appear in metrics and traces.
   *
   * @param registry records each send
   */
  public EscrowTemplate(Outbox outbox, MessageConverter converter, ObservationRegistry registry) {
    this(outbox, converter, registry, List.of());
  }

  /**
   * Creates a template with interceptors, which see each message before it is sent.
   *
   * @param interceptors called in list order
   */
  public EscrowTemplate(
      Outbox outbox,
      MessageConverter converter,
      ObservationRegistry registry,
      List<SendInterceptor> interceptors) {
    this.outbox = outbox;
    this.converter = PayloadConverter.around(converter);
    this.observations = new MessageObservations(registry);
    this.interceptors = List.copyOf(interceptors);
  }

  /**
   * Sends a payload. Bytes and strings are sent unchanged, and any other type through the
   * converter. For a {@link org.springframework.messaging.Message}, its payload and headers are
   * sent. The payload is read before this method returns, so the caller may reuse it.
   *
   * @throws SendFailedException if the message is invalid or not known to be stored. If a server
   *     does not hold a half message, the commit throws this exception and rolls back
   * @throws IllegalStateException in a transaction that is read-only, or that messages cannot join
   */
  public void send(String topic, Object payload) {
    to(topic).send(payload);
  }

  /** Sends like {@link #send(String, Object)}, and returns the message's id and location. */
  public SendReceipt sendForReceipt(String topic, Object payload) {
    return to(topic).sendForReceipt(payload);
  }

  /** Starts building a message with further attributes, such as keys or a tag. */
  public OutgoingMessage to(String topic) {
    return new OutgoingMessage(this, topic);
  }

  /**
   * Lets an ordering key continue without the messages whose {@link OutgoingMessage#sendAsync} has
   * failed. Has no effect on a key that is not paused.
   */
  public void resumeKey(String topic, String orderingKey) {
    client().get().resumeKey(topic, orderingKey);
  }

  /** Runs a whole public call, so that any failure also fails the current transaction. */
  static <T> T guarded(Supplier<T> call) {
    return FailedSendVeto.guard(call, SendFailedException::new);
  }

  <T> T observe(MessageDraft message, BiFunction<Sender, MessageDraft, T> send) {
    return observations.sending(message, outbox.group(), it -> send.apply(outbox.sender(), it));
  }

  CompletableFuture<SendReceipt> sendAsync(MessageDraft message, boolean forReceipt) {
    return observations.sendingAsync(
        message, outbox.group(), it -> outbox.sender().sendAsync(it, forReceipt));
  }

  Object request(MessageDraft message, PayloadType answer, Duration timeout) {
    MessageContent reply =
        new MessageContent(observe(message, (to, it) -> to.request(it, timeout)));
    return payload(new GenericMessage<>(reply.body(), reply.properties()), answer);
  }

  /** Converts the payload of a received message. Not part of the API. */
  public Object payload(org.springframework.messaging.Message<byte[]> message, PayloadType wanted) {
    return converter.read(message, wanted);
  }

  TransactionMode mode() {
    return outbox.mode();
  }

  SharedClient client() {
    return outbox.client();
  }

  /** Converts the payload of a reply. Not part of the API. */
  public SentPayload converted(Object payload) {
    return converted(payload, null);
  }

  SentPayload converted(Object payload, @Nullable String contentType) {
    return SentPayload.of(payload, contentType, converter);
  }

  boolean hasInterceptors() {
    return !interceptors.isEmpty();
  }

  void intercept(OutgoingMessage message, Object payload) {
    interceptors.forEach(one -> one.beforeSend(message, payload));
  }
}
