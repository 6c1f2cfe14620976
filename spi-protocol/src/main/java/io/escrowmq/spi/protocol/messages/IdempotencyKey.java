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
 * Handles an idempotency key in the property {@link PropertyNames#IDEMPOTENCY_KEY}, for clients
 * whose requests have no field for the key. Stateless.
 */
public final class IdempotencyKey {

  private IdempotencyKey() {}

  /**
   * Stores the message once per key if it has the property. The property is removed before storing,
   * so that a consumer that forwards the message does not reuse the key.
   *
   * @return empty if the message has no such property; nothing was stored then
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
