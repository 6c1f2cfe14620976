package io.escrowmq.openmessaging.core;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Json;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.SystemTls;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/**
 * Sends requests to the servers of an access point through the light client. Thread-safe.
 */
public final class Connection implements AutoCloseable {

  private static final int CREATE_GROUP = 200;
  private static final int GROUP_SETTINGS = 352;

  private final EscrowClient client;
  private final Wire wire;
  private final DriverSettings settings;
  private final Semaphore closed = new Semaphore(0);

  private Connection(EscrowClient client, DriverSettings settings) {
    this.client = client;
    this.wire = new Wire(client);
    this.settings = settings;
  }

  /**
   * Connects to the servers.
   * @throws DriverException if no server responds in time, or the server rejects the credentials
   */
  public static Connection open(DriverSettings settings, Signer signer) {
    return open(settings, signer, DriverSettings.COMMON_ID);
  }

  /**
   * Connects to the servers as a producer of the given group.
   */
  static Connection open(DriverSettings settings, Signer signer, String producerGroup) {
    String what = "the client did not start";
    EscrowClient client =
        Faults.translated(
            what,
            () -> {
              EscrowClient.Builder builder =
                  EscrowClient.at(settings.servers())
                      .name(producerGroup)
                      .timeout(Duration.ofMillis(settings.timeoutMs()));
              return signer.start(
                  SystemTls.isEnabled() ? builder.tls(SystemTls.context()) : builder);
            });
    Connection connection = new Connection(client, settings);
    try {
      // Any topic will do: the lookup only checks that a server responds.
      connection.brokers(Codes.TEMPLATE_TOPIC);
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

  /**
   * Returns the underlying client, on which listeners are started.
   */
  public EscrowClient client() {
    return client;
  }

  Wire wire() {
    return wire;
  }

  /**
   * Returns the partitions of a topic, ordered by number.
   * @throws DriverException if the topic does not exist, or no server responds
   */
  public List<QueueName> partitions(String topic) {
    List<QueueName> all = Faults.translated(noRoute(topic), () -> wire.readQueues(topic));
    if (all.isEmpty() && brokers(topic).isEmpty()) {
      throw Faults.of(noRoute(topic), Codes.NO_TOPIC, "it does not exist");
    }
    return all;
  }

  /**
   * Returns the names of the brokers that host a topic, or an empty list if the topic does not exist.
   * @throws DriverException if no server responds
   */
  public List<String> brokers(String topic) {
    return Faults.translated(noRoute(topic), () -> wire.brokers(topic));
  }

  private String noRoute(String topic) {
    return "no route to the queue " + topic + " from " + settings.servers();
  }

  /**
   * Returns the {@code host:port} of a broker known from a topic route.
   */
  public String address(String broker) {
    return wire.address(broker).toString();
  }

  /**
   * Returns the request timeout in milliseconds.
   */
  public int timeoutMs() {
    return settings.timeoutMs();
  }

  /**
   * Creates the consumer group on each broker of the topic that does not create groups automatically. A topic without a route is not an error, because the topic may be created later.
   */
  public void introduce(String topic, String group) {
    for (String broker : brokers(topic)) {
      Request known = new Request(GROUP_SETTINGS).with("group", group);
      if (await(
                  "the consumer id " + group + " could not be looked up",
                  start(broker, known, Set.of(Codes.NO_GROUP)))
              .code()
          == Codes.NO_GROUP) {
        createGroup(broker, group);
      }
    }
  }

  /**
   * Creates a consumer group on a broker.
   */
  void createGroup(String broker, String group) {
    call(
        "the consumer id " + group + " does not exist and could not be created",
        broker,
        new Request(CREATE_GROUP).withBody("{\"groupName\":" + Json.quote(group) + "}"));
  }

  /**
   * Sends a request to a broker and waits for a successful response.
   * @param what the start of the error message on failure, such as "the queue was not created"
   */
  public Frame call(String what, String broker, Request request) {
    return await(what, start(broker, request, Set.of()));
  }

  /**
   * Sends a request to any name server and waits for the response. A "not found" response is not a failure.
   */
  public Frame callNameServer(String what, Request request) {
    return Faults.translated(what, () -> wire.askNameServer(request, "asking"));
  }

  /**
   * Waits for a request, which has its own timeout, and translates a failure.
   */
  <T> T await(String what, CompletableFuture<T> request) {
    return Faults.translated(what, () -> Wire.await(request));
  }

  /**
   * Sends one request without waiting. Callbacks on the returned future must not block.
   * @param others response codes, besides success, that are not failures
   */
  CompletableFuture<Frame> start(String broker, Request request, Set<Integer> others) {
    return wire.ask(broker, request, "the request", others);
  }

  @Override
  public void close() {
    client.close();
    closed.release();
  }
}
