package io.escrowmq.spring.internal.messages;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.CompositeMessageConverter;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.MimeTypeUtils;

/**
 * Converts the payloads of sends, listeners, batches and replies. A JSON payload that would be
 * written incompletely, does not fit its type, or cannot be read without changing a value, causes a
 * {@link MessageConversionException}. Thread-safe.
 */
public final class PayloadConverter extends CompositeMessageConverter {

  /** The content types that Spring's JSON converters refuse, although the body may be JSON. */
  private static final Pattern MAY_BE_JSON =
      Pattern.compile("(?i)([^;]*json|text/plain|application/octet-stream)\\s*(;.*)?");

  private PayloadConverter(Stream<MessageConverter> converters) {
    super(converters.toList());
  }

  /**
   * Creates the converter.
   *
   * @param own the application's converters, which are consulted first
   * @param json converts all remaining payloads except bytes and text
   */
  public static PayloadConverter of(List<MessageConverter> own, MessageConverter json) {
    return new PayloadConverter(
        Stream.concat(
            own.stream().flatMap(PayloadConverter::verified),
            Stream.of(new RawPayloadConverter(), VerifyingJsonConverter.ifJson(json))));
  }

  /** Adds the verification of JSON to a converter that the application has composed. */
  public static PayloadConverter around(MessageConverter converter) {
    return converter instanceof PayloadConverter complete
        ? complete
        : new PayloadConverter(
            Stream.concat(verified(converter), Stream.of(new RawPayloadConverter())));
  }

  private static Stream<MessageConverter> verified(MessageConverter converter) {
    return converter.getClass() == CompositeMessageConverter.class
        ? ((CompositeMessageConverter) converter)
            .getConverters().stream().flatMap(PayloadConverter::verified)
        : Stream.of(VerifyingJsonConverter.ifJson(converter));
  }

  /** Returns a factory for listener methods whose payloads this converter reads. */
  public MessageHandlerMethodFactory methodFactory() {
    return new ListenerMethodFactory(this::read);
  }

  /** Reads the payload of a received message. */
  public Object read(Message<?> message, PayloadType wanted) {
    Object contentType = message.getHeaders().get(MessageHeaders.CONTENT_TYPE);
    Object payload = fromMessage(message, wanted.getParameterType(), wanted);
    if (payload == null
        && contentType != null
        && MAY_BE_JSON.matcher(contentType.toString()).matches()) {
      Map<String, Object> headers = new HashMap<>(message.getHeaders());
      headers.put(MessageHeaders.CONTENT_TYPE, MimeTypeUtils.APPLICATION_JSON);
      payload =
          fromMessage(
              new GenericMessage<>(message.getPayload(), headers),
              wanted.getParameterType(),
              wanted);
    }
    if (payload == null) {
      throw new MessageConversionException(
          "no message converter can create a "
              + wanted.getGenericParameterType().getTypeName()
              + " from the message"
              + (contentType == null ? "" : ", whose contentType is " + contentType)
              + ". Add an @EscrowMessageConverter bean, or read the payload as byte[]");
    }
    return payload;
  }
}
