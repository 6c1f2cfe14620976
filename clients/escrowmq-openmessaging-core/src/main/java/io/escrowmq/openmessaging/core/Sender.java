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

/**
 * Sends normal messages and the half messages of transactions. Thread-safe.
 */
public final class Sender implements AutoCloseable {

  /**
   * The maximum body size that the server accepts, in bytes.
   */
  public static final int LONGEST_BODY = 4 * 1024 * 1024;

  private static final Logger log = LoggerFactory.getLogger(Sender.class);

  /** The system flag of a half message. */
  private static final int HALF = 4;

  /**
   * Equals the client's limit on single messages in flight.
   */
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
   * Connects to the servers.
   * @param group the producer group
   * @param checks answers check-backs; null if the producer sends no transactional messages
   * @throws DriverException if no server responds in time, or the server rejects the credentials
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
      log.debug("Cannot list the network addresses of this machine", e);
      return InetAddress.getLoopbackAddress().getHostAddress();
    }
  }

  /**
   * Returns the connection, for other requests.
   */
  public Connection connection() {
    return connection;
  }

  /**
   * Returns an IP address of this machine.
   */
  public String host() {
    return host;
  }

  /**
   * Returns a new, unique message id.
   */
  public String newId() {
    return wire.newId();
  }

  /**
   * Sends a message and waits until it is stored.
   * @return the message id
   * @throws DriverException if the server has not confirmed that the message is stored
   */
  public String send(Draft message, Placement placement) {
    return Faults.translated(
        unstored(message), () -> wire.sendAlone(message.outgoing(placement)).id());
  }

  /**
   * Sends messages of one topic as an atomic batch.
   * @throws DriverException if the server has not confirmed that the messages are stored
   */
  public void send(List<Draft> messages) {
    connection.await(unstored(messages.get(0)), batch(messages));
  }

  /**
   * Sends a message asynchronously. The future completes with the message id, or fails with a {@link DriverException}.
   */
  public CompletableFuture<String> sendAsync(Draft message, Placement placement) {
    return translated(
        message, () -> wire.sendPaced(message.outgoing(placement)).thenApply(Sent::id));
  }

  /**
   * Sends messages of one topic asynchronously, as an atomic batch.
   */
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

  /**
   * Sends a message asynchronously. A failure is only logged.
   */
  public void sendOneway(Draft message, Placement placement) {
    CompletableFuture<?> unused =
        sendAsync(message, placement)
            .exceptionally(failure -> {
              log.warn("A one-way send failed; the message may be lost", failure);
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
          MOST_BATCHES + " batches of this producer are already in flight");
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
   * Sends a half message, the first phase of a transaction. Consumers do not see the message until it is committed.
   * @throws DriverException if the server has not confirmed that the message is stored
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

  /**
   * Waits for the responses to asynchronous sends, then closes the connections.
   */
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
