package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import io.openmessaging.api.LifeCycle;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessagingAccessPoint;
import io.openmessaging.api.OMS;
import io.openmessaging.api.OMSBuiltinKeys;
import io.openmessaging.api.Producer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Collection;
import java.util.Deque;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;

/** One server for all tests, and objects of the API that are shut down when their test ends. */
final class Kit implements BeforeEachCallback, AfterEachCallback {

  /** The deadline for an expected event. */
  static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  /** How long a test checks that an event does not happen. */
  static final Duration A_WHILE = Duration.ofMillis(1_500);

  /** The request timeout. The driver's default of 3 s is too short on a busy machine. */
  static final String CALL_TIMEOUT_MS = "20000";

  static final String USER = "operator";
  static final String SECRET = "operator-secret";

  private static final String START = Long.toString(System.currentTimeMillis(), 36);
  private static final AtomicInteger NAMES = new AtomicInteger();

  private final Deque<LifeCycle> started = new ArrayDeque<>();
  private ServerProcess server;

  private static ServerProcess start() {
    return ServerProcess.start(
        ServerProcess.newFolder("openmessaging"),
        "--escrowmq.topics.auto-create=false",
        "--escrowmq.transactions.check-first=500ms",
        "--escrowmq.transactions.check-interval=500ms",
        "--escrowmq.security.enabled=true",
        "--escrowmq.security.admin-user=" + USER,
        "--escrowmq.security.admin-secret=" + SECRET);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    server =
        context
            .getRoot()
            .getStore(Namespace.create(Kit.class))
            .computeIfAbsent(ServerProcess.class, key -> start(), ServerProcess.class);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    while (!started.isEmpty()) {
      started.pop().shutdown();
    }
  }

  String endpoint() {
    return server.nameServer();
  }

  /** Creates an access point through the API's builder, as an application does. */
  MessagingAccessPoint accessPoint() {
    return accessPoint(SECRET);
  }

  MessagingAccessPoint accessPoint(String secret) {
    Properties properties = credentials(secret);
    properties.setProperty("OPERATION_TIMEOUT", CALL_TIMEOUT_MS);
    return OMS.builder()
        .driver("escrow")
        .endpoint(server.nameServer())
        .region("test")
        .withCredentials(properties)
        .build();
  }

  static Properties credentials(String secret) {
    return properties(OMSBuiltinKeys.ACCESS_KEY, USER, OMSBuiltinKeys.SECRET_KEY, secret);
  }

  /** Creates properties from alternating names and values. */
  static Properties properties(String... values) {
    Properties properties = new Properties();
    for (int i = 0; i < values.length; i += 2) {
      properties.setProperty(values[i], values[i + 1]);
    }
    return properties;
  }

  /** Creates properties with a new group id, and with the given alternating names and values. */
  Properties group(String... values) {
    Properties properties = properties(values);
    properties.setProperty("GROUP_ID", name("group"));
    return properties;
  }

  /** Returns a new unique name with the given prefix. */
  String name(String what) {
    return what + "-" + START + "-" + NAMES.incrementAndGet();
  }

  /** Creates a topic, and returns its name. */
  String topic(int partitions) {
    String topic = name("topic");
    partitions(topic, partitions);
    return topic;
  }

  /** Creates a topic or changes its partition count, through the REST API. */
  void partitions(String topic, int count) {
    String login = Base64.getEncoder().encodeToString((USER + ":" + SECRET).getBytes(UTF_8));
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server.http() + "/api/v1/topics/" + topic))
            .header("Authorization", "Basic " + login)
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString("{\"queues\":" + count + "}"))
            .build();
    try {
      HttpResponse<String> answer =
          HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
      assertThat(answer.statusCode()).as(answer.body()).isBetween(200, 201);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Starts a producer or consumer, and shuts it down when the test ends. */
  <T extends LifeCycle> T started(T service) {
    started.push(service);
    service.start();
    return service;
  }

  Producer producer() {
    return started(accessPoint().createProducer(new Properties()));
  }

  static Message message(String topic, String body) {
    return new Message(topic, "", body.getBytes(UTF_8));
  }

  static void send(Producer producer, String topic, String... bodies) {
    for (String body : bodies) {
      producer.send(message(topic, body));
    }
  }

  static String text(Message message) {
    return new String(message.getBody(), UTF_8);
  }

  /** Waits until exactly these bodies have been received, in any order. */
  static void awaitReceived(Collection<String> received, String... bodies) {
    await()
        .atMost(AWAIT_TIMEOUT)
        .untilAsserted(() -> assertThat(received).containsExactlyInAnyOrder(bodies));
  }

  /** Asserts that the received bodies stay exactly these for {@link #A_WHILE}. */
  static void assertStays(Collection<String> received, String... bodies) {
    await()
        .during(A_WHILE)
        .atMost(AWAIT_TIMEOUT)
        .untilAsserted(() -> assertThat(received).containsExactlyInAnyOrder(bodies));
  }
}
