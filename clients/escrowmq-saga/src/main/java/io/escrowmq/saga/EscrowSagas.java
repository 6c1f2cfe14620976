package io.escrowmq.saga;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.Wire;
import java.time.Duration;
import java.util.Optional;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts sagas and serves their steps through a client. Serving ends when its {@link Subscription}
 * or the client is closed. Thread-safe.
 *
 * <pre>{@code
 * EscrowSagas sagas = new EscrowSagas(client, json);
 * sagas.serve(Step.of("book-hotel", RoomOrder.class, Room.class, hotels::book).undo(hotels::giveBack), database);
 * sagas.start(travel, "t-1", trip);
 * }</pre>
 */
public final class EscrowSagas {
  private static final Logger log = LoggerFactory.getLogger(EscrowSagas.class);

  /** The retry delays for a command whose reply no server accepted. */
  private static final Duration[] RETRY_DELAYS = {
    Duration.ofSeconds(1), Duration.ofSeconds(5), Duration.ofSeconds(30)
  };

  private final EscrowClient client;
  private final PayloadCodec payloadCodec;

  @FunctionalInterface
  private interface Service {
    StepReply answer(JsonMembers command) throws Exception;
  }

  /** Creates an instance, which opens no connections of its own. */
  public EscrowSagas(EscrowClient client, SagaJson json) {
    this.client = client;
    this.payloadCodec = new PayloadCodec(json);
  }

  /**
   * Starts a saga, and returns when the start is stored. The call can be retried safely: a name and
   * a key identify one saga until 7 days after its end.
   *
   * @throws ClientException as {@link EscrowClient#send}
   */
  public <T> void start(Saga<T> saga, String key, T input) {
    // The ordering key routes a retry to the broker that has the first start.
    client.send(startOf(saga, key, input).orderedBy(key));
  }

  /**
   * Starts a saga if and only if the transaction commits.
   *
   * @throws ClientException as {@link Transaction#send}
   */
  public <T> void start(Transaction transaction, Saga<T> saga, String key, T input) {
    transaction.send(startOf(saga, key, input));
  }

  private <T> Outgoing startOf(Saga<T> saga, String key, T input) {
    return Outgoing.to(Saga.TOPIC, saga.startOf(key, input, payloadCodec.json()));
  }

  /**
   * Serves the server's requests to compose commands, by running the saga's two-parameter
   * functions. The topic and the consumer group are {@code NAME-compose}.
   */
  public Subscription serve(Saga<?> saga) {
    String topic = saga.composeTopic();
    return serve(Listening.to(topic, topic), request -> saga.compose(request, payloadCodec));
  }

  /**
   * Serves a step whose effects happen exactly once, guarded by a row in the table {@code
   * escrow_step}. All instances that serve the step must use the same database. The topic and the
   * consumer group have the step's name.
   *
   * @throws IllegalArgumentException if the step does not declare how it is undone
   */
  public Subscription serve(Step<?, ?> step, DataSource database) {
    return serve(step, LocalTransactions.of(database));
  }

  /**
   * Serves a step like {@link #serve(Step, DataSource)}, but with the transactions of a framework.
   */
  public Subscription serve(Step<?, ?> step, LocalTransactions database) {
    return serve(new StepParticipant(step, Optional.of(database), payloadCodec));
  }

  /**
   * Serves an {@link Step#outside} step without a database. The external provider must give the
   * guarantees that the table would: one effect for each id, and no effect for an id that was
   * undone, even if the undo arrived first.
   */
  public Subscription serve(Step<?, ?> step) {
    return serve(new StepParticipant(step, Optional.empty(), payloadCodec));
  }

  private Subscription serve(StepParticipant participant) {
    Step<?, ?> step = participant.step();
    return serve(
        Listening.to(step.name(), step.name()).concurrency(step.threads()), participant::answer);
  }

  /**
   * Serves commands. A failure is also sent as a reply: the server counts it and resends the
   * command. A command is acknowledged after its reply is sent.
   */
  private Subscription serve(Listening listening, Service service) {
    return client.listen(
        listening.byQueue().retryAfter(RETRY_DELAYS),
        message -> {
          JsonMembers command = JsonMembers.of(message.text());
          Wire.sendBeside(message, Outgoing.to(Saga.TOPIC, answer(service, command).to(command)));
        });
  }

  private static StepReply answer(Service service, JsonMembers command) {
    try {
      return service.answer(command);
    } catch (Exception e) { // any exception from the application
      log.warn(
          "Step {} of saga {} with the key {} failed to {}; the server will retry",
          command.text("step"),
          command.text("saga"),
          command.text("key"),
          command.text("action").replace("compose", "get its command from the saga's function"),
          e);
      return StepReply.failed(e.toString());
    }
  }
}
