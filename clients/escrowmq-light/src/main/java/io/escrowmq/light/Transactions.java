package io.escrowmq.light;

import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Begins the transactions of one producer group. Immutable. */
public final class Transactions {

  private final EscrowClient client;
  private final String group;
  private final Duration timeout;

  Transactions(EscrowClient client, String group, Duration timeout) {
    this.client = client;
    this.group = group;
    this.timeout = timeout;
  }

  /**
   * Returns a copy with its own timeout for adding messages and for deciding. Useful because the application holds database locks during those calls.
   */
  public Transactions timeout(Duration time) {
    return new Transactions(client, group, EscrowClient.positive("the timeout", time));
  }

  /**
   * See {@link EscrowClient#begin}.
   */
  public Transaction begin(String key) {
    client.requireUsable();
    return new Transaction(this, Properties.checked("the key of a transaction", key));
  }

  String group() {
    return group;
  }

  Session session() {
    return client.session();
  }

  Sender sender() {
    return client.sender();
  }

  long deadline() {
    return session().clock().nanos() + timeout.toNanos();
  }

  CompletableFuture<Frame> ask(
      Link broker, Request request, String what, long deadline, boolean mayBlock) {
    return Exchange.begin(
        session().transport(), new Exchange.Ask(broker, request, what), deadline, mayBlock);
  }
}
