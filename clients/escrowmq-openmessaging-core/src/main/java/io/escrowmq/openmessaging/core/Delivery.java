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
 * A message that this consumer has for a time, and that no other one of its id gets meanwhile.
 * Thread-safe.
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

  /** The message. */
  public Fetched message() {
    return message;
  }

  /** Whether it was acknowledged, or given back. */
  public boolean isSettled() {
    return settled;
  }

  /**
   * Tells the server that the message is done. Repeating it is harmless.
   *
   * @throws DriverException if the time was over, and the message is delivered again
   */
  public void acknowledge() {
    acknowledge(List.of(this));
  }

  /**
   * Tells the server that messages are done, all at once, and then waits for its answers.
   *
   * @throws DriverException for the first one whose time was over, and which is delivered again
   */
  public static void acknowledge(List<Delivery> deliveries) {
    List<Runnable> answers = deliveries.stream().map(Delivery::startToAcknowledge).toList();
    DriverException.forEach(answers, Runnable::run);
  }

  /** Sends the request; what this returns waits for the answer. */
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
        what("given back"),
        message.broker(),
        receipt.change(group, message.topic(), message.broker(), delayMs));
    settled = true;
  }

  /**
   * Gives the message back to be tried again. If that fails, it comes again when its time is over.
   *
   * @param firstDelayMs for the first time; each further time takes twice as long, up to two hours
   */
  public void retryLater(int firstDelayMs) {
    int times = Math.min(MOST_DOUBLINGS, message.earlierAttempts());
    try {
      giveBack(Math.min(LONGEST_DELAY_MS, (long) firstDelayMs << times));
    } catch (DriverException e) {
      log.debug("A message that should be tried again comes when its time is over", e);
    }
  }

  private String what(String done) {
    return "message " + message.id() + " of " + message.topic() + " was not " + done;
  }
}
