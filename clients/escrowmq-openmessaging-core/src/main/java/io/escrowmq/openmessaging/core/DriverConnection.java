package io.escrowmq.openmessaging.core;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.SystemTls;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** Sends requests to the servers of an access point through the light client. Thread-safe. */
public final class DriverConnection implements AutoCloseable {

  private static final int CREATE_GROUP = 200;
  private static final int GROUP_SETTINGS = 352;

  private final EscrowClient client;
  private final Wire wire;
  private final DriverSettings settings;
  private final Semaphore closed = new Semaphore(0);

  private DriverConnection(EscrowClient client, DriverSettings settings) {
    this.client = client;
    this.wire = new Wire(client);
    this.settings = settings;
  }

  /**
   * Connects to the servers.
   *
   * @throws DriverException if no server responds in time, or the server rejects the credentials
   */
  public static DriverConnection open(
      DriverSettings settings, DriverCredentials driverCredentials) {
    return open(settings, driverCredentials, DriverSettings.COMMON_ID);
  }

  /** Connects to the servers as a producer of the given group. */
  static DriverConnection open(
      DriverSettings settings, DriverCredentials driverCredentials, String producerGroup) {
    String failureText = "the client did not start";
    EscrowClient client =
        DriverErrors.translated(
            failureText,
            () -> {
              EscrowClient.Builder builder =
                  EscrowClient.at(settings.servers())
                      .name(producerGroup)
                      .timeout(Duration.ofMillis(settings.timeoutMs()));
              return driverCredentials.start(
                  SystemTls.isEnabled() ? builder.tls(SystemTls.context()) : builder);
            });
    DriverConnection connection = new DriverConnection(client, settings);
    try {
      // Any topic will do: the lookup only checks that a server responds.
      connection.brokers(ProtocolCodes.TEMPLATE_TOPIC);
      // The client's threads are daemons. This thread keeps the JVM alive for a program that only
      // answers check-backs.
      Thread alive = new Thread(connection.closed::acquireUninterruptibly, "openmessaging-running");
      alive.setDaemon(false);
      alive.start();
      return connection;
    } catch (DriverException e) {
      connection.close();
      throw e;
    }
  }

  /** Returns the underlying client, on which listeners are started. */
  public EscrowClient client() {
    return client;
  }

  Wire wire() {
    return wire;
  }

  /**
   * Returns the partitions of a topic, ordered by number.
   *
   * @throws DriverException if the topic does not exist, or no server responds
   */
  public List<QueueName> partitions(String topic) {
    List<QueueName> all = DriverErrors.translated(noRoute(topic), () -> wire.readQueues(topic));
    if (all.isEmpty() && brokers(topic).isEmpty()) {
      throw DriverErrors.of(noRoute(topic), ProtocolCodes.NO_TOPIC, "it does not exist");
    }
    return all;
  }

  /**
   * Returns the names of the brokers that host a topic, or an empty list if the topic does not
   * exist.
   *
   * @throws DriverException if no server responds
   */
  public List<String> brokers(String topic) {
    return DriverErrors.translated(noRoute(topic), () -> wire.brokers(topic));
  }

  private String noRoute(String topic) {
    return "no route to the queue " + topic + " from " + settings.servers();
  }

  /** Returns the {@code host:port} of a broker known from a topic route. */
  public String address(String broker) {
    return wire.address(broker).toString();
  }

  DriverSettings settings() {
    return settings;
  }

  /**
   * Creates the consumer group on each broker of the topic that does not create groups
   * automatically. A topic without a route is not an error, because the topic may be created later.
   */
  public void ensureConsumerGroup(String topic) {
    String group = settings.consumerGroup();
    for (String broker : brokers(topic)) {
      OutboundRequest groupQuery = new OutboundRequest(GROUP_SETTINGS).with("group", group);
      if (await(
                  "the consumer id " + group + " could not be looked up",
                  sendAsync(broker, groupQuery, Set.of(ProtocolCodes.NO_GROUP)))
              .code()
          == ProtocolCodes.NO_GROUP) {
        createGroup(broker, group);
      }
    }
  }

  /** Creates a consumer group on a broker. */
  void createGroup(String broker, String group) {
    call(
        "the consumer id " + group + " does not exist and could not be created",
        broker,
        new OutboundRequest(CREATE_GROUP)
            .withBody("{\"groupName\":" + JsonElement.quote(group) + "}"));
  }

  /**
   * Sends a request to a broker and waits for a successful response.
   *
   * @param failureText the start of the error message on failure, such as "the queue was not
   *     created"
   */
  public InboundFrame call(String failureText, String broker, OutboundRequest request) {
    return await(failureText, sendAsync(broker, request, Set.of()));
  }

  /**
   * Sends a request to any name server and waits for the response. A "not found" response is not a
   * failure.
   */
  public InboundFrame callNameServer(String failureText, OutboundRequest request) {
    return DriverErrors.translated(failureText, () -> wire.askNameServer(request, "asking"));
  }

  /** Waits for a request, which has its own timeout, and translates a failure. */
  <T> T await(String failureText, CompletableFuture<T> request) {
    return DriverErrors.translated(failureText, () -> Wire.await(request));
  }

  /**
   * Sends one request without waiting. Callbacks on the returned future must not block.
   *
   * @param acceptedCodes response codes, besides success, that are not failures
   */
  CompletableFuture<InboundFrame> sendAsync(
      String broker, OutboundRequest request, Set<Integer> acceptedCodes) {
    return wire.ask(broker, request, "the request", acceptedCodes);
  }

  @Override
  public void close() {
    client.close();
    closed.release();
  }
}
