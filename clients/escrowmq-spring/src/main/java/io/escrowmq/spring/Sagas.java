package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaJson;
import java.util.function.Supplier;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Starts sagas. Within a transaction a saga begins exactly if that commits. Thread-safe. */
public class Sagas {
  private final Supplier<EscrowTemplate> template;
  private final Supplier<SagaJson> json;

  /** Over a template, whose interceptors see the starts. Asks for nothing before the first one. */
  public Sagas(Supplier<EscrowTemplate> template, Supplier<SagaJson> json) {
    this.template = template;
    this.json = json;
  }

  /**
   * Starts one.
   *
   * @param key tells it from others with its name: 1 to 255 characters, such as the number of the
   *     order
   * @throws IllegalArgumentException if the key or a command is too long
   * @throws SendFailedException as {@link EscrowTemplate#send}
   */
  public <T> void start(Saga<T> saga, String key, T input) {
    OutgoingMessage start = template.get().to(Saga.TOPIC);
    // By an ordering key a repetition comes to the broker that knows the first start. A transaction
    // has its broker already.
    if (!TransactionSynchronizationManager.isActualTransactionActive()) {
      start = start.orderingKey(key);
    }
    start.send(saga.startOf(key, input, json.get()).getBytes(UTF_8));
  }
}
