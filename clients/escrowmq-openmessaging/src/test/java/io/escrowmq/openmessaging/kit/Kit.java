package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.server.process.ServerProcess;
import io.openmessaging.KeyValue;
import io.openmessaging.MessagingAccessPoint;
import io.openmessaging.OMS;
import io.openmessaging.ServiceLifecycle;
import io.openmessaging.consumer.Consumer;
import io.openmessaging.message.Message;
import io.openmessaging.producer.Producer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** One server for all tests, and objects of the API that are stopped when their test ends. */
final class Kit implements BeforeEachCallback, AfterEachCallback {

  /** The deadline for an expected event. */
  static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(90);

  /** The receive timeout for an expected message, in milliseconds. */
  static final long SOON = AWAIT_TIMEOUT.toMillis();

  /**
   * The receive timeout for each of several expected messages, in milliseconds. It is shorter than
   * the default lease, so that no unacknowledged message is redelivered meanwhile.
   */
  private static final long NEXT = 30_000;

  /** The receive timeout for checking that no message arrives, in milliseconds. */
  static final long A_WHILE = 1_500;

  private static final String START = Long.toString(System.currentTimeMillis(), 36);

  /** The request timeout. The driver's default of 3 s is too short on a busy machine. */
  private static final String CALL_TIMEOUT_MS = "20000";

  private static final AtomicInteger NAMES = new AtomicInteger();

  private final Deque<ServiceLifecycle> started = new ArrayDeque<>();
  private @Nullable ServerProcess server;
  private String address = "";

  private static ServerProcess start() {
    return ServerProcess.start(
        ServerProcess.newFolder("openmessaging"),
        "--escrowmq.topics.auto-create=false",
        "--escrowmq.transactions.check-first=500ms",
        "--escrowmq.transactions.check-interval=500ms");
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    String given = System.getProperty("openmessaging.address");
    if (given == null) {
      server =
          context
              .getRoot()
              .getStore(ExtensionContext.Namespace.create(Kit.class))
              .computeIfAbsent(ServerProcess.class, key -> start(), ServerProcess.class);
      address = "oms:escrow://" + server.nameServer() + "/test";
    } else {
      address = given;
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    while (!started.isEmpty()) {
      started.pop().stop();
    }
  }

  String address() {
    return address;
  }

  /** Restarts the server, unless the tests run against an external one. */
  void restartServer() {
    if (server != null) {
      server.stop();
      server.restart();
    }
  }

  /** Creates an access point with attributes, given as alternating names and values. */
  MessagingAccessPoint accessPoint(String... attributes) {
    return accessPointOf(address, attributes);
  }

  static MessagingAccessPoint accessPointOf(String address, String... attributes) {
    KeyValue values = OMS.newKeyValue().put("OPERATION_TIMEOUT", CALL_TIMEOUT_MS);
    for (int i = 0; i < attributes.length; i += 2) {
      values.put(attributes[i], attributes[i + 1]);
    }
    return OMS.getMessagingAccessPoint(address, values);
  }

  /** Returns a new unique name with the given prefix. */
  String name(String what) {
    return what + "-" + START + "-" + NAMES.incrementAndGet();
  }

  /** Creates a queue, and returns its name. */
  String queue() {
    String queue = name("queue");
    accessPoint().resourceManager().createQueue(queue);
    return queue;
  }

  /** Starts a producer or consumer, and stops it when the test ends. */
  <T extends ServiceLifecycle> T started(T service) {
    started.push(service);
    service.start();
    return service;
  }

  Producer producer() {
    return started(accessPoint().createProducer());
  }

  /** Starts a consumer that is bound to a queue without a listener. */
  Consumer consumer(String queue, String... attributes) {
    Consumer consumer = started(accessPoint(attributes).createConsumer());
    consumer.bindQueue(queue);
    return consumer;
  }

  /** Sends one message for each text. */
  static void send(Producer producer, String queue, String... bodies) {
    for (String body : bodies) {
      producer.send(producer.createMessage(queue, body.getBytes(UTF_8)));
    }
  }

  static String text(Message message) {
    return new String(message.getData(), UTF_8);
  }

  static List<String> texts(List<Message> messages) {
    return messages.stream().map(Kit::text).toList();
  }

  /**
   * Receives and acknowledges messages until none arrives for {@link #A_WHILE}, and returns their
   * bodies.
   */
  static List<String> drain(Consumer consumer) {
    return drain(consumer, 0);
  }

  /**
   * Like {@link #drain(Consumer)}, but waits longer until the expected number of messages has
   * arrived.
   */
  static List<String> drain(Consumer consumer, int expected) {
    List<String> all = new ArrayList<>();
    while (true) {
      List<Message> some = consumer.batchReceive(all.size() < expected ? NEXT : A_WHILE);
      if (some.isEmpty()) {
        return all;
      }
      some.forEach(each -> consumer.ack(each.getMessageReceipt()));
      all.addAll(texts(some));
    }
  }
}
