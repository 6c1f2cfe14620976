package io.escrowmq.spring.boot;

import io.cloudevents.spring.messaging.CloudEventMessageConverter;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.PayloadConverter;
import io.escrowmq.spring.SetupException;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.env.Environment;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.util.ClassUtils;

/**
 * The converters between payloads and bytes.
 *
 * @param own the application's converters, which are consulted first
 * @param json the fallback for all other payloads
 */
record PayloadConverters(
    ObjectProvider<MessageConverter> own,
    ObjectProvider<JsonPayloads> json,
    boolean requirePrimitives,
    boolean requireComplete) {

  private static final String CLOUD_EVENTS =
      "io.cloudevents.spring.messaging.CloudEventMessageConverter";

  static PayloadConverters of(
      ObjectProvider<MessageConverter> own,
      ObjectProvider<JsonPayloads> json,
      Environment environment) {
    return new PayloadConverters(
        own,
        json,
        environment.getProperty("escrowmq.client.require-primitives", Boolean.class, false),
        environment.getProperty("escrowmq.client.require-complete-messages", Boolean.class, false));
  }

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
    PayloadConverter converter = PayloadConverter.of(all, json.getObject().converter());
    converter = requireComplete ? converter.requiringCompleteMessages() : converter;
    return requirePrimitives ? converter.requiringPrimitives() : converter;
  }

  MessageHandlerMethodFactory methodFactory(ObjectProvider<MessageHandlerMethodFactory> declared) {
    declared.ifAvailable(own -> onReplaced(MessageHandlerMethodFactory.class));
    return declared.getIfAvailable(() -> all().methodFactory());
  }

  /** Throws if a setting would be ignored by the application's own bean of this type. */
  void onReplaced(Class<?> type) {
    if (requirePrimitives) {
      throw new SetupException(
          "escrowmq.client.require-primitives cannot apply to your " + type.getSimpleName(),
          "Remove that bean; or set it to false, and give the bean a PayloadConverter with requiringPrimitives().");
    }
  }

  /** Throws if a setting would be ignored by the application's own template. */
  void onReplacedTemplate() {
    if (requireComplete) {
      throw new SetupException(
          "escrowmq.client.require-complete-messages cannot apply to your EscrowTemplate, nor can escrowmq.client.require-primitives",
          "Remove that bean; or set both to false, and give the bean a PayloadConverter with requiringCompleteMessages() and requiringPrimitives().");
    }
    onReplaced(EscrowTemplate.class);
  }

  /** A separate class, so that the optional CloudEvents library is loaded only if present. */
  private static final class CloudEvents {

    private CloudEvents() {}

    static MessageConverter converter() {
      return new CloudEventMessageConverter();
    }
  }
}
