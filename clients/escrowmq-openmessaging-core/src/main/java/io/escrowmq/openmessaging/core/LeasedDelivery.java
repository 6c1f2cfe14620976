package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.LeaseReceipt;
import io.escrowmq.light.internal.ProtocolCodes;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A message leased to this consumer. No other consumer of the group receives the message until the
 * lease expires. Thread-safe.
 */
public final class LeasedDelivery {

  private static final Logger log = LoggerFactory.getLogger(LeasedDelivery.class);

  private static final int MAX_DOUBLINGS = 20;
  private static final long MAX_DELAY_MS = TimeUnit.HOURS.toMillis(2);

  private final DriverConnection connection;
  private final String group;
  private final FetchedMessage message;
  private final LeaseReceipt receipt;
  private volatile boolean settled;

  LeasedDelivery(DriverConnection connection, FetchedMessage message, LeaseReceipt receipt) {
    this.connection = connection;
    this.receipt = receipt;
    this.group = connection.settings().consumerGroup();
    this.message = message;
  }

  /** Returns the message. */
  public FetchedMessage message() {
    return message;
  }

  /** Whether the message was acknowledged or returned for redelivery. */
  public boolean isSettled() {
    return settled;
  }

  /**
   * Acknowledges the message. Idempotent.
   *
   * @throws DriverException if the lease has expired, in which case the message is redelivered
   */
  public void acknowledge() {
    acknowledge(List.of(this));
  }

  /**
   * Sends the acknowledgements of all messages, then waits for the responses.
   *
   * @throws DriverException for the first message whose lease has expired and which is therefore
   *     redelivered
   */
  public static void acknowledge(List<LeasedDelivery> deliveries) {
    List<Runnable> pendingAcks = deliveries.stream().map(LeasedDelivery::sendAck).toList();
    DriverException.forEach(pendingAcks, Runnable::run);
  }

  /** Sends the acknowledgement and returns a task that waits for the response. */
  private Runnable sendAck() {
    CompletableFuture<InboundFrame> request =
        connection.sendAsync(
            message.broker(),
            receipt.request(
                ProtocolCodes.ACKNOWLEDGE_ONE, group, message.topic(), message.broker()),
            Set.of());
    return () -> {
      connection.await(failureText("acknowledged"), request);
      settled = true;
    };
  }

  private void redeliverAfter(long delayMs) {
    connection.call(
        failureText("returned for redelivery"),
        message.broker(),
        receipt.change(group, message.topic(), message.broker(), delayMs));
    settled = true;
  }

  /**
   * Returns the message to the server for a retry. If that request fails, the message is
   * redelivered when its lease expires. The delay starts at {@link DriverSettings#retryDelayMs},
   * and doubles with each further retry, up to two hours.
   */
  public void retryLater() {
    long firstDelayMs = connection.settings().retryDelayMs();
    int doublings = Math.min(MAX_DOUBLINGS, message.earlierAttempts());
    try {
      redeliverAfter(Math.min(MAX_DELAY_MS, firstDelayMs << doublings));
    } catch (DriverException e) {
      log.debug("Could not schedule a retry; the message is redelivered when its lease expires", e);
    }
  }

  private String failureText(String done) {
    return "message " + message.id() + " of " + message.topic() + " was not " + done;
  }
}
