package io.escrowmq.light;

import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueuedSend;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** A message and the future of its outcome. Accessed by one thread at a time. */
final class PendingSend extends QueuedSend {

  private final Outgoing message;
  private final CompletableFuture<Sent> outcome = new CompletableFuture<>();
  private final boolean async;
  private final int slots;
  private final long sinceNanos;
  private @Nullable ServerChannel brokerInDoubt;

  /**
   * Creates the send without starting it.
   *
   * @param async whether the application gets the future before it is complete
   */
  PendingSend(Outgoing message, boolean async, int slots, ClientTransport transport) {
    super(
        message.body(),
        message.batchProperties(),
        message.orderingKey(),
        transport.clock().nowMs());
    this.message = message;
    this.async = async;
    this.slots = slots;
    this.sinceNanos = transport.hasEvents() ? transport.clock().nanos() : 0;
  }

  Outgoing message() {
    return message;
  }

  CompletableFuture<Sent> outcome() {
    return outcome;
  }

  /** Whether the future must be completed on a thread that the application may block. */
  @Override
  public boolean isAsync() {
    return async;
  }

  /** Returns the share of the {@link InFlightLimit} that the send takes until it ends. */
  int slots() {
    return slots;
  }

  /** Returns when the send was created, or 0 if the application does not listen to events. */
  long sinceNanos() {
    return sinceNanos;
  }

  /** Returns the broker that may have stored the message as part of a record batch, or null. */
  @Nullable ServerChannel brokerInDoubt() {
    return brokerInDoubt;
  }

  void setBrokerInDoubt(@Nullable ServerChannel broker) {
    brokerInDoubt = broker;
  }

  /**
   * Returns the failure to report. If an earlier record batch may have stored the message, the
   * outcome is unknown even if the last request has definitely failed.
   */
  ClientException withEarlierDoubt(ClientException failure) {
    return brokerInDoubt == null || failure.kind() == ClientException.Kind.OUTCOME_UNKNOWN
        ? failure
        : new ClientException(
            ClientException.Kind.OUTCOME_UNKNOWN,
            failure.code(),
            "an earlier attempt may have stored message %s; the retry failed: %s"
                .formatted(id(), failure.getMessage()),
            failure);
  }

  ClientException predecessorFailed() {
    return new ClientException(
        ClientException.Kind.UNAVAILABLE,
        message + " was not sent, because an earlier message with the same ordering key failed");
  }

  ClientException keyPaused() {
    return new ClientException(
        ClientException.Kind.REFUSED,
        ProtocolCodes.MESSAGE_ILLEGAL,
        ("%s was not sent, because its ordering key is paused since an asynchronous send failed."
                + " Stop the key's senders, call resumeKey (with OpenMessaging, create a new"
                + " producer), and send the failed messages again in their order")
            .formatted(message),
        null);
  }

  /** Returns the exception with which the future reports a failure. */
  RuntimeException exceptionFor(ClientException failure) {
    return async ? failure : new CompletionException(failure);
  }
}
