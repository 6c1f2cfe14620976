package io.escrowmq.spring;

import java.nio.ByteBuffer;
import java.util.Map;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;

/**
 * The result of converting a payload.
 *
 * @param headers the headers that the converter needs to read the bytes back
 */
record SentPayload(ByteBuffer body, SentHeaders headers) {

  private static final MessageHeaders NO_HEADERS = new MessageHeaders(Map.of());

  static SentPayload of(Object payload, MessageConverter converter) {
    Message<?> converted = converter.toMessage(payload, NO_HEADERS);
    if (converted == null || !(converted.getPayload() instanceof byte[] bytes)) {
      throw new MessageConversionException(
          "no message converter can serialize a " + payload.getClass().getName());
    }
    return new SentPayload(ByteBuffer.wrap(bytes), SentHeaders.ofConverter(converted));
  }
}
