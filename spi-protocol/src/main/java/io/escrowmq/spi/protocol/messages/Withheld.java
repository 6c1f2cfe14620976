package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * Creates and recognizes redacted messages: placeholders for messages that the caller has no
 * permission to read. The placeholder keeps only the message's position and time, plus the reason,
 * so that a caller browsing a queue can move past the message. Stateless.
 */
@Internal
public final class Withheld {

  private static final String REASON = "EMQ_WITHHELD";

  /**
   * Marks placeholders. No real message has this born host, and clients cannot choose the born
   * host.
   */
  private static final InetSocketAddress NOWHERE =
      new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), 0);

  private Withheld() {}

  /**
   * Returns the placeholder for a message.
   *
   * @param reason a one-line explanation for the caller
   */
  public static Message of(Message message, String reason) {
    return new MessageBuilder()
        .queue(message.queueId())
        .bornTimeMs(message.storeTimeMs())
        .bornHost(NOWHERE)
        .storeHost(message.storeHost())
        .propertiesText(MessageProperties.append("", REASON, reason))
        .body(new byte[0])
        .build()
        .stamped(message.queueOffset(), message.position(), message.storeTimeMs());
  }

  /** Whether the message is a real message and not a placeholder. */
  public static boolean isShown(Message message) {
    return reason(message).isEmpty();
  }

  /**
   * Rejects a placeholder, for requests for a single message.
   *
   * @throws BrokerException with {@link ErrorCode#NO_PERMISSION} for a placeholder
   */
  public static void requireShown(Message message) {
    Optional<String> reason = reason(message);
    if (reason.isPresent()) {
      throw new BrokerException(ErrorCode.NO_PERMISSION, reason.get(), "");
    }
  }

  /** Returns the reason why the message is withheld, or empty if it is not. */
  public static Optional<String> reason(Message message) {
    return message.bornHost().equals(NOWHERE) ? message.property(REASON) : Optional.empty();
  }
}
