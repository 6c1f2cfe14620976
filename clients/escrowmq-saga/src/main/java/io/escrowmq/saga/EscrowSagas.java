package io.escrowmq.saga;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.Wire;
import io.escrowmq.receiver.InboxSubscription;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Starts sagas and serves their steps through a client. Serving ends when its subscription or the
 * client is closed. Thread-safe.
 *
 * <pre>{@code
 * EscrowSagas sagas = new EscrowSagas(client, SagaJson.of(mapper));
 * sagas.serve(Step.of("book-hotel", RoomOrder.class, Room.class, hotels::book).undo(hotels::giveBack), database);
 * sagas.start(travel, "t-1", trip);
 * }</pre>
 */
public final class EscrowSagas {
  private final EscrowClient client;
  private final PayloadCodec payloadCodec;
  private final StepServer stepServer;

  /** Creates an instance that uses the client's connections. */
  public EscrowSagas(EscrowClient client, SagaJson json) {
    this.client = client;
    this.payloadCodec = new PayloadCodec(json);
    this.stepServer = new StepServer(client, payloadCodec);
  }

  /**
   * Starts a saga, and returns when the start is stored. The call can be retried safely: a name and
   * a key identify one saga until 7 days after its end. A later start in that time has no effect.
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

  /**
   * Starts a saga through the {@link #setOutbox outbox}, if and only if the transaction commits.
   */
  public <T> void start(Connection transaction, Saga<T> saga, String key, T input)
      throws SQLException {
    outbox().send(transaction, startOf(saga, key, input).orderedBy(key));
  }

  private SagaOutbox outbox() {
    return stepServer
        .outbox()
        .orElseThrow(() ->
            new IllegalStateException(
                "a saga joins a database transaction through an outbox: call setOutbox first"));
  }

  private <T> Outgoing startOf(Saga<T> saga, String key, T input) {
    return startOf(saga.startOf(key, input, payloadCodec.json()));
  }

  private static Outgoing startOf(String body) {
    Outgoing start = Outgoing.to(Saga.TOPIC, body);
    for (Map.Entry<String, String> property : Saga.START_PROPERTIES.entrySet()) {
      start = Wire.with(start, property.getKey(), property.getValue());
    }
    return start;
  }

  /**
   * Starts a saga and waits for its end. If the key is in use for the same commands, nothing is
   * started, and the end of the first start is returned as {@link SagaEnd#repeated}.
   *
   * @return empty if the saga has not ended in time; the saga continues
   * @throws SagaKeyConflictException if the key is in use for other commands
   * @throws ClientException as {@link #start} and {@link #state}
   */
  public <T> Optional<SagaEnd> startAndAwait(Saga<T> saga, String key, T input, Duration timeout) {
    return startAndAwait(
        saga, key, input, timeout, body -> client.send(startOf(body).orderedBy(key)));
  }

  /**
   * Like {@link #startAndAwait(Saga, String, Object, Duration)}, for a framework that sends the
   * start itself.
   *
   * @param sender sends the given body to {@link Saga#TOPIC}, with {@link Saga#START_PROPERTIES}
   *     and with the saga's key as the ordering key
   */
  public <T> Optional<SagaEnd> startAndAwait(
      Saga<T> saga, String key, T input, Duration timeout, Consumer<String> sender) {
    String body = saga.startOf(key, input, payloadCodec.json());
    return results(saga, key).startAndAwait(body, () -> sender.accept(body), timeout);
  }

  /**
   * Waits for the end of a saga, which any process may have started or may still start. The wait
   * continues while servers are unavailable.
   *
   * @param timeout 0 to 365 days; a slow response may extend it by a second
   * @return empty if no end is known in time, or if the thread is interrupted
   * @throws ClientException if the user may not start this saga
   */
  public Optional<SagaEnd> awaitEnd(Saga<?> saga, String key, Duration timeout) {
    return results(saga, key).awaitEnd(timeout);
  }

  /**
   * Returns the state of a saga; empty if its start has not reached the server, or if it ended more
   * than 7 days ago.
   *
   * @throws ClientException if the user may not start this saga, or a broker does not respond
   */
  public Optional<SagaState> state(Saga<?> saga, String key) {
    return results(saga, key).state();
  }

  /**
   * Cancels a saga: its steps are undone, unless the pivot has taken effect or all steps are done.
   * Returns when the result is stored, without waiting for the undos. The call can be retried. If
   * the saga's start has not arrived, the server keeps the request for 7 days.
   *
   * @param reason 1 to 500 characters; {@link SagaEnd#reason} reports it after "cancelled: "
   * @throws ClientException as {@link #state}
   */
  public CancelResult cancel(Saga<?> saga, String key, String reason) {
    Outgoing cancellation = cancellationOf(saga, key, reason);
    Optional<CancelResult> result = results(saga, key).cancel(reason);
    if (result.isEmpty()) {
      client.send(cancellation.orderedBy(key));
    }
    return result.orElse(CancelResult.REQUESTED);
  }

  /**
   * Cancels a saga through the {@link #setOutbox outbox}, if and only if the transaction commits.
   * The saga's end tells whether the cancellation came in time.
   */
  public void cancel(Connection transaction, Saga<?> saga, String key, String reason)
      throws SQLException {
    outbox().send(transaction, cancellationOf(saga, key, reason).orderedBy(key));
  }

  /**
   * Cancels a saga if and only if the transaction commits.
   *
   * @throws ClientException as {@link Transaction#send}
   */
  public void cancel(Transaction transaction, Saga<?> saga, String key, String reason) {
    transaction.send(cancellationOf(saga, key, reason));
  }

  private static Outgoing cancellationOf(Saga<?> saga, String key, String reason) {
    return Outgoing.to(Saga.TOPIC, saga.cancellationOf(key, reason));
  }

  /** Returns the answers of the steps that were done, including steps that were undone later. */
  public Done answers(SagaEnd end) {
    return new Done(end.details(), payloadCodec);
  }

  private SagaResultClient results(Saga<?> saga, String key) {
    return new SagaResultClient(new Wire(client), saga, key);
  }

  /**
   * Starts running the saga's functions that build a step's command from the answers of earlier
   * steps. The server requests such a command when its step begins. The topic and the consumer
   * group of these requests are {@code NAME-compose}.
   */
  public Subscription serve(Saga<?> saga) {
    return stepServer.serve(saga);
  }

  /**
   * Serves a step whose effects happen exactly once, guarded by a row in the table {@code
   * escrow_step}. All instances that serve the step must use the same database. The topic and the
   * consumer group have the step's name.
   *
   * <p>After a restore of the database, the lost commands run again. The step therefore receives no
   * command without the table {@code escrow_inbox_checkpoint}.
   *
   * @throws IllegalArgumentException if the step does not declare how it is undone
   */
  public InboxSubscription serve(Step<?, ?> step, DataSource database) {
    return serve(step, LocalTransactions.of(database));
  }

  /**
   * Serves a step like {@link #serve(Step, DataSource)}, but with the transactions of a framework.
   *
   * @throws IllegalArgumentException also if {@link LocalTransactions#dataSource} is not
   *     implemented
   */
  public InboxSubscription serve(Step<?, ?> step, LocalTransactions database) {
    return stepServer.serveWithCheckpoints(step, database);
  }

  /**
   * Serves a step whose database cannot have checkpoints, such as a data source that routes by
   * tenant. A restore of that database loses effects unnoticed.
   */
  public Subscription serveWithoutCheckpoints(Step<?, ?> step, LocalTransactions database) {
    return stepServer.serve(step, Optional.of(database));
  }

  /** Serves a step during one session of checkpoints that EscrowMQ's Spring library supervises. */
  public Subscription serveInSession(Step<?, ?> step, CheckpointedTransactions database) {
    return stepServer.serve(step, Optional.of(database));
  }

  /**
   * Serves an {@link Step#outside} step without a database. The external provider must give the
   * guarantees that the table {@code escrow_step} would: one effect for each id, and no effect for
   * an id that was undone, even if the undo arrived first.
   */
  public Subscription serve(Step<?, ?> step) {
    return stepServer.serve(step, Optional.empty());
  }

  /**
   * Adds an interceptor around all commands that this instance serves. The first interceptor is the
   * outermost. Call before {@code serve}.
   */
  public void addInterceptor(StepInterceptor interceptor) {
    stepServer.addInterceptor(interceptor);
  }

  /**
   * Sets the application's name, which operators see if two services use one step name. A service
   * without a database is identified by this name alone. Call before {@code serve}.
   */
  public void setApplicationName(String name) {
    stepServer.setApplication(name);
  }

  /**
   * Sets the outbox, such as {@code outboxTable::send}, through which starts, cancellations and
   * answers join a database transaction while no server is reachable. Each database of a step that
   * is answered later must have its table, and a relay.
   */
  public void setOutbox(SagaOutbox outbox) {
    stepServer.setOutbox(outbox);
  }

  /**
   * Lets this instance {@link #answer} a step before it serves the step, as {@code serve} does
   * afterwards.
   */
  public void acceptAnswers(Step<?, ?> step, LocalTransactions database) {
    stepServer.register(step, Optional.of(database));
  }

  /**
   * Answers a step whose function has called {@link StepCall#answerLater}, in a transaction of the
   * step's database. This instance must serve the step. The call can be repeated safely.
   *
   * @param token the step's {@link StepCall#token}
   * @param answer the step's answer; may be null
   * @throws IllegalArgumentException if the token is invalid, or the answer has the wrong type
   * @throws IllegalStateException if the step's function has not committed; try again later
   * @throws ClientException without an {@link #setOutbox outbox}, if the server cannot be reached;
   *     nothing has changed
   */
  public AnswerOutcome answer(String token, @Nullable Object answer) throws SQLException {
    return stepServer.answer(null, token, answer);
  }

  /**
   * Answers a step like {@link #answer(String, Object)}, but if and only if the caller's
   * transaction commits. Write the answer's effects in that transaction if the result is {@link
   * AnswerOutcome#ACCEPTED}, and roll back after an exception.
   *
   * @param transaction a connection to the step's database, with auto-commit off
   */
  public AnswerOutcome answer(Connection transaction, String token, @Nullable Object answer)
      throws SQLException {
    return stepServer.answer(transaction, token, answer);
  }

  /**
   * Refuses a step that waits for its answer: the step is undone, and so are the saga's earlier
   * steps. See {@link #answer(String, Object)}.
   *
   * @param reason the reason that {@link SagaEnd} reports
   * @throws IllegalStateException also if the step follows the pivot
   */
  public AnswerOutcome refuse(String token, String reason) throws SQLException {
    return stepServer.refuse(null, token, reason);
  }

  /** Refuses a step if and only if the caller's transaction commits. */
  public AnswerOutcome refuse(Connection transaction, String token, String reason)
      throws SQLException {
    return stepServer.refuse(transaction, token, reason);
  }
}
