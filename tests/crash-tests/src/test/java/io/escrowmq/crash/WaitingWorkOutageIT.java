package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.SequencePublisher;
import io.escrowmq.dev.mqtt.SequenceSubscriber;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.Step;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.ShardedCluster;
import io.escrowmq.server.process.SimulatedLine;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Devices, an outbox, sagas and REST transactions run while each of two databases is down in turn.
 * Each continues or reports that it waits, and is recounted afterwards. Each sender repeats a
 * number until it is acknowledged, so every number must be stored exactly once.
 */
@Tag("campaign")
final class WaitingWorkOutageIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final List<String> TOPICS = List.of("coap", "relayed", "rest");
  private static final Saga<String> SAGA =
      Saga.of("transfer", String.class).step("debit", it -> it).step("credit", it -> it);
  private static final OutboxTable OUTBOX = OutboxTable.create();
  private static final int SERVER_UNAVAILABLE = 0x88;
  private static final int COAP_CHANGED = 0x44;

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final HttpClient http = HttpClient.newHttpClient();
  private final ScheduledExecutorService load = Executors.newScheduledThreadPool(5);
  private final Map<String, AtomicInteger> acknowledged = new ConcurrentHashMap<>();
  private final Map<String, List<String>> received = new ConcurrentHashMap<>();
  private final Set<String> completedSagas = ConcurrentHashMap.newKeySet();
  private final List<Exception> failures = new CopyOnWriteArrayList<>();
  private final AtomicInteger coapIds = new AtomicInteger();
  private int coapPort;
  private final HikariDataSource application = new HikariDataSource();
  private ShardedCluster cluster;

  /** One attempt to send a number. */
  private interface Sender {
    boolean isAcknowledged(int number) throws Exception;
  }

  @AfterEach
  void stop() throws Exception {
    load.shutdownNow();
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  private <T extends AutoCloseable> T closing(T resource) {
    resources.push(resource);
    return resource;
  }

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void everythingArrivesOnceAfterBothOutages() throws Exception {
    DevPostgres home = closing(DevPostgres.start());
    DevPostgres second = closing(DevPostgres.start());
    String address = URI.create(second.url("mq").substring("jdbc:".length())).getAuthority();
    SimulatedLine line = closing(new SimulatedLine(() -> address));
    // The application bypasses the line, so its database is always up.
    createApplication(second.url("app"));
    startCluster(home.url("mq"), second.url("mq").replace(address, line.address()));
    closing(home::resume);
    closing(line::restore);
    SequenceSubscriber subscriber =
        closing(
            new SequenceSubscriber(this::anyMqtt, ConnectBuilder.of("s").durable(), "plant/#", 2));
    subscriber.start();
    await("the subscription", subscriber::isSubscribed);
    SequencePublisher publisher =
        closing(
            new SequencePublisher(this::anyMqtt, ConnectBuilder.of("p").durable(), "plant/a", 2));
    publisher.throttleAfter(0);
    publisher.start();
    startLoad();
    awaitProgress("mqtt", publisher::acknowledged);
    TOPICS.forEach(this::awaitDeliveries);
    awaitProgress("sagas", completedSagas::size);

    line.cut();
    awaitOutage("second");
    awaitProgress("mqtt", publisher::acknowledged);
    TOPICS.forEach(this::awaitDeliveries);
    line.restore();
    await("the return of second", () -> !get("cluster").contains("\"served\":false"));

    home.pause();
    awaitOutage("home");
    assertWaitsForHome();
    awaitDeliveries("relayed");
    home.resume();
    awaitProgress("mqtt", publisher::acknowledged);
    TOPICS.forEach(this::awaitDeliveries);
    awaitProgress("sagas", completedSagas::size);

    int published = publisher.finish();
    await("the last device message", () -> subscriber.has("plant/a", published - 1));
    assertThat(subscriber.numbers("plant/a"))
        .isEqualTo(IntStream.range(0, published).boxed().toList());
    assertThat(List.of(publisher.faults(), subscriber.faults())).containsOnly(List.of());
    recount();
  }

  private void createApplication(String url) throws SQLException {
    closing(application).setJdbcUrl(url);
    execute("create schema app");
    try (Connection connection = application.getConnection()) {
      for (String ddl :
          TableSchema.DEFAULT.statements(DatabaseVendor.of(connection), ApplicationTable.OUTBOX)) {
        execute(ddl);
      }
    }
    execute(
        "create table effect (what text);"
            + TableSchema.DEFAULT.script(
                DatabaseVendor.POSTGRESQL,
                ApplicationTable.STEP,
                ApplicationTable.INBOX_CHECKPOINT));
  }

  private void startCluster(String homeUrl, String secondUrl) throws Exception {
    try (DatagramSocket free = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      coapPort = free.getLocalPort();
    }
    cluster =
        closing(
            ShardedCluster.startOnTwoDatabases(
                ServerProcess.newFolder("waiting-work").resolve("server"),
                homeUrl,
                secondUrl,
                3,
                List.of(
                    "--escrowmq.mqtt.port=0",
                    "--escrowmq.coap.enabled=true",
                    "--escrowmq.coap.port=" + coapPort)));
    for (String topic : List.of("plant", "coap")) {
      createTopic(topic, "escrowmq-0");
    }
    for (String topic : List.of("relayed", "rest", "debit", "credit")) {
      createTopic(topic, "all");
    }
  }

  private void createTopic(String name, String brokers) {
    String topic = "{\"name\":\"%s\",\"queues\":2,\"brokers\":[\"%s\"]}".formatted(name, brokers);
    Awaitility.await(name)
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          HttpResponse<String> response = request("POST", "topics", topic);
          assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
        });
  }

  private void startLoad() {
    EscrowClient client = connect();
    closing(OutboxRelay.start("app", application, OUTBOX, client));
    listen(client, "readers", received);
    EscrowSagas sagas = new EscrowSagas(client, SagaServiceMain.TEXTS);
    for (String name : List.of("debit", "credit")) {
      sagas.serve(
          Step.of(
                  name,
                  String.class,
                  String.class,
                  (key, call) -> {
                    try (Statement sql = call.connection().createStatement()) {
                      sql.execute("insert into effect values ('" + name + " " + key + "')");
                    }
                    return key;
                  })
              .nothingToUndo(),
          application);
    }
    sagas.serve(SAGA);
    client.listen(
        Listening.to(SAGA.endTopic(), "audit").byQueue(),
        message -> {
          SagaEnd end = SagaEnd.parse(message.text());
          if (end.complete()) {
            completedSagas.add(end.key());
          }
        });
    repeat("sagas", number -> startSaga(sagas, Integer.toString(number)));
    repeat("coap", number -> postCoap(number) == COAP_CHANGED);
    repeat("rest", this::commitOverRest);
    repeat("relayed", this::commitToOutbox);
  }

  private EscrowClient connect() {
    String servers =
        cluster.servers().stream().map(ServerProcess::nameServer).collect(joining(";"));
    return closing(EscrowClient.at(servers).start());
  }

  /** A redelivery has the same position, so only a message that was stored twice counts twice. */
  private static void listen(EscrowClient client, String group, Map<String, List<String>> texts) {
    Set<List<Object>> positions = ConcurrentHashMap.newKeySet();
    for (String topic : TOPICS) {
      texts.put(topic, new CopyOnWriteArrayList<>());
      client.listen(
          Wire.inQueueOrder(Listening.to(topic, group + "-" + topic)),
          it -> {
            if (positions.add(List.of(topic, it.text(), it.queue(), it.offset()))) {
              texts.get(topic).add(it.text());
            }
          });
    }
  }

  private void repeat(String name, Sender sender) {
    AtomicInteger count = acknowledged.computeIfAbsent(name, _ -> new AtomicInteger());
    Runnable attempt =
        () -> {
          try {
            if (sender.isAcknowledged(count.get())) {
              count.incrementAndGet();
            }
          } catch (Exception e) {
            failures.add(e);
          }
        };
    var _ = load.scheduleWithFixedDelay(attempt, 0, 300, TimeUnit.MILLISECONDS);
  }

  private static boolean startSaga(EscrowSagas sagas, String key) {
    try {
      sagas.start(SAGA, key, key);
      return true;
    } catch (ClientException _) {
      return false;
    }
  }

  private boolean commitToOutbox(int number) throws SQLException {
    try (Connection connection = application.getConnection()) {
      connection.setAutoCommit(false);
      OUTBOX.send(connection, Outgoing.to("relayed", Integer.toString(number)));
      connection.commit();
      return true;
    }
  }

  private HttpResponse<String> openOverRest(String key) throws Exception {
    return request("POST", "transactions", "{\"group\":\"g\",\"key\":\"" + key + "\"}");
  }

  private boolean commitOverRest(int number) throws Exception {
    HttpResponse<String> opened = openOverRest("k" + number);
    if (!succeeded(opened)) {
      return opened.body().contains("already committed");
    }
    String path = "transactions/" + opened.body().replaceAll(".*\"id\":\"(\\w+)\".*", "$1");
    String message =
        "{\"group\":\"g\",\"sequence\":0,\"topic\":\"rest\",\"body\":\"%s\"}".formatted(number);
    return succeeded(request("POST", path + "/messages", message))
        && succeeded(request("POST", path + "/commit", "{\"group\":\"g\",\"messages\":[0]}"));
  }

  private static boolean succeeded(HttpResponse<String> response) {
    return response.statusCode() / 100 == 2;
  }

  /** Sends a confirmable {@code POST /t/coap?k=NUMBER}; returns the response code, or 0. */
  private int postCoap(int number) throws IOException {
    byte[] text = Integer.toString(number).getBytes(US_ASCII);
    ByteBuffer packet = ByteBuffer.allocate(512);
    packet.put((byte) 0x40).put((byte) 0x02).putShort((short) coapIds.incrementAndGet());
    packet.put((byte) 0xB1).put((byte) 't').put((byte) 0x04).put("coap".getBytes(US_ASCII));
    packet.put((byte) (0x42 + text.length)).put("k=".getBytes(US_ASCII)).put(text);
    packet.put((byte) 0xFF).put(text);
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(3_000);
      socket.send(
          new DatagramPacket(
              packet.array(), packet.position(), InetAddress.getLoopbackAddress(), coapPort));
      do {
        socket.receive(new DatagramPacket(packet.array(), packet.capacity()));
      } while (packet.get(1) == 0); // an empty acknowledgement precedes a separate response
      return Byte.toUnsignedInt(packet.get(1));
    } catch (SocketTimeoutException _) {
      return 0;
    }
  }

  private void assertWaitsForHome() throws Exception {
    assertThat(get("overview")).contains("Sagas, devices");
    HttpResponse<String> opened = openOverRest("never sent");
    assertThat(opened.statusCode()).as(opened.body()).isEqualTo(503);
    assertThat(opened.body()).contains("database home");
    for (ServerProcess server : cluster.servers()) {
      try (MqttTestClient device =
          MqttTestClient.connect(DeviceCampaignIT.addressOf(server), ConnectBuilder.of("late"))) {
        assertThat(device.expect(ServerPacket.CONNACK).code()).isEqualTo(SERVER_UNAVAILABLE);
      }
    }
  }

  private void recount() throws SQLException {
    load.shutdown();
    await("the last send", load::isTerminated);
    assertThat(failures).isEmpty();
    Map<String, List<String>> stored = new ConcurrentHashMap<>();
    listen(connect(), "recount", stored);
    for (String topic : TOPICS) {
      await("the recount of " + topic, () -> stored.get(topic).containsAll(numbersOf(topic)));
    }
    await("the end of all sagas", () -> completedSagas.containsAll(numbersOf("sagas")));
    stored.forEach((topic, texts) -> assertThat(texts).as(topic).doesNotHaveDuplicates());
    assertThat(effects())
        .doesNotHaveDuplicates()
        .containsAll(numbersOf("sagas").stream().map(it -> "debit " + it).toList())
        .containsAll(numbersOf("sagas").stream().map(it -> "credit " + it).toList());
    System.out.println("acknowledged and found once: " + acknowledged);
  }

  private List<String> numbersOf(String sender) {
    return IntStream.range(0, acknowledged.get(sender).get()).mapToObj(Integer::toString).toList();
  }

  private List<String> effects() throws SQLException {
    List<String> effects = new ArrayList<>();
    try (Connection connection = application.getConnection();
        Statement sql = connection.createStatement();
        ResultSet rows = sql.executeQuery("select what from effect")) {
      while (rows.next()) {
        effects.add(rows.getString(1));
      }
    }
    return effects;
  }

  private boolean execute(String statements) throws SQLException {
    try (Connection connection = application.getConnection();
        Statement sql = connection.createStatement()) {
      sql.execute(statements);
      return true;
    }
  }

  private InetSocketAddress anyMqtt() {
    return DeviceCampaignIT.addressOf(anyServer());
  }

  private ServerProcess anyServer() {
    return cluster.servers().get(ThreadLocalRandom.current().nextInt(cluster.servers().size()));
  }

  private void awaitOutage(String database) {
    String reason = "\"reason\":\"database " + database;
    await(
        "the outage of " + database,
        () ->
            cluster.servers().stream().allMatch(it -> it.get("/api/v1/cluster").contains(reason)));
  }

  /** Waits for ten messages that were sent after this call. */
  private void awaitDeliveries(String topic) {
    int first = acknowledged.get(topic).get() + 1;
    await(
        "new messages of " + topic,
        () ->
            received.get(topic).stream().filter(it -> Integer.parseInt(it) >= first).count() >= 10);
  }

  private static void awaitProgress(String work, IntSupplier count) {
    int before = count.getAsInt();
    await("progress of " + work, () -> count.getAsInt() >= before + 10);
  }

  private String get(String path) throws Exception {
    return request("GET", path, "").body();
  }

  private HttpResponse<String> request(String method, String path, String json) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create(anyServer().http() + "/api/v1/" + path))
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static void await(String wish, Callable<Boolean> condition) {
    long startNanos = System.nanoTime();
    Awaitility.await(wish).atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).until(condition);
    System.out.printf("%s: %d ms%n", wish, (System.nanoTime() - startNanos) / 1_000_000);
  }
}
