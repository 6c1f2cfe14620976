package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The sender's name for a message, in the property {@link PropertyNames#IDEMPOTENCY_KEY}: for
 * clients whose requests have no other place for it. Stateless.
 */
public final class IdempotencyKey {

  private IdempotencyKey() {}

  /**
   * Stores the message once, if it has the property. It is stored without it, so that a consumer
   * that passes the message on does not send the key again.
   *
   * @return empty if it has no such property; then nothing was done
   */
  public static Optional<CompletionStage<SendReceipt>> sendOnce(
      SendServices sending, SendRequest request) {
    String text = request.propertiesText();
    return MessageProperties.find(text, PropertyNames.IDEMPOTENCY_KEY)
        .map(key -> {
          String others = MessageProperties.remove(text, PropertyNames.IDEMPOTENCY_KEY);
          SendRequest stored = request.toBuilder().contents(others, request.body()).build();
          return sending.sendOnce(stored, SendKey.of(key)).thenApply(SentOnce::receiptOrRefusal);
        });
  }
}
