package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Receipt;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A message leased to this consumer. No other consumer of the group receives the message until the lease expires. Thread-safe.
 */
public final class Delivery {

  private static final Logger log = LoggerFactory.getLogger(Delivery.class);

  private static final int MOST_DOUBLINGS = 20;
  private static final long LONGEST_DELAY_MS = TimeUnit.HOURS.toMillis(2);

  private final Connection connection;
  private final String group;
  private final Fetched message;
  private final Receipt receipt;
  private volatile boolean settled;

  Delivery(Connection connection, String group, Fetched message, Receipt receipt) {
    this.connection = connection;
    this.receipt = receipt;
    this.group = group;
    this.message = message;
  }

  /**
   * Returns the message.
   */
  public Fetched message() {
    return message;
  }

  /**
   * Whether the message was acknowledged or returned for redelivery.
   */
  public boolean isSettled() {
    return settled;
  }

  /**
   * Acknowledges the message. Idempotent.
   * @throws DriverException if the lease has expired, in which case the message is redelivered
   */
  public void acknowledge() {
    acknowledge(List.of(this));
  }

  /**
   * Sends the acknowledgements of all messages, then waits for the responses.
   * @throws DriverException for the first message whose lease has expired and which is therefore redelivered
   */
  public static void acknowledge(List<Delivery> deliveries) {
    List<Runnable> answers = deliveries.stream().map(Delivery::startToAcknowledge).toList();
    DriverException.forEach(answers, Runnable::run);
  }

  /**
   * Sends the acknowledgement and returns a task that waits for the response.
   */
  private Runnable startToAcknowledge() {
    CompletableFuture<Frame> request =
        connection.start(
            message.broker(),
            receipt.about(Codes.ACKNOWLEDGE_ONE, group, message.topic(), message.broker()),
            Set.of());
    return () -> {
      connection.await(what("acknowledged"), request);
      settled = true;
    };
  }

  private void giveBack(long delayMs) {
    connection.call(
        what("returned for redelivery"),
        message.broker(),
        receipt.change(group, message.topic(), message.broker(), delayMs));
    settled = true;
  }

  /**
   * Returns the message to the server for a retry. If that request fails, the message is redelivered when its lease expires.
   * @param firstDelayMs the delay before the first retry; it doubles with each further retry, up to two hours
   */
  public void retryLater(int firstDelayMs) {
    int times = Math.min(MOST_DOUBLINGS, message.earlierAttempts());
    try {
      giveBack(Math.min(LONGEST_DELAY_MS, (long) firstDelayMs << times));
    } catch (DriverException e) {
      log.debug("Could not schedule a retry; the message is redelivered when its lease expires", e);
    }
  }

  private String what(String done) {
    return "message " + message.id() + " of " + message.topic() + " was not " + done;
  }
}
