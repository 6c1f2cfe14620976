package io.escrowmq.spring.internal.template;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SendInterceptor;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import org.springframework.messaging.converter.MessageConverter;

/** Not final, so that applications can advise the bean. Thread-safe. */
public class DefaultEscrowTemplate implements EscrowTemplate {

  final DefaultOutbox outbox;
  final ObservationRegistry registry;
  final MessageObservations observations;
  final List<SendInterceptor> interceptors;
  private final PayloadConverter converter;

  public DefaultEscrowTemplate(
      Outbox outbox,
      MessageConverter converter,
      ObservationRegistry registry,
      List<SendInterceptor> interceptors) {
    this.outbox = DefaultOutbox.of(outbox);
    this.converter = PayloadConverter.around(converter);
    this.registry = registry;
    this.observations = new MessageObservations(registry);
    this.interceptors = List.copyOf(interceptors);
  }

  @Override
  public DefaultOutgoingMessage to(String topic) {
    return new DefaultOutgoingMessage(this, topic);
  }

  @Override
  public void resumeKey(String topic, String orderingKey) {
    outbox.client().get().resumeKey(topic, orderingKey);
  }

  public PayloadConverter converter() {
    return converter;
  }
}
