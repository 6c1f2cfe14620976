package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.protocol.http.ApiClient.Reply;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/** Server-sent events, and their flow control. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ServerSentEventsTest {

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(30);

  private final HttpFixture fixture = HttpFixture.with(Map.of());
  private final ApiClient client = fixture.client();

  @AfterAll
  void close() {
    fixture.close();
  }

  @Test
  void aKeysNextEventFollowsTheAcknowledgementOfThePreviousOne() throws Exception {
    for (String body : List.of("a1", "a2")) {
      client.done("messages", Map.of("topic", "keyed", "orderingKey", "a", "body", body));
    }
    try (Listener listener = new Listener(fixture, "groups/keyed/events?topic=keyed&credits=9")) {
      await().atMost(AWAIT_TIMEOUT).until(() -> !listener.messages.isEmpty());
      client.done("messages", Map.of("topic", "keyed", "orderingKey", "b", "body", "marker"));
      await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages.size() >= 2);
      String receipt = listener.messages.getFirst().path("receipt").asString();
      client.done("groups/keyed/ack", Map.of("receipts", List.of(receipt)));
      await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages.size() == 3);
      assertThat(listener.messages)
          .map(it -> it.path("body").asString())
          .containsExactly("a1", "marker", "a2");
    }
  }

  /** A consumer that records the events until it is closed. */
  static final class Listener implements AutoCloseable {

    final List<JsonNode> messages = new CopyOnWriteArrayList<>();
    private final Socket socket;
    private final Thread thread;

    Listener(HttpFixture fixture, String path) throws IOException {
      this(fixture.address(), path);
    }

    Listener(InetSocketAddress address, String path) throws IOException {
      socket = new Socket(address.getAddress(), address.getPort());
      socket
          .getOutputStream()
          .write(("GET /api/v1/" + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(UTF_8));
      BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
      assertThat(in.readLine()).isEqualTo("HTTP/1.1 200 OK");
      assertThat(in.readLine()).isEqualTo("content-type: text/event-stream");
      assertThat(List.of(in.readLine(), in.readLine()))
          .as("nginx buffers events without this header")
          .contains("X-Accel-Buffering: no");
      thread = Thread.ofVirtual().start(() -> read(in));
    }

    /** Each event is a chunk of its own, so that its lines are whole. */
    private void read(BufferedReader in) {
      try {
        in.lines()
            .filter(line -> line.startsWith("data: "))
            .forEach(line -> messages.add(ApiClient.JSON.readTree(line.substring(6))));
      } catch (UncheckedIOException e) {
        // It was closed.
        return;
      }
    }

    boolean hasEnded() {
      return !thread.isAlive();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  private void send(String topic, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      assertThat(client.raw("messages?topic=" + topic, ("m" + i).getBytes(UTF_8)).status())
          .isEqualTo(201);
    }
  }

  private void word(String group, String word, JsonNode message) throws Exception {
    Reply reply =
        client.post(
            "groups/" + group + "/" + word,
            "{\"receipts\":[\"" + message.path("receipt").asString() + "\"]}");
    assertThat(reply.status()).as("%s", reply).isEqualTo(200);
  }

  @Test
  void aWordAboutAMessageMakesRoomForTheNext() throws Exception {
    send("pushed", 5);
    try (Listener listener = new Listener(fixture, "groups/g/events?topic=pushed&credits=2")) {
      await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages.size() == 2);
      word("g", "ack", listener.messages.get(0));
      await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages.size() == 3);
      word("g", "ack", listener.messages.get(1));
      word("g", "ack", listener.messages.get(2));
      await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages.size() == 5);
      assertThat(listener.messages.stream().map(it -> it.path("body").asString()).distinct())
          .hasSize(5);
    }
  }

  /** The backlog is 25 times the memory for unsent responses, and the credits cover all of it. */
  @Test
  void aBacklogIsLeasedOnlyAsFastAsItIsRead() throws Exception {
    try (HttpFixture small = HttpFixture.with(Map.of("max-unsent-size", "1000000"));
        Socket socket = new Socket()) {
      small.store("backlog", 250, "x".repeat(100_000));
      socket.setReceiveBufferSize(16 * 1024);
      socket.connect(small.address());
      String path = "/api/v1/groups/g/events?topic=backlog&credits=1000&leaseMs=600000";
      socket
          .getOutputStream()
          .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(UTF_8));
      BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));

      List<Long> unsent =
          in.lines()
              .filter(line -> line.startsWith("data: "))
              .limit(250)
              .map(_ -> small.statistic("answers-unsent-bytes"))
              .toList();

      assertThat(unsent).hasSize(250).allMatch(bytes -> bytes < 500_000);
    }
  }

  @Test
  void theEndOfItsTimeMakesRoomToo() throws Exception {
    send("slow", 1);
    String path = "groups/g/events?topic=slow&credits=1&leaseMs=1000";
    try (Listener listener = new Listener(fixture, path)) {
      await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages.size() >= 2);
      assertThat(listener.messages.get(1).path("attempt").asInt()).isEqualTo(2);
    }
  }

  @Test
  void whatIsWrongIsSaidBeforeTheFirstEvent() throws Exception {
    assertThat(client.get("groups/g/events?topic=nowhere").status()).isEqualTo(404);
    assertThat(client.get("groups/g/events").status()).isEqualTo(400);
    assertThat(client.get("groups/g/events?topic=t&ordered=yes").status()).isEqualTo(400);
    send("known", 1);
    assertThat(client.get("groups/g/events?topic=known&filterType=SQL92&filter=a+%3E").text("code"))
        .isEqualTo("FILTER_INVALID");
  }

  @Test
  void aServerThatStopsEndsTheStream() throws Exception {
    try (HttpFixture stopping = HttpFixture.with(Map.of())) {
      assertThat(stopping.client().raw("messages?topic=t", new byte[1]).status()).isEqualTo(201);
      try (Listener listener = new Listener(stopping, "groups/g/events?topic=t")) {
        await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages.size() == 1);
        stopping.server.drain(AWAIT_TIMEOUT);
        await().atMost(AWAIT_TIMEOUT).until(listener::hasEnded);
      }
    }
  }
}
