package io.escrowmq.spring.internal.sagas;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.Work;
import io.escrowmq.saga.LocalTransactions;
import io.escrowmq.saga.LocalTransactions.Purpose;
import io.escrowmq.saga.Step;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.transactions.CallGuard;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.PoolConsumer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A saga step that is declared by annotated methods.
 *
 * @param transactions the transaction of each method that commits together with the step's row in
 *     {@code escrow_step}
 */
public record DeclaredStep(
    Step<Object, Object> step,
    SagaStep annotation,
    Map<LocalTransactions.Purpose, MethodTransaction> transactions) {

  /** Whether the step's methods hold a database connection while they call an external service. */
  boolean callsOutsideInTransaction() {
    return annotation.outside() && annotation.transactional();
  }

  PoolConsumer poolConsumer() {
    return new PoolConsumer(
        "the step " + step.name(), annotation.concurrency(), callsOutsideInTransaction());
  }

  /** Returns the step's transactions, each with the settings of the method that it calls. */
  public LocalTransactions transactionsIn(InboxDatabase database) {
    PoolConsumer calls = poolConsumer();
    PoolConsumer fences = new PoolConsumer(calls.name(), calls.concurrency(), false);
    MethodTransaction usual = database.transaction();
    Fence fence = usual.database().schema().name().map(Fence::inSchema).orElseGet(Fence::create);
    return new LocalTransactions() {
      @Override
      public Fence fence() {
        return fence;
      }

      @Override
      public boolean abortsWithCall() {
        return CallGuard.find().isPresent();
      }

      // This overload is used to store the answer of a step that called answerLater(). The caller
      // may already hold a connection, so the connection limit does not apply.
      @Override
      public <T> T run(Work<T> work) throws Exception {
        if (TransactionSynchronizationManager.isActualTransactionActive()
            && TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
          throw new IllegalStateException(
              "step "
                  + step.name()
                  + " was answered within a read-only transaction, which cannot store the"
                  + " answer: remove readOnly, or answer outside the transaction");
        }
        // Spring would also join a transaction that has ended, which never commits the answer.
        return usual.database().phase() == CurrentTransaction.Phase.OPEN
            ? usual.join(work::on)
            : usual.runAlone(work::on);
      }

      @Override
      public <T> T run(Purpose purpose, Work<T> work) throws Exception {
        MethodTransaction transaction = transactions.getOrDefault(purpose, usual);
        return (purpose == Purpose.FENCE ? fences : calls)
            .call(() -> transaction.runAlone(new StepWork<>(work)));
      }
    };
  }

  private record StepWork<T>(LocalTransactions.Work<T> work) implements MethodTransaction.Work<T> {
    @Override
    public T on(Connection connection) throws Exception {
      if (TransactionSynchronizationManager.isSynchronizationActive()) {
        TransactionSynchronizationManager.registerSynchronization(new CompletionCallback(work));
      }
      CallGuard.find().ifPresent(CallGuard::allowAbortOfCommit);
      return work.on(connection);
    }

    @Override
    public void verify(Connection connection) throws SQLException {
      work.verify(connection);
    }
  }

  /** Ends the attempt's timeout before the application's after-commit callbacks run. */
  private record CompletionCallback(LocalTransactions.Work<?> work)
      implements TransactionSynchronization {
    @Override
    public int getOrder() {
      return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      work.afterCompletion();
    }

    @Override
    public void afterCompletion(int status) {
      work.afterCompletion();
    }
  }
}
