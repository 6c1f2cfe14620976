package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/** Consumers that receive and acknowledge messages on one WebSocket. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SocketIT {

  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  private final HttpClient http = HttpClient.newHttpClient();

  /** The clock does not advance, so that no expiring lease returns a credit to a consumer. */
  private final HttpFixture fixture = HttpFixture.with(Map.of(), new ManualTimeSource());

  private final ApiClient client = fixture.client();

  @AfterAll
  void close() {
    http.close();
    fixture.close();
  }

  /** Records the received JSON frames and the close status. */
  private static final class RecordingListener implements WebSocket.Listener {

    final List<JsonNode> received = new CopyOnWriteArrayList<>();
    final CompletableFuture<Integer> closed = new CompletableFuture<>();
    private final StringBuilder text = new StringBuilder();

    @Override
    public CompletionStage<?> onText(WebSocket socket, CharSequence data, boolean last) {
      text.append(data);
      if (last) {
        received.add(ApiClient.JSON.readTree(text.toString()));
        text.setLength(0);
      }
      socket.request(1);
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
      closed.complete(status);
      return CompletableFuture.completedFuture(null);
    }

    List<JsonNode> messages() {
      return received.stream().filter(it -> it.has("receipt")).toList();
    }
  }

  private CompletableFuture<WebSocket> open(
      String path, RecordingListener listener, String origin) {
    WebSocket.Builder builder = http.newWebSocketBuilder();
    if (!origin.isEmpty()) {
      builder.header("Origin", origin);
    }
    return builder.buildAsync(
        URI.create("ws://127.0.0.1:" + fixture.address().getPort() + "/api/v1/" + path), listener);
  }

  private static void say(WebSocket socket, String text) {
    WebSocket _ = socket.sendText(text, true).join();
  }

  private static String receipt(JsonNode message) {
    return "[\"" + message.path("receipt").asString() + "\"]";
  }

  @Test
  void aConsumerHearsAndAnswers() throws Exception {
    for (int i = 0; i < 4; i++) {
      byte[] body = ("m" + i).getBytes(UTF_8);
      assertThat(client.raw("messages?topic=talk", body).status()).isEqualTo(201);
    }
    RecordingListener listener = new RecordingListener();
    WebSocket socket = open("groups/g/socket?topic=talk&credits=1", listener, "").join();
    await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages().size() == 1);
    say(socket, "{\"ack\":" + receipt(listener.messages().get(0)) + "}");
    await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages().size() == 2);
    say(socket, "{\"credits\":1}");
    await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages().size() == 3);
    say(socket, "{\"dead\":" + receipt(listener.messages().get(1)) + "}");
    await().atMost(AWAIT_TIMEOUT).until(() -> listener.messages().size() == 4);
    say(socket, "{\"extend\":" + receipt(listener.messages().get(2)) + ",\"leaseMs\":120000}");
    say(socket, "{\"forget\":1}");
    say(socket, "nonsense");
    await().atMost(AWAIT_TIMEOUT).until(() -> listener.received.size() == 10);
    assertThat(listener.received.stream().filter(it -> !it.has("receipt")).map(SocketIT::summary))
        .containsExactly(
            "[\"DONE\"]", "1", "[\"DONE\"]", "[\"DONE\"]", "INVALID_PARAMETER", "INVALID_REQUEST");
    WebSocket _ = socket.sendClose(WebSocket.NORMAL_CLOSURE, "").join();
    assertThat(listener.closed.get(AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isEqualTo(WebSocket.NORMAL_CLOSURE);
  }

  /** Otherwise the unread pongs would fill the memory. */
  @Test
  void whoPingsAndReadsNothingIsReadNoFurther() throws Exception {
    assertThat(client.raw("messages?topic=ping", new byte[1]).status()).isEqualTo(201);
    String head =
        String.join(
            "\r\n",
            "GET /api/v1/groups/g/socket?topic=ping HTTP/1.1",
            "Host: localhost",
            "Connection: Upgrade",
            "Upgrade: websocket",
            "Sec-WebSocket-Version: 13",
            "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
            "",
            "");
    try (SocketChannel socket = SocketChannel.open()) {
      socket.setOption(StandardSocketOptions.SO_RCVBUF, 4_096);
      boolean _ = socket.connect(fixture.address());
      int _ = socket.write(ByteBuffer.wrap(head.getBytes(UTF_8)));
      ByteBuffer answer = ByteBuffer.allocate("HTTP/1.1 101".length());
      while (answer.hasRemaining()) {
        assertThat(socket.read(answer)).isPositive();
      }
      assertThat(new String(answer.array(), UTF_8)).isEqualTo("HTTP/1.1 101");
      socket.configureBlocking(false);
      ByteBuffer pings = pings(1_000);
      // StreamingResponseTest shows that the server stops reading for as long as pongs are unread.
      await()
          .atMost(AWAIT_TIMEOUT)
          .until(() ->
              writeUntilBlocked(pings, socket) == 0
                  && fixture.statistic("answers-unsent-bytes") > 30_000);
      assertThat(fixture.statistic("answers-unsent-bytes")).isLessThan(2_000_000);
    }
  }

  /** Returns ping frames of the maximum length, masked with zeros. */
  private static ByteBuffer pings(int count) {
    ByteBuffer pings = ByteBuffer.allocate(count * (6 + 125));
    for (int i = 0; i < count; i++) {
      pings.put((byte) 0x89).put((byte) (0x80 | 125)).put(new byte[4 + 125]);
    }
    return pings.flip();
  }

  /**
   * Writes the buffer repeatedly until the socket would block, and returns the number of bytes
   * written.
   */
  private static int writeUntilBlocked(ByteBuffer endless, SocketChannel socket)
      throws IOException {
    int all = 0;
    for (int i = 0; i < 100; i++) {
      if (!endless.hasRemaining()) {
        endless.rewind();
      }
      int written = socket.write(endless);
      if (written == 0) {
        return all;
      }
      all += written;
    }
    return all;
  }

  private static String summary(JsonNode answer) {
    JsonNode said = answer.has("outcomes") ? answer.path("outcomes") : answer.path("credits");
    return answer.has("code") ? answer.path("code").asString() : said.toString();
  }

  @Test
  void onlyAWebSocketOfOnesOwnIsOpened() throws Exception {
    assertThat(client.raw("messages?topic=own", new byte[1]).status()).isEqualTo(201);
    assertThat(client.get("groups/g/socket?topic=own").status()).isEqualTo(426);
    assertThatThrownBy(() ->
            open("groups/g/socket?topic=own", new RecordingListener(), "http://evil.example")
                .join())
        .hasCauseInstanceOf(WebSocketHandshakeException.class);
  }
}
