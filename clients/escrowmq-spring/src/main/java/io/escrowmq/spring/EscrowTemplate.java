package io.escrowmq.spring;

import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.converter.SmartMessageConverter;
import org.springframework.messaging.support.GenericMessage;

/**
 * Sends messages. Within a transaction a message belongs to it: it is visible exactly when the
 * transaction commits, whatever dies in between. Outside of one, a send returns when the message is
 * stored. Thread-safe.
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
  private final MessageConverter converter;
  private final MessageObservations observations;
  private final List<SendInterceptor> interceptors;

  /**
   * A template.
   *
   * @param outbox where messages go; shared by all templates of an application
   * @param converter makes bytes of payloads
   */
  public EscrowTemplate(Outbox outbox, MessageConverter converter) {
    this(outbox, converter, ObservationRegistry.NOOP);
  }

  /**
   * A template whose sends are seen in metrics and traces.
   *
   * @param registry hears of each send
   */
  public EscrowTemplate(Outbox outbox, MessageConverter converter, ObservationRegistry registry) {
    this(outbox, converter, registry, List.of());
  }

  /**
   * A template whose messages others see before they are sent.
   *
   * @param interceptors in the order in which they are called
   */
  public EscrowTemplate(
      Outbox outbox,
      MessageConverter converter,
      ObservationRegistry registry,
      List<SendInterceptor> interceptors) {
    this.outbox = outbox;
    this.converter = converter;
    this.observations = new MessageObservations(registry);
    this.interceptors = List.copyOf(interceptors);
  }

  /**
   * Sends a payload: bytes and texts as they are, anything else as the converter writes it. Of a
   * {@link org.springframework.messaging.Message} its payload is sent, and its headers.
   *
   * @throws SendFailedException if it is not known to be stored; within a transaction that happens
   *     when it commits, and rolls it back
   * @throws IllegalStateException in a transaction that is read-only, or that no message can belong
   *     to
   */
  public void send(String topic, Object payload) {
    to(topic).send(payload);
  }

  /**
   * Sends as {@link #send(String, Object)} does, and tells by which id the message is known, and
   * where it is. Where messages are enqueued in the commit, the database gives the id: then all
   * that the transaction has sent so far is written now.
   */
  public SendReceipt sendForReceipt(String topic, Object payload) {
    return to(topic).sendForReceipt(payload);
  }

  /** Begins a message with more than a topic. */
  public OutgoingMessage to(String topic) {
    return new OutgoingMessage(this, topic);
  }

  void send(MessageDraft message) {
    observations.sending(
        message,
        outbox.group(),
        observed -> {
          outbox.send(observed);
          return observed;
        });
  }

  SendReceipt sendForReceipt(MessageDraft message) {
    return observations.sending(message, outbox.group(), outbox::sendForReceipt);
  }

  CompletableFuture<SendReceipt> sendAsync(MessageDraft message) {
    return observations.sending(message, outbox.group(), outbox::sendAsync);
  }

  <T> T request(MessageDraft message, Class<T> answer, Duration patience) {
    return answer.cast(
        required(converter.fromMessage(answerTo(message, patience), answer), answer));
  }

  Object request(MessageDraft message, AnswerType answer, Duration patience) {
    return payload(answerTo(message, patience), answer);
  }

  private GenericMessage<byte[]> answerTo(MessageDraft question, Duration patience) {
    IncomingMessage answer =
        new IncomingMessage(
            observations.sending(
                question, outbox.group(), observed -> outbox.request(observed, patience)));
    return new GenericMessage<>(answer.body(), answer.properties());
  }

  private static Object required(@Nullable Object payload, Type wanted) {
    if (payload == null) {
      throw new MessageConversionException("no converter makes a " + wanted + " of the message");
    }
    return payload;
  }

  /**
   * What a received message has in it.
   *
   * @param wanted of this type
   */
  Object payload(org.springframework.messaging.Message<byte[]> message, MethodParameter wanted) {
    Class<?> type = wanted.getNestedParameterType();
    return required(
        converter instanceof SmartMessageConverter smart
            ? smart.fromMessage(message, type, wanted)
            : converter.fromMessage(message, type),
        wanted.getGenericParameterType());
  }

  SentPayload converted(Object payload) {
    return SentPayload.of(payload, converter);
  }

  void intercept(OutgoingMessage message, Object payload) {
    interceptors.forEach(one -> one.beforeSend(message, payload));
  }
}
