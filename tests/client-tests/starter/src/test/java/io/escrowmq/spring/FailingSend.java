package io.escrowmq.spring;

import io.escrowmq.saga.Saga;
import io.escrowmq.spring.setup.EscrowBeans;
import io.micrometer.observation.ObservationRegistry;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.messaging.converter.ByteArrayMessageConverter;

/** The stages at which a send within a transaction can fail. */
public enum FailingSend {
  KEYS,
  ADDED_KEY,
  DELIVERY_TIME,
  DELAY,
  NULL_PAYLOAD,
  CONVERSION,
  CONVERSION_FOR_RECEIPT,
  INTERCEPTOR,
  NULL_HEADER,
  BLANK_HEADER,
  BLANK_TOPIC,
  INVALID_TOPIC,
  ASYNC,
  ASYNC_FOR_RECEIPT,
  REQUEST,
  SAGA_START,
  AWAITED_SAGA_START;

  private static final Saga<String> SAGA = Saga.of("failing", String.class).step("one", it -> it);

  /** Makes a call that throws at this stage. */
  public void call(Outbox outbox, String topic) {
    SendInterceptor interceptor =
        (message, payload) -> {
          if (this == INTERCEPTOR) {
            throw new NoClassDefFoundError("a class of the interceptor");
          }
        };
    EscrowTemplate template =
        EscrowBeans.template(
            outbox,
            new ByteArrayMessageConverter(),
            ObservationRegistry.NOOP,
            List.of(interceptor));
    Sagas sagas =
        EscrowBeans.sagas(
            new StaticListableBeanFactory(
                Map.of(
                    "template",
                    template,
                    "outbox",
                    outbox,
                    "json",
                    new DeclaredKeysIT.VerbatimJson())));
    OutgoingMessage message = template.to(topic);
    switch (this) {
      case KEYS -> message.keys("two words");
      case ADDED_KEY -> message.addKey(null);
      case DELIVERY_TIME -> message.deliverAt(Instant.ofEpochMilli(1_800_000_000));
      case DELAY -> message.deliverAfter(Duration.ofSeconds(Long.MAX_VALUE));
      case NULL_PAYLOAD -> template.send(topic, null);
      case CONVERSION -> template.send(topic, new Object());
      case CONVERSION_FOR_RECEIPT -> template.sendForReceipt(topic, InputStream.nullInputStream());
      case INTERCEPTOR -> message.send(name());
      case NULL_HEADER -> message.header("note", null).send(name());
      case BLANK_HEADER -> message.header(" ", "a").send(name());
      case BLANK_TOPIC -> template.send(" ", name());
      case INVALID_TOPIC -> template.send("payments.done", name());
      case ASYNC -> message.sendAsync(name()).join();
      case ASYNC_FOR_RECEIPT -> message.sendAsyncForReceipt(name()).join();
      case REQUEST -> message.request(name(), String.class, Duration.ofSeconds(1));
      case SAGA_START -> sagas.start(SAGA, "", name());
      case AWAITED_SAGA_START -> sagas.startAndAwait(SAGA, "key", name(), Duration.ofSeconds(1));
    }
  }
}
