package io.escrowmq.spring.internal.sagas;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.Work;
import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.FailureHandler;
import io.escrowmq.light.Listener;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.saga.CheckpointedTransactions;
import io.escrowmq.saga.LocalTransactions;
import io.escrowmq.saga.LocalTransactions.Purpose;
import io.escrowmq.spring.internal.checkpoints.CheckpointedTransaction;
import io.escrowmq.spring.internal.transactions.WatchingProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Registers the transactions of a step with the checkpoints of one session. Thread-safe. */
record CheckpointedStepTransactions(LocalTransactions plain, GroupSession session)
    implements CheckpointedTransactions {

  private static final ThreadLocal<Command> CURRENT = new ThreadLocal<>();

  private record Command(String broker, String stepId) {}

  @Override
  public Subscription listen(
      EscrowClient client,
      Listening listening,
      FailureHandler onFailure,
      Listener<Received> listener) {
    return new Wire(client)
        .listen(
            listening.onFailure(session.postponing(onFailure)),
            new ListenerOptions(1, false, false, ListenerOptions.PLATFORM_THREADS, session),
            messages -> listener.handle(messages.get(0)));
  }

  @Override
  public void process(Received command, String stepId, BooleanSupplier processing) {
    CURRENT.set(new Command(Wire.broker(command).orElseThrow(), stepId));
    try {
      if (!processing.getAsBoolean() && (command.attempt() > 1 || session.mayBeReplayed(command))) {
        throw new IllegalStateException(
            "the replayed command of step "
                + stepId
                + " is retried by its group, because its saga may have ended");
      }
    } finally {
      CURRENT.remove();
    }
  }

  @Override
  public boolean abortsWithCall() {
    return plain.abortsWithCall();
  }

  @Override
  public Fence fence() {
    return plain.fence();
  }

  @Override
  public <T> T run(Work<T> work) throws Exception {
    return plain.run(work);
  }

  @Override
  public <T> T run(Purpose purpose, Work<T> work) throws Exception {
    Command command = CURRENT.get();
    if (command == null) {
      return plain.run(purpose, work);
    }
    try (CheckpointedTransaction transaction = new CheckpointedTransaction(session)) {
      T result = plain.run(purpose, new CheckpointedWork<>(work, transaction, command, purpose));
      transaction.afterCommit();
      return result;
    }
  }

  private record CheckpointedWork<T>(
      Work<T> work, CheckpointedTransaction transaction, Command command, Purpose purpose)
      implements Work<T> {

    @Override
    public T on(Connection connection) throws Exception {
      transaction.begin(WatchingProxy.targetOf(connection), Set.of(command.broker()));
      transaction.beforeCall(List.of(command.stepId() + "/" + purpose));
      T result = work.on(connection);
      if (result instanceof Fence.Row row) {
        transaction.verify(
            WatchingProxy.targetOf(connection),
            Map.of(
                command.broker(), List.of(ProcessedRows.stepKey(command.stepId(), row.state()))));
      }
      return result;
    }

    @Override
    public void verify(Connection connection) throws SQLException {
      work.verify(connection);
    }

    @Override
    public void afterCompletion() {
      work.afterCompletion();
    }
  }
}
