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

/** Requests to the servers of an access point, through the light client. Thread-safe. */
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
   * Connects.
   *
   * @throws DriverException if no server answers in time, or it does not know the user
   */
  public static Connection open(DriverSettings settings, Signer signer) {
    return open(settings, signer, DriverSettings.COMMON_ID);
  }

  /** The same for a producer with this id. */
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
      // Any topic does: what counts is that there is an answer.
      connection.brokers(Codes.TEMPLATE_TOPIC);
      // The client's threads do not keep a program alive, and one that only answers checks has
      // none.
      Thread alive = new Thread(connection.closed::acquireUninterruptibly, "openmessaging-running");
      alive.setDaemon(false);
      alive.start();
      return connection;
    } catch (DriverException e) {
      connection.close();
      throw e;
    }
  }

  /** For listeners. */
  public EscrowClient client() {
    return client;
  }

  Wire wire() {
    return wire;
  }

  /**
   * The partitions of a topic, in the order of their numbers.
   *
   * @throws DriverException if there is no such topic, or no answer
   */
  public List<QueueName> partitions(String topic) {
    List<QueueName> all = Faults.translated(noRoute(topic), () -> wire.readQueues(topic));
    if (all.isEmpty() && brokers(topic).isEmpty()) {
      throw Faults.of(noRoute(topic), Codes.NO_TOPIC, "it does not exist");
    }
    return all;
  }

  /**
   * The names of the brokers that have a topic; none if there is no such topic.
   *
   * @throws DriverException if there is no answer
   */
  public List<String> brokers(String topic) {
    return Faults.translated(noRoute(topic), () -> wire.brokers(topic));
  }

  private String noRoute(String topic) {
    return "no route to the queue " + topic + " from " + settings.servers();
  }

  /** {@code host:port} of a broker that a route has named. */
  public String address(String broker) {
    return wire.address(broker).toString();
  }

  /** Milliseconds for one request. */
  public int timeoutMs() {
    return settings.timeoutMs();
  }

  /**
   * Makes a consumer's id known to the brokers of a topic that create none by themselves. A topic
   * without a place is subscribed to all the same: it may come later.
   */
  public void introduce(String topic, String group) {
    for (String broker : brokers(topic)) {
      Request known = new Request(GROUP_SETTINGS).with("group", group);
      if (await(
                  "the consumer id " + group + " is not known",
                  start(broker, known, Set.of(Codes.NO_GROUP)))
              .code()
          == Codes.NO_GROUP) {
        createGroup(broker, group);
      }
    }
  }

  /** Makes a consumer's id known to a broker. */
  void createGroup(String broker, String group) {
    call(
        "the consumer id " + group + " is new, and was not accepted",
        broker,
        new Request(CREATE_GROUP).withBody("{\"groupName\":" + Json.quote(group) + "}"));
  }

  /**
   * Asks a broker, and waits until that has succeeded.
   *
   * @param what was not done, if it fails: "the queue was not created"
   */
  public Frame call(String what, String broker, Request request) {
    return await(what, start(broker, request, Set.of()));
  }

  /** The same with any name server; that it has no such value is no failure. */
  public Frame callNameServer(String what, Request request) {
    return Faults.translated(what, () -> wire.askNameServer(request, "asking"));
  }

  /** Waits for what ends by itself. */
  <T> T await(String what, CompletableFuture<T> request) {
    return Faults.translated(what, () -> Wire.await(request));
  }

  /**
   * Sends one request. What is attached to its answer must not block.
   *
   * @param others codes that are no failure either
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
