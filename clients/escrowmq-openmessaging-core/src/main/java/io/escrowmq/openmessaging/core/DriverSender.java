package io.escrowmq.openmessaging.core;

import io.escrowmq.light.Outcome;
import io.escrowmq.light.Sent;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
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

/** Sends normal messages and the half messages of transactions. Thread-safe. */
public final class DriverSender implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(DriverSender.class);

  /** The system flag of a half message. */
  private static final int HALF_MESSAGE_FLAG = 4;

  /**
   * The limit on atomic batches in flight. It equals the light client's default limit on messages
   * in flight.
   */
  private static final int MAX_IN_FLIGHT_BATCHES = 8_192;

  private final DriverConnection connection;
  private final Wire wire;
  private final String group;
  private final String host = localAddress();
  private final Semaphore batches = new Semaphore(MAX_IN_FLIGHT_BATCHES);

  private DriverSender(DriverConnection connection, String group) {
    this.connection = connection;
    this.wire = connection.wire();
    this.group = group;
  }

  /**
   * Connects to the servers.
   *
   * @param group the producer group
   * @param checks answers check-backs; null if the producer sends no transactional messages
   * @throws DriverException if no server responds in time, or the server rejects the credentials
   */
  public static DriverSender start(
      DriverSettings settings,
      DriverCredentials driverCredentials,
      String group,
      @Nullable Function<FetchedMessage, Outcome> checks) {
    DriverConnection connection = DriverConnection.open(settings, driverCredentials, group);
    if (checks != null) {
      connection.wire().answerCheckBacks(group, held -> checks.apply(new FetchedMessage(held, "")));
    }
    return new DriverSender(connection, group);
  }

  private static String localAddress() {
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

  /** Returns the connection, for requests other than sends. */
  public DriverConnection connection() {
    return connection;
  }

  /** Returns an IP address of this machine. */
  public String host() {
    return host;
  }

  /** Returns a new, unique message id. */
  public String newId() {
    return wire.newId();
  }

  /**
   * Sends a message and waits until it is stored.
   *
   * @return the message id
   * @throws DriverException if the server has not confirmed that the message is stored
   */
  public String send(DriverMessageDraft message) {
    return DriverErrors.translated(
        failureText(message), () -> connection.client().send(message.outgoing()).id());
  }

  /**
   * Sends messages of one topic as an atomic batch.
   *
   * @throws DriverException if the server has not confirmed that the messages are stored
   */
  public void send(List<DriverMessageDraft> messages) {
    connection.await(failureText(messages.get(0)), batch(messages));
  }

  /**
   * Sends a message asynchronously. The future completes with the message id, or fails with a
   * {@link DriverException}.
   */
  public CompletableFuture<String> sendAsync(DriverMessageDraft message) {
    return translated(
        message, () -> connection.client().sendAsync(message.outgoing()).thenApply(Sent::id));
  }

  /** Sends messages of one topic asynchronously, as an atomic batch. */
  public CompletableFuture<?> sendAsync(List<DriverMessageDraft> messages) {
    return translated(messages.get(0), () -> wire.onCallbackThread(batch(messages)));
  }

  private static <T> CompletableFuture<T> translated(
      DriverMessageDraft first, Supplier<CompletableFuture<T>> sending) {
    try {
      return DriverErrors.translated(failureText(first), sending)
          .exceptionallyCompose(failure ->
              CompletableFuture.failedFuture(DriverErrors.of(failureText(first), failure)));
    } catch (DriverException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Sends a message asynchronously. A failure is only logged, so its ordering key continues. */
  public void sendOneway(DriverMessageDraft message) {
    CompletableFuture<?> unused =
        sendAsync(message)
            .exceptionally(failure -> {
              log.warn("A one-way send failed; the message may be lost", failure);
              String key = message.property(PropertyCodec.ORDERING_KEY);
              if (key != null) {
                connection.client().resumeKey(message.topic(), key);
              }
              return "";
            });
  }

  private CompletableFuture<InboundFrame> batch(List<DriverMessageDraft> messages) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (DriverMessageDraft message : messages) {
      message.id(wire);
      body.writeBytes(message.encodeForBatch());
    }
    if (!batches.tryAcquire()) {
      throw DriverErrors.of(
          failureText(messages.get(0)),
          ProtocolCodes.BUSY,
          MAX_IN_FLIGHT_BATCHES + " batches of this producer are already in flight");
    }
    return wire.anyQueue(messages.get(0).topic())
        .thenCompose(queue ->
            sendTo(queue, request(queue, 0).with("batch", true).withBody(body.toByteArray())))
        .whenComplete((answer, failure) -> batches.release());
  }

  /**
   * Sends a half message, the first phase of a transaction. Consumers do not see the message until
   * it is committed.
   *
   * @throws DriverException if the server has not confirmed that the message is stored
   */
  public HeldMessage hold(DriverMessageDraft message) {
    message.put("TRAN_MSG", "true");
    message.put(PropertyCodec.PRODUCER_GROUP, group);
    String id = message.id(wire);
    QueueName queue = connection.await(failureText(message), queueOf(message));
    OutboundRequest half =
        request(queue, HALF_MESSAGE_FLAG)
            .with("properties", message.propertiesText())
            .withBody(message.body());
    return new HeldMessage(
        connection, group, queue, id, connection.await(failureText(message), sendTo(queue, half)));
  }

  /**
   * Sends a request to a queue of the cached route. A failure refreshes the route, because the
   * topic may have been recreated without that queue.
   */
  private CompletableFuture<InboundFrame> sendTo(QueueName queue, OutboundRequest request) {
    return connection
        .sendAsync(queue.broker(), request, Set.of())
        .whenComplete((response, failure) -> {
          if (failure != null) {
            wire.refreshRoute(queue.topic());
          }
        });
  }

  private CompletableFuture<QueueName> queueOf(DriverMessageDraft message) {
    return message.isForAnyPartition()
        ? wire.anyQueue(message.topic())
        : wire.writeQueues(message.topic())
            .thenApply(all -> all.get(message.selectPartition(all.size())));
  }

  private OutboundRequest request(QueueName queue, int systemFlag) {
    return new OutboundRequest(ProtocolCodes.SEND)
        .withSendFields(group, queue.topic(), queue.id(), System.currentTimeMillis(), systemFlag);
  }

  private static String failureText(DriverMessageDraft message) {
    return "the message to " + message.topic() + " was not confirmed as stored";
  }

  /** Waits for the responses to asynchronous sends, then closes the connections. */
  @Override
  public void close() {
    try {
      if (batches.tryAcquire(
          MAX_IN_FLIGHT_BATCHES, connection.settings().timeoutMs(), TimeUnit.MILLISECONDS)) {
        batches.release(MAX_IN_FLIGHT_BATCHES);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    connection.close();
  }
}
