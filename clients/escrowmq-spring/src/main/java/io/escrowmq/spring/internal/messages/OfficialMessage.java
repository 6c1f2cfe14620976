package io.escrowmq.spring.internal.messages;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import java.util.Map;
import java.util.Objects;
import org.apache.rocketmq.common.message.MessageClientExt;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * A message in the form that the official consumer would deliver. Use this class only if {@link
 * OfficialClientDetector#IS_PRESENT} is true.
 */
public final class OfficialMessage {

  private final MessageExt message;

  OfficialMessage(Received received) {
    MessageExt decoded =
        MessageDecoder.clientDecode(Wire.stored(received).bytes().duplicate(), true);
    if (decoded == null) {
      throw new IllegalStateException("the official client cannot read " + received);
    }
    decoded.setTopic(received.topic());
    decoded.setReconsumeTimes(received.attempt() - 1);
    Wire.broker(received).ifPresent(decoded::setBrokerName);
    if (received.property("TRAN_MSG").filter(Boolean::parseBoolean).isPresent()) {
      decoded.setTransactionId(received.id());
    }
    this.message = decoded;
  }

  /** Returns whether a parameter of this type accepts an official message. */
  static boolean fits(Class<?> type) {
    return type.isAssignableFrom(MessageClientExt.class);
  }

  public MessageExt message() {
    return message;
  }

  String topic() {
    return message.getTopic();
  }

  byte[] body() {
    return Objects.requireNonNullElse(message.getBody(), new byte[0]);
  }

  Map<String, String> properties() {
    return Objects.requireNonNullElse(message.getProperties(), Map.of());
  }
}
