package io.escrowmq.receiver;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.InboxBatch;
import io.escrowmq.inbox.checkpoint.CheckpointPendingException;
import io.escrowmq.light.Listener;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.receiver.internal.ReplayableTransaction;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs a handler in transactions with inbox rows, during one session. Thread-safe. */
record InboxListener(
    ReceiverSettings settings,
    String group,
    GroupSession session,
    InboxReceiver.Handler<List<Received>> handler)
    implements Listener<List<Received>> {

  /** The first message and the content of each key, and the keys by broker. */
  private record Batch(
      Map<String, Received> messages,
      Map<String, byte[]> contents,
      Map<String, List<String>> keys) {}

  @Override
  public void handle(List<Received> messages) throws Exception {
    try {
      for (List<Received> part :
          session.sendsFromBatch() ? messages.stream().map(List::of).toList() : List.of(messages)) {
        commit(batchOf(part));
      }
    } catch (CheckpointPendingException e) {
      throw session.postponement(messages.getFirst(), e);
    }
  }

  private Batch batchOf(List<Received> messages) {
    Batch batch = new Batch(new LinkedHashMap<>(), new HashMap<>(), new HashMap<>());
    for (Received message : messages) {
      String key = settings.key().apply(message);
      byte[] content = settings.content().apply(message);
      byte[] other = batch.contents().put(key, content);
      if (other != null && !Arrays.equals(other, content)) {
        // One by one, the first message is processed, and the second is refused by the inbox.
        throw new IllegalStateException("two different messages have the key " + key);
      }
      batch.messages().putIfAbsent(key, message);
      batch
          .keys()
          .computeIfAbsent(Wire.broker(message).orElseThrow(), _ -> new ArrayList<>())
          .add(key);
    }
    return batch;
  }

  /**
   * An outage outside the handler uses no attempt. The message may have been committed, now or
   * earlier, and must then not become a dead letter.
   */
  private void commit(Batch batch) throws Exception {
    AtomicBoolean handling = new AtomicBoolean();
    ReplayableTransaction transaction = new ReplayableTransaction(session, () -> false);
    try (transaction) {
      WorkTransaction.<Boolean, Exception>run(
          settings.database(),
          connection -> work(connection, transaction, batch, handling),
          () -> {});
      transaction.onCommit();
    } catch (Exception e) { // any exception of the application
      transaction.verifyAfter(e);
      if (!handling.get() && SqlErrors.isOutage(e)) {
        throw session.postponement(batch.messages().values().iterator().next(), e);
      }
      throw e;
    }
  }

  private boolean work(
      Connection connection, ReplayableTransaction transaction, Batch batch, AtomicBoolean handling)
      throws Exception {
    transaction.begin(connection, batch.keys().keySet());
    Inbox inbox = settings.schema().name().map(Inbox::inSchema).orElseGet(Inbox::create);
    InboxBatch rows = inbox.insertEach(connection, group, batch.contents());
    Map<String, Received> unprocessed = new LinkedHashMap<>(batch.messages());
    unprocessed.keySet().retainAll(rows.newKeys());
    if (!unprocessed.isEmpty()) {
      RunningCall.current().ifPresent(RunningCall::requireAttempt);
      handling.set(true);
      transaction.beforeCall(List.copyOf(unprocessed.keySet()));
      try (Reset _ = WorkTransaction.suspendTimeout(connection)) {
        handler.handle(List.copyOf(unprocessed.values()), WorkTransaction.guard(connection));
      }
      rows.verify(connection);
    }
    transaction.verify(connection, batch.keys());
    RunningCall.current().ifPresent(RunningCall::requireNotAborted);
    handling.set(false);
    return true;
  }
}
