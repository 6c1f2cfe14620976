package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices.SendPipeline;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Batches the send requests that a connection reads in one iteration of its event loop, so that
 * they share one write to the store; see {@link SendPipeline}. If the caller does not flush the
 * batch, a task on the event loop does. Confined to the event loop.
 */
public final class ConnectionSendPipeline {

  private final Executor eventLoop;
  private @Nullable SendPipeline open;
  private @Nullable BrokerServices openedFor;
  private boolean flushScheduled;

  /** Creates a pipeline for a connection of this event loop. */
  public ConnectionSendPipeline(Executor eventLoop) {
    this.eventLoop = eventLoop;
  }

  /**
   * Sends a message after all earlier messages of the connection.
   *
   * @param services the services with the permissions of the request's signer
   */
  @SuppressWarnings("ReferenceEquality") // each signer has its own instance
  public CompletionStage<SendReceipt> send(BrokerServices services, SendRequest request) {
    if (!flushScheduled) {
      eventLoop.execute(this::runScheduledFlush);
      flushScheduled = true;
    }
    SendPipeline pipeline = open;
    if (pipeline == null || openedFor != services) {
      flush();
      pipeline = services.sending().pipeline();
      open = pipeline;
      openedFor = services;
    }
    return pipeline.send(request);
  }

  /** Passes the waiting messages to the store. Must precede any other request of the connection. */
  public void flush() {
    SendPipeline pipeline = open;
    if (pipeline != null) {
      open = null;
      pipeline.flush();
    }
  }

  private void runScheduledFlush() {
    flushScheduled = false;
    flush();
  }
}
