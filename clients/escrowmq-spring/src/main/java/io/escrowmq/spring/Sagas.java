package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaJson;
import java.util.function.Supplier;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Starts sagas. Within a transaction, a saga starts if and only if the transaction commits.
 * Thread-safe.
 */
public class Sagas {
  private final Supplier<EscrowTemplate> template;
  private final Supplier<SagaJson> json;

  /**
   * Creates an instance that sends through a template, whose interceptors see the start messages.
   * No supplier is called before the first start.
   */
  public Sagas(Supplier<EscrowTemplate> template, Supplier<SagaJson> json) {
    this.template = template;
    this.json = json;
  }

  /**
   * Starts a saga.
   *
   * @param key distinguishes this saga from others of the same name: 1 to 255 characters, for
   *     example the order number
   * @throws IllegalArgumentException if the key or a command is too long
   * @throws SendFailedException see {@link EscrowTemplate#send}
   */
  public <T> void start(Saga<T> saga, String key, T input) {
    OutgoingMessage start = template.get().to(Saga.TOPIC);
    // The ordering key routes a duplicate start to the broker that knows the first one. A
    // transaction is already bound to a broker.
    if (!TransactionSynchronizationManager.isActualTransactionActive()) {
      start = start.orderingKey(key);
    }
    start.send(saga.startOf(key, input, json.get()).getBytes(UTF_8));
  }
}
