package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.http.ApiClient.Reply;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** HTTP/1.1 connections: malformed, pipelined, slow and abandoned requests. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConnectionIT {

  private static final int AWAIT_TIMEOUT_MS = 60_000;
  private static final Map<String, String> SHORT_TIMEOUT = Map.of("request-timeout", "200");
  private static final String UNFINISHED = send("t") + "Content-Length: 9\r\n\r\nx";

  /** The clock does not advance, so that no lease expires during a test. */
  private final HttpFixture fixture =
      HttpFixture.with(Map.of("max-request-size", "100000"), new ManualTimeSource());

  private final ApiClient client = fixture.client();

  @AfterAll
  void close() {
    fixture.close();
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(Duration.ofMillis(AWAIT_TIMEOUT_MS));
  }

  /**
   * Sends the text on a new connection, and returns everything that arrives until the server
   * closes.
   */
  private String say(String text) throws IOException {
    return say(text, false);
  }

  /**
   * Like {@link #say(String)}.
   *
   * @param last whether the client shuts down its output after the text
   */
  private String say(String text, boolean last) throws IOException {
    return say(fixture, text, last);
  }

  private static String say(HttpFixture server, String text, boolean last) throws IOException {
    try (Socket socket = new Socket(server.address().getAddress(), server.address().getPort())) {
      socket.setSoTimeout(AWAIT_TIMEOUT_MS);
      socket.getOutputStream().write(text.getBytes(ISO_8859_1));
      if (last) {
        socket.shutdownOutput();
      }
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  /** The beginning of a request that sends a message. */
  private static String send(String topic) {
    return "POST /api/v1/messages?topic=" + topic + " HTTP/1.1\r\nHost: localhost\r\n";
  }

  /** Returns a receive request with the given JSON body. */
  private static byte[] receive(String wish) {
    String head = "POST /api/v1/groups/g/receive HTTP/1.1\r\nHost: localhost\r\nContent-Length: ";
    return (head + wish.length() + "\r\n\r\n" + wish).getBytes(ISO_8859_1);
  }

  @ParameterizedTest(name = "{1}: {0}")
  @CsvSource(
      delimiter = '|',
      value = {
        "GET /api/v1/messages HTTP/1.1 | 405",
        "POST /api/v1/elsewhere HTTP/1.1 | 404",
        "POST /api/v1/groups//receive HTTP/1.1 | 404",
        "POST /api/v1/messages?topic=a&topic=b HTTP/1.1 | 400",
        "POST /api/v1/messages?topic=%GG HTTP/1.1 | 400",
        "POST /api/v1/messages?topic=%C0%80 HTTP/1.1 | 400",
        "POST /api/v1/messages?topic=a&tga=b HTTP/1.1 | 400",
        "POST /api/v1/messages HTTP/1.1 | 400",
        "nonsense | 400",
      })
  void whatCannotBeDoneIsSaid(String firstLine, int status) throws IOException {
    String answer =
        say(firstLine + "\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    assertThat(answer).startsWith("HTTP/1.1 " + status).contains("application/problem+json");
  }

  @Test
  void aLongAddressIsRefused() throws IOException {
    assertThat(say("POST /" + "x".repeat(20_000) + " HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 414");
    assertThat(say("GET / HTTP/1.1\r\nHost: localhost\r\nX: " + "x".repeat(20_000) + "\r\n\r\n"))
        .startsWith("HTTP/1.1 431");
  }

  @Test
  void aLongBodyIsRefusedAndTheConnectionGoesOn() throws Exception {
    Reply refused = client.raw("messages?topic=t", new byte[200_000]);
    assertThat(refused.status()).isEqualTo(413);
    assertThat(refused.text("detail")).contains("100000").contains("max-request-size");
    assertThat(client.raw("messages?topic=t", new byte[10]).status()).isEqualTo(201);
  }

  /** A client that expects 100 Continue is rejected before it sends an oversized body. */
  @Test
  void aClientMayAskFirst() throws IOException {
    String head = " HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: ";
    assertThat(say("POST /api/v1/messages?topic=t" + head + "999999\r\n\r\n"))
        .startsWith("HTTP/1.1 413");
    assertThat(say("POST /api/v1/messages?topic=t" + head + "2\r\nConnection: close\r\n\r\nhi"))
        .startsWith("HTTP/1.1 100")
        .contains("HTTP/1.1 201");
  }

  /**
   * A rejection before the body closes the connection, and Alibaba's SDK may then report only the
   * close.
   */
  @Test
  void alibabasSdkIsRefusedAfterItsBody() throws IOException {
    String head = "POST /topics/t/messages HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n";
    String packed = "Content-Encoding: gzip\r\nConnection: close\r\n";
    assertThat(say(head + packed + "Content-Length: 2\r\n\r\nhi"))
        .startsWith("HTTP/1.1 100")
        .contains("HTTP/1.1 415");
    assertThat(say(head + "Content-Length: 999999999\r\n\r\n")).startsWith("HTTP/1.1 413");
  }

  @Test
  void aRequestThatDoesNotEndIsRefused() throws IOException {
    try (HttpFixture impatient = HttpFixture.with(SHORT_TIMEOUT)) {
      assertThat(say(impatient, UNFINISHED, false))
          .startsWith("HTTP/1.1 408")
          .contains("request-timeout");
      assertThat(say(impatient, send("t") + "Content-Length: 999999999\r\n\r\nx", false))
          .startsWith("HTTP/1.1 413");
    }
  }

  @Test
  void requestsThatComeTogetherAreAnsweredInOrder() throws IOException {
    StringBuilder requests = new StringBuilder();
    for (int i = 0; i < 100; i++) {
      requests
          .append("POST /api/v1/messages?topic=pipe&key=")
          .append(i)
          .append(" HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n")
          .append(i == 99 ? "Connection: close\r\n" : "")
          .append("\r\nx");
    }
    String answers = say(requests.toString());
    assertThat(answers.split("HTTP/1.1 201 ", -1)).hasSize(101);
  }

  @Test
  void whoHasSaidAllGetsItsAnswers() throws IOException {
    String message = "{\"topic\":\"last\",\"body\":\"x\"}";
    String head = "POST /api/v1/messages HTTP/1.1\r\nHost: localhost\r\nContent-Length: ";
    String request = head + message.length() + "\r\n\r\n" + message;
    assertThat(say(request, true)).startsWith("HTTP/1.1 201");
    assertThat(say(request + request, true).split("HTTP/1.1 201 ", -1)).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 9\r\n\r\nx",
        "Transfer-Encoding: chunked\r\n\r\n9\r\nx",
        "Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n"
      })
  void aBodyThatIsCutShortIsNoMessage(String rest) throws IOException {
    assertThat(say(send("cut") + rest, true)).isEmpty();
    String whole = send("whole") + "Content-Length: 1\r\n\r\nx";
    assertThat(say(whole + send("cut") + rest, true).split("HTTP/1.1 ", -1)).hasSize(2);
    assertThat(fixture.broker.topics().configured("cut")).isEmpty();
  }

  @Test
  void aBodyMayComeInChunks() throws Exception {
    String head = "Connection: close\r\nTransfer-Encoding: chunked\r\n\r\n";
    assertThat(say(send("chunks") + head + "2\r\nhi\r\n1;x=y\r\n!\r\n0\r\nX: y\r\n\r\n"))
        .startsWith("HTTP/1.1 201");
    assertThat(say(send("chunks") + head + "2\r\nhi\r\nno number\r\n")).startsWith("HTTP/1.1 400");
    Reply received = client.post("groups/g/receive", "{\"topic\":\"chunks\"}");
    assertThat(received.json().path("messages")).hasSize(1);
    assertThat(received.json().path("messages").path(0).path("body").asString()).isEqualTo("hi!");
  }

  /**
   * The compressed bytes would be stored as the message, and the end of the body cannot be
   * determined.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"gzip | 400", "gzip, chunked | 501"})
  void aPackedTransferIsRefused(String encoding, int status) throws IOException {
    String head = send("packed") + "Transfer-Encoding: " + encoding + "\r\n\r\n";
    assertThat(say(head + "0\r\n\r\n" + send("packed") + "\r\n"))
        .startsWith("HTTP/1.1 " + status)
        .containsOnlyOnce("HTTP/1.1 ");
    assertThat(fixture.broker.topics().configured("packed")).isEmpty();
  }

  @Test
  void aRequestNamesTheServerOnce() throws IOException {
    String close = "Connection: close\r\n\r\n";
    assertThat(say("GET /api/v1/checks/g HTTP/1.1\r\n" + close))
        .startsWith("HTTP/1.1 400")
        .contains("0 'Host' headers");
    assertThat(say(send("t") + "Host: elsewhere\r\n" + close)).startsWith("HTTP/1.1 400");
    assertThat(say("GET /api/v1/checks/g HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200");
  }

  /** An HTTP/1.0 client must be told that its connection stays open. */
  @Test
  void anOldClientMayKeepItsConnection() throws IOException {
    String request = "GET /api/v1/checks/g HTTP/1.0\r\n";
    assertThat(say(request + "Connection: keep-alive\r\n\r\n" + request + "\r\n"))
        .containsOnlyOnce("connection: keep-alive")
        .satisfies(answers -> assertThat(answers.split("HTTP/1.1 200 ", -1)).hasSize(3));
  }

  /** A web page may send these requests without a CORS preflight. */
  @Test
  void pagesOfOthersAreRefused() throws IOException {
    String request = "POST /api/v1/messages?topic=page HTTP/1.1\r\nConnection: close\r\n";
    assertThat(say(request + "Host: localhost\r\nOrigin: http://evil.example\r\n\r\n"))
        .startsWith("HTTP/1.1 403")
        .contains("FOREIGN_PAGE");
    assertThat(
            say(
                String.join(
                    "\r\n",
                    "GET /api/v1/checks/g HTTP/1.1",
                    "Host: localhost",
                    "Sec-Fetch-Site: cross-site",
                    "Sec-Fetch-Mode: navigate",
                    "Connection: close",
                    "",
                    "")))
        .as("a link")
        .startsWith("HTTP/1.1 403");
    assertThat(say(request + "Host: evil.example\r\n\r\n"))
        .startsWith("HTTP/1.1 403")
        .contains("HOST_NOT_ALLOWED");
    assertThat(fixture.broker.topics().configured("page")).isEmpty();
  }

  @Test
  void aConsumerThatHangsUpGetsNothing() throws Exception {
    assertThat(client.raw("messages?topic=hung", new byte[1]).status()).isEqualTo(201);
    assertThat(client.post("groups/g/receive", "{\"topic\":\"hung\"}").status()).isEqualTo(200);
    String wish = "{\"topic\":\"hung\",\"waitMs\":60000}";
    try (Socket socket = new Socket(fixture.address().getAddress(), fixture.address().getPort())) {
      socket.getOutputStream().write(receive(wish));
      await().until(() -> fixture.server.statistics().get("receives-waiting") == 1);
    }
    await().until(() -> fixture.server.statistics().get("requests-in-flight") == 0);
    assertThat(client.raw("messages?topic=hung", "second".getBytes(UTF_8)).status()).isEqualTo(201);
    Reply other =
        client.post("groups/g/receive", "{\"topic\":\"hung\",\"waitMs\":60000,\"max\":1}");
    assertThat(other.json().path("messages").path(0).path("body").asString()).isEqualTo("second");
  }

  /**
   * The response is complete even if reading it takes longer than the linger time of a closing
   * connection.
   */
  @Test
  void aSlowClientGetsAllOfItsLastAnswer() throws Exception {
    try (HttpFixture patient = HttpFixture.with(SHORT_TIMEOUT);
        Socket socket = new Socket()) {
      // JSON escapes each character, so that the answer exceeds the socket's buffers.
      patient.store("long", 1, "\"".repeat(4_000_000));
      socket.setReceiveBufferSize(64 * 1024);
      socket.setSoTimeout(AWAIT_TIMEOUT_MS);
      socket.connect(patient.address());
      String request = new String(receive("{\"topic\":\"long\"}"), ISO_8859_1);
      socket
          .getOutputStream()
          .write(request.replace("Host:", "Connection: close\r\nHost:").getBytes(ISO_8859_1));
      await().until(() -> patient.statistic("answers-unsent-bytes") > 0);
      // The marker: a timeout of the same length that began later has ended.
      assertThat(say(patient, UNFINISHED, false)).startsWith("HTTP/1.1 408");

      String answer = new String(socket.getInputStream().readAllBytes(), UTF_8);

      assertThat(answer.length()).isGreaterThan(8_000_000);
      assertThat(answer.substring(8_000_000)).endsWith("\"}]}");
    }
  }

  /** Otherwise the unread responses would fill the memory. */
  @Test
  void whoReadsNoAnswersIsAnsweredNoFurther() throws Exception {
    try (HttpFixture careful = HttpFixture.with(Map.of());
        Socket socket = new Socket()) {
      careful.store("heap", 16, "x".repeat(1_000_000));
      socket.setReceiveBufferSize(4_096);
      socket.setSoTimeout(AWAIT_TIMEOUT_MS);
      socket.connect(careful.address());
      for (int i = 0; i < 16; i++) {
        socket.getOutputStream().write(receive("{\"topic\":\"heap\",\"max\":1}"));
      }
      await().until(() -> careful.statistic("answers-unsent-bytes") > 0);
      for (int i = 0; i < 160; i++) {
        assertThat(careful.statistic("answers-unsent-bytes")).isLessThan(2_000_000);
        assertThat(socket.getInputStream().readNBytes(100_000)).hasSize(100_000);
      }
    }
  }

  /** The client behaves like a host that has lost power. */
  @Test
  void aClientThatTakesNothingIsGivenUp() throws Exception {
    // The clock does not advance, so the server never finds the connection idle. Only the kernel
    // can close the connection, after the client has read nothing for the idle timeout.
    try (HttpFixture impatient =
            HttpFixture.with(Map.of("idle-timeout", "2000"), new ManualTimeSource());
        Socket socket = new Socket()) {
      impatient.store("big", 4, "x".repeat(4_000_000));
      socket.setReceiveBufferSize(4_096);
      socket.connect(impatient.address());
      socket
          .getOutputStream()
          .write(
              new String(receive("{\"topic\":\"big\"}"), ISO_8859_1)
                  .repeat(4)
                  .getBytes(ISO_8859_1));
      await().until(() -> impatient.statistic("requests-total") > 0);
      await().until(() -> impatient.statistic("connections") == 0);
      await().until(() -> impatient.statistic("answers-unsent-bytes") == 0);
      assertThat(impatient.statistic("connections-idle-closed-total")).isZero();
      assertThat(impatient.statistic("connections-unread-closed-total")).isZero();
    }
  }

  @Test
  void whoGuessesASecretWaits() throws Exception {
    try (HttpFixture secured = HttpFixture.withUsers(new ManualTimeSource())) {
      ApiClient guessing = secured.client().as("ann", "guess");
      Reply stranger = secured.client().raw("messages?topic=t", new byte[1]);
      assertThat(stranger.status()).isEqualTo(401);
      assertThat(stranger.headers().firstValue("WWW-Authenticate")).isPresent();
      for (int i = 0; i < 5; i++) {
        assertThat(guessing.raw("messages?topic=t", new byte[1]).status()).isEqualTo(401);
      }
      Reply late = secured.client().as("ann", "secret-of-ann").raw("messages?topic=t", new byte[1]);
      assertThat(late.status()).as("also who knows it").isEqualTo(429);
      assertThat(late.headers().firstValue("Retry-After")).isPresent();
    }
  }

  @Test
  void aServerThatStopsAnswersThoseWhoWait() throws Exception {
    try (HttpFixture stopping = HttpFixture.with(Map.of(), new ManualTimeSource())) {
      ApiClient waiting = stopping.client();
      assertThat(waiting.raw("messages?topic=t", new byte[1]).status()).isEqualTo(201);
      assertThat(waiting.post("groups/g/receive", "{\"topic\":\"t\"}").status()).isEqualTo(200);
      CompletableFuture<Reply> answer =
          CompletableFuture.supplyAsync(() -> {
            try {
              return waiting.post("groups/g/receive", "{\"topic\":\"t\",\"waitMs\":60000}");
            } catch (IOException | InterruptedException e) {
              throw new IllegalStateException(e);
            }
          });
      await().until(() -> stopping.server.statistics().get("receives-waiting") == 1);
      stopping.server.drain(Duration.ofMillis(AWAIT_TIMEOUT_MS));
      assertThat(answer.join().json().path("messages").size()).isZero();
      assertThat(stopping.server.endpoints()).isEmpty();
    }
  }
}
