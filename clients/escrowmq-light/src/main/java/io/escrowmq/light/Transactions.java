package io.escrowmq.light;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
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
   * Returns a copy with its own timeout for adding messages and for deciding. Useful because the
   * application holds database locks during those calls.
   */
  public Transactions timeout(Duration time) {
    return new Transactions(client, group, EscrowClient.checkDuration("the timeout", time));
  }

  /** See {@link EscrowClient#begin}. */
  public Transaction begin(String key) {
    client.requireUsable();
    return new Transaction(this, PropertyCodec.checked("the key of a transaction", key));
  }

  String group() {
    return group;
  }

  ClientContext clientContext() {
    return client.clientContext();
  }

  MessageDispatcher messageDispatcher() {
    return client.messageDispatcher();
  }

  long deadline() {
    return clientContext().clock().nanos() + timeout.toNanos();
  }

  CompletableFuture<InboundFrame> send(
      ServerChannel broker,
      OutboundRequest request,
      String description,
      long deadline,
      boolean mayBlock) {
    return RetryingRequest.begin(
        clientContext().transport(),
        new RetryingRequest.FixedOperation(broker, request, description),
        deadline,
        mayBlock);
  }
}
