package io.escrowmq.spring.internal.sagas;

import static io.escrowmq.spring.internal.template.DefaultOutgoingMessage.guarded;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.ClientException;
import io.escrowmq.saga.AnswerOutcome;
import io.escrowmq.saga.CancelResult;
import io.escrowmq.saga.Done;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.saga.SagaState;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.messages.DeclaredKeys;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.template.DefaultOutgoingMessage;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.ReactiveTransaction;
import io.escrowmq.spring.internal.waiting.AwaitedFuture;
import io.escrowmq.spring.internal.waiting.ThreadConnections;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/** Not final, so that applications can advise the bean. Thread-safe. */
public class DefaultSagas implements Sagas {

  private final UnservedSagaCheck unserved;
  private final Supplier<EscrowTemplate> template;
  private final Supplier<DefaultOutbox> outbox;
  private final Supplier<SagaJson> json;
  private final ListableBeanFactory beans;

  /** No bean is resolved before the first call. The template's interceptors see the starts. */
  public DefaultSagas(ListableBeanFactory beans) {
    this.beans = beans;
    this.unserved = new UnservedSagaCheck(beans);
    this.template =
        SingletonSupplier.<EscrowTemplate>of(() -> beans.getBean(EscrowTemplate.class))::obtain;
    this.outbox =
        SingletonSupplier.<DefaultOutbox>of(() -> DefaultOutbox.of(beans.getBean(Outbox.class)))
            ::obtain;
    this.json = SingletonSupplier.<SagaJson>of(() -> beans.getBean(SagaJson.class))::obtain;
  }

  @Override
  public <T> void start(Saga<T> saga, String key, T input) {
    byte[] body = guarded(() -> saga.startOf(key, input, json.get()).getBytes(UTF_8));
    guarded(() -> startMessage(saga, key)).send(body);
  }

  private OutgoingMessage startMessage(Saga<?> saga, String key) {
    unserved.warnIfUnserved(saga);
    OutgoingMessage start = messageFor(key);
    Saga.START_PROPERTIES.forEach(start::header);
    return start;
  }

  private OutgoingMessage messageFor(String key) {
    // Until the saga exists, as in an open transaction, a lookup finds only this message.
    OutgoingMessage message =
        template.get().to(Saga.TOPIC).keys(DeclaredKeys.words(key).toArray(String[]::new));
    // The ordering key keeps a message behind the first start, and on its broker. No
    // ordering key is set within a transaction that may already be bound to a broker.
    if (outbox.get().mode() == TransactionMode.OUTBOX
        || !TransactionSynchronizationManager.isActualTransactionActive()) {
      message = message.orderingKey(key);
    }
    return message;
  }

  @Override
  public <T> Optional<SagaEnd> startAndAwait(Saga<T> saga, String key, T input, Duration timeout) {
    Consumer<String> send =
        body ->
            ((DefaultOutgoingMessage) startMessage(saga, key)).sendAwaited(body.getBytes(UTF_8));
    return guarded(() -> {
      ThreadConnections.releaseFor(endOf(saga));
      return results().startAndAwait(saga, key, input, timeout, send);
    });
  }

  @Override
  public Optional<SagaEnd> awaitEnd(Saga<?> saga, String key, Duration timeout) {
    ThreadConnections.releaseFor(endOf(saga));
    return results().awaitEnd(saga, key, timeout);
  }

  @Override
  public CompletableFuture<Optional<SagaEnd>> awaitEndAsync(
      Saga<?> saga, String key, Duration timeout) {
    EscrowSagas results = results();
    return AwaitedFuture.start(endOf(saga), () -> results.awaitEnd(saga, key, timeout));
  }

  private static String endOf(Saga<?> saga) {
    return "the end of saga " + saga.name();
  }

  @Override
  public Optional<SagaState> state(Saga<?> saga, String key) {
    return results().state(saga, key);
  }

  @Override
  public CancelResult cancel(Saga<?> saga, String key, String reason) {
    if (CurrentTransaction.phase(null) == CurrentTransaction.Phase.NONE
        && !ReactiveTransaction.isActive()) {
      return results().cancel(saga, key, reason);
    }
    byte[] body = guarded(() -> saga.cancellationOf(key, reason).getBytes(UTF_8));
    guarded(() -> messageFor(key)).send(body);
    return CancelResult.REQUESTED;
  }

  @Override
  public Done answers(SagaEnd end) {
    return results().answers(end);
  }

  private EscrowSagas results() {
    return new EscrowSagas(outbox.get().client().get(), json.get());
  }

  @Override
  public AnswerOutcome answer(String token, @Nullable Object answer) {
    return decide(sagas -> sagas.answer(token, answer));
  }

  @Override
  public AnswerOutcome refuse(String token, String reason) {
    return decide(sagas -> sagas.refuse(token, reason));
  }

  @FunctionalInterface
  private interface Decision {
    AnswerOutcome applyTo(EscrowSagas sagas) throws SQLException;
  }

  private AnswerOutcome decide(Decision decision) {
    try {
      return decision.applyTo(beans.getBean(SagaServices.class).serving());
    } catch (SQLException e) {
      throw new UncategorizedSQLException("answering a saga step", null, e);
    } catch (ClientException e) {
      throw new SendFailedException("the step is not answered: " + e.getMessage(), e);
    }
  }
}
