package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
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
import io.escrowmq.receiver.internal.ReplayableTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/**
 * Registers the transactions of a step with the checkpoints of one session. EscrowMQ's libraries
 * use this type; applications do not. Thread-safe.
 *
 * @param enlist subscribes a transaction to the events of a framework, and returns the connection
 *     for the statements of the checkpoints
 */
public record CheckpointedTransactions(
    LocalTransactions plain,
    GroupSession session,
    BiFunction<ReplayableTransaction, Connection, Connection> enlist)
    implements LocalTransactions {

  private static final ThreadLocal<Command> CURRENT = new ThreadLocal<>();

  private record Command(String broker, String stepId) {}

  /** Subscribes so that progress is reported only after a checkpoint. */
  Subscription listen(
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

  /**
   * Runs the processing of a command on this thread.
   *
   * @param processing sends the reply, and returns false if the attempt has failed
   */
  void process(Received command, String stepId, BooleanSupplier processing) {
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
    try (ReplayableTransaction transaction = new ReplayableTransaction(session, () -> false)) {
      T result =
          plain.run(purpose, new CheckpointedWork<>(this, work, transaction, command, purpose));
      transaction.onCommit();
      return result;
    }
  }

  private record CheckpointedWork<T>(
      CheckpointedTransactions owner,
      Work<T> work,
      ReplayableTransaction transaction,
      Command command,
      Purpose purpose)
      implements Work<T> {

    @Override
    public T on(Connection connection) throws Exception {
      Connection target = owner.enlist().apply(transaction, connection);
      transaction.begin(target, Set.of(command.broker()));
      if (PlainTransactions.postgresFence(owner, connection).isPresent()) {
        // This fence commits within the work. It needs read committed, so no snapshot is fixed.
        transaction.verify(target, Map.of());
      }
      transaction.beforeCall(List.of(command.stepId() + "/" + purpose));
      T result = work.on(connection);
      if (result instanceof Fence.Row row) {
        transaction.verify(
            target,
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
