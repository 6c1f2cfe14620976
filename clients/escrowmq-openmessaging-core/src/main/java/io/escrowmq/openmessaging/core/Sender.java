package io.escrowmq.openmessaging.core;

import io.escrowmq.light.Outcome;
import io.escrowmq.light.Sent;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Properties;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import java.io.ByteArrayOutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends messages, and holds those of transactions. Thread-safe. */
public final class Sender implements AutoCloseable {

  /** Longest body, in bytes: the server takes no more. */
  public static final int LONGEST_BODY = 4 * 1024 * 1024;

  private static final Logger log = LoggerFactory.getLogger(Sender.class);

  /** The system flag of a half message. */
  private static final int HALF = 4;

  /** As many as the client lets single messages be. */
  private static final int MOST_BATCHES = 8_192;

  private final Connection connection;
  private final Wire wire;
  private final String group;
  private final String host = ownAddress();
  private final Semaphore batches = new Semaphore(MOST_BATCHES);

  private Sender(Connection connection, String group) {
    this.connection = connection;
    this.wire = connection.wire();
    this.group = group;
  }

  /**
   * Connects.
   *
   * @param group id of the producer
   * @param checks answers the server's questions about held messages; null if there will be none
   * @throws DriverException if no server answers in time, or it does not know the user
   */
  public static Sender start(
      DriverSettings settings,
      Signer signer,
      String group,
      @Nullable Function<Fetched, Outcome> checks) {
    Connection connection = Connection.open(settings, signer, group);
    if (checks != null) {
      connection.wire().answerFor(group, held -> checks.apply(new Fetched(held, "")));
    }
    return new Sender(connection, group);
  }

  private static String ownAddress() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(NetworkInterface::inetAddresses)
          .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
          .findFirst()
          .orElseGet(InetAddress::getLoopbackAddress)
          .getHostAddress();
    } catch (SocketException e) {
      log.debug("This machine does not tell its addresses", e);
      return InetAddress.getLoopbackAddress().getHostAddress();
    }
  }

  /** For other requests over the same connections. */
  public Connection connection() {
    return connection;
  }

  /** An address of this machine. */
  public String host() {
    return host;
  }

  /** For a message; no other has it. */
  public String newId() {
    return wire.newId();
  }

  /**
   * Sends, and waits until the message is stored.
   *
   * @return its id
   * @throws DriverException if it is not known to be stored
   */
  public String send(Draft message, Placement placement) {
    return Faults.translated(
        unstored(message), () -> wire.sendAlone(message.outgoing(placement)).id());
  }

  /**
   * Sends messages of one topic together: all of them are stored, or none.
   *
   * @throws DriverException if they are not known to be stored
   */
  public void send(List<Draft> messages) {
    connection.await(unstored(messages.get(0)), batch(messages));
  }

  /** Sends without waiting. The future has the id, or fails with a {@link DriverException}. */
  public CompletableFuture<String> sendAsync(Draft message, Placement placement) {
    return translated(
        message, () -> wire.sendPaced(message.outgoing(placement)).thenApply(Sent::id));
  }

  /** Sends messages of one topic together, without waiting. */
  public CompletableFuture<?> sendAsync(List<Draft> messages) {
    return translated(messages.get(0), () -> wire.told(batch(messages)));
  }

  private static <T> CompletableFuture<T> translated(
      Draft first, Supplier<CompletableFuture<T>> sending) {
    try {
      return Faults.translated(unstored(first), sending)
          .exceptionallyCompose(
              failure -> CompletableFuture.failedFuture(Faults.of(unstored(first), failure)));
    } catch (DriverException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Sends without waiting; only the log hears if the message is lost. */
  public void sendOneway(Draft message, Placement placement) {
    CompletableFuture<?> unused =
        sendAsync(message, placement)
            .exceptionally(failure -> {
              log.warn("A message that was sent one way is lost", failure);
              return "";
            });
  }

  private CompletableFuture<Frame> batch(List<Draft> messages) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (Draft message : messages) {
      message.id(wire);
      body.writeBytes(message.inBatch());
    }
    if (!batches.tryAcquire()) {
      throw Faults.of(
          unstored(messages.get(0)),
          Codes.BUSY,
          MOST_BATCHES + " lists of this producer are unanswered");
    }
    return queueOf(messages.get(0), Placement.ANYWHERE)
        .thenCompose(queue ->
            connection.start(
                queue.broker(),
                request(queue, 0).with("batch", true).withBody(body.toByteArray()),
                Set.of()))
        .whenComplete((answer, failure) -> batches.release());
  }

  /**
   * The first of two steps: the server keeps the message, and shows it to nobody before it is
   * committed.
   *
   * @throws DriverException if it is not known to be kept
   */
  public HeldMessage hold(Draft message, Placement placement) {
    message.put("TRAN_MSG", "true");
    message.put(Properties.PRODUCER_GROUP, group);
    String id = message.id(wire);
    QueueName queue = connection.await(unstored(message), queueOf(message, placement));
    Request half =
        request(queue, HALF).with("properties", message.propertiesText()).withBody(message.body());
    return new HeldMessage(
        connection, group, queue, id, connection.call(unstored(message), queue.broker(), half));
  }

  private CompletableFuture<QueueName> queueOf(Draft message, Placement placement) {
    return placement.isFree()
        ? wire.anyQueue(message.topic())
        : wire.writeQueues(message.topic()).thenApply(all -> all.get(placement.among(all.size())));
  }

  private Request request(QueueName queue, int systemFlag) {
    return new Request(Codes.SEND)
        .sending(group, queue.topic(), queue.id(), System.currentTimeMillis(), systemFlag);
  }

  private static String unstored(Draft message) {
    return "the message to " + message.topic() + " is not known to be stored";
  }

  /** Waits for answers to what was sent without waiting, then closes the connections. */
  @Override
  public void close() {
    try {
      if (batches.tryAcquire(MOST_BATCHES, connection.timeoutMs(), TimeUnit.MILLISECONDS)) {
        batches.release(MOST_BATCHES);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    connection.close();
  }
}
