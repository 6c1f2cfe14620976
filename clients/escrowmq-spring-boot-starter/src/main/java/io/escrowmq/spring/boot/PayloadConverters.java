package io.escrowmq.spring.boot;

import io.cloudevents.spring.messaging.CloudEventMessageConverter;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.util.ClassUtils;

/**
 * The converters between payloads and bytes.
 *
 * @param own the application's converters, which are consulted first
 * @param json the fallback for all other payloads
 */
record PayloadConverters(ObjectProvider<MessageConverter> own, ObjectProvider<JsonPayloads> json) {

  private static final String CLOUD_EVENTS =
      "io.cloudevents.spring.messaging.CloudEventMessageConverter";

  /**
   * Returns the combined converter: bytes and strings unchanged, CloudEvents if that library is
   * present, and everything else as JSON.
   */
  PayloadConverter all() {
    List<MessageConverter> all = new ArrayList<>(List.of(new SagaEndConverter()));
    all.addAll(own.orderedStream().toList());
    if (ClassUtils.isPresent(CLOUD_EVENTS, getClass().getClassLoader())) {
      all.add(CloudEvents.converter());
    }
    return PayloadConverter.of(all, json.getObject().converter());
  }

  /** A separate class, so that the optional CloudEvents library is loaded only if present. */
  private static final class CloudEvents {

    private CloudEvents() {}

    static MessageConverter converter() {
      return new CloudEventMessageConverter();
    }
  }
}
