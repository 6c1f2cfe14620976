package io.escrowmq.job.worker.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.standardwebhooks.Webhook;
import com.sun.net.httpserver.HttpServer;
import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.sql.Sql;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WebHookSinkTest {
  private static final String KEY =
      Base64.getEncoder().encodeToString("a key that has enough bytes".getBytes(UTF_8));
  private static final Received MESSAGE =
      Received.of(Outgoing.to("loans", "{\"id\":\"Grüße\"}"), 1);

  private final List<Map<String, List<String>>> requests = new CopyOnWriteArrayList<>();
  private final List<String> answers = new ArrayList<>();

  /** Delivers the message to a receiver that gives this response. */
  private void deliver(int status, int answerBytes) throws Exception {
    deliver(MESSAGE, status, answerBytes);
  }

  private void deliver(Received message, int status, int answerBytes) throws Exception {
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          try (exchange) {
            requests.add(exchange.getRequestHeaders());
            exchange.getResponseHeaders().add("Retry-After", "120");
            exchange.getResponseHeaders().add("Location", "/moved");
            exchange.sendResponseHeaders(status, answerBytes == 0 ? -1 : answerBytes);
            exchange.getResponseBody().write("x".repeat(answerBytes).getBytes(UTF_8));
          }
        });
    receiver.start();
    DeliveredTable table =
        new DeliveredTable(
            "risk",
            new JobDelivery("loans", "loans", "scorer", "", "scores"),
            Sql.compile(
                "risk",
                "CREATE TABLE loans (id STRING) WITH ('deliver-to' = 'scorer');",
                List.of()));
    try (WebHookSink sink =
        new WebHookSink(
            table,
            new JobDestination.Http(
                "http://127.0.0.1:" + receiver.getAddress().getPort(), KEY, 60_000),
            it -> answers.add(Received.of(it, 1).text()),
            TimeSource.system())) {
      sink.deliver(List.of(message));
    } finally {
      receiver.stop(0);
    }
  }

  @Test
  void theStandardWebhooksLibraryAcceptsTheSignature() throws Exception {
    deliver(204, 0);
    java.net.http.HttpHeaders headers =
        java.net.http.HttpHeaders.of(requests.getFirst(), (_, _) -> true);
    Webhook library = new Webhook("whsec_" + KEY);
    library.verify(MESSAGE.text(), headers);
    assertThatThrownBy(() -> library.verify("{}", headers)).hasMessageContaining("signature");
    assertThat(headers.firstValue("webhook-id")).contains(MESSAGE.id());
    assertThat(headers.firstValue("escrowmq-version").orElseThrow()).matches("\\d{14}-\\d{19}");
    assertThat(answers).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "400,true",
    "413,true",
    "422,true",
    "307,false",
    "403,false",
    "429,false",
    "503,false"
  })
  void onlyThreeStatusesRejectTheMessageAndRedirectsAreNotFollowed(int status, boolean rejection) {
    assertThatThrownBy(() -> deliver(status, 1))
        .isInstanceOfSatisfying(
            DeliveryException.class,
            e -> {
              assertThat(e.isRejection()).isEqualTo(rejection);
              assertThat(e).hasMessageEndingWith("status " + status + (rejection ? ": x" : ""));
              assertThat(e.retryAfter()).hasSeconds(rejection ? 0 : 120);
            });
    assertThat(requests).hasSize(1);
    assertThat(answers).isEmpty();
  }

  @Test
  void anAnswerMayHaveOneMebibyte() throws Exception {
    deliver(200, ResponseDecoder.MAX_ANSWER_BYTES);
    assertThatThrownBy(() -> deliver(200, ResponseDecoder.MAX_ANSWER_BYTES + 1))
        .hasMessageContaining("larger than 1 MiB");
    assertThat(answers)
        .extracting(String::length)
        .containsExactly(ResponseDecoder.MAX_ANSWER_BYTES);
  }

  @ParameterizedTest
  @CsvSource({"7,7", "999999999999,3600", "'Thu, 01 Jan 1970 00:01:00 GMT',60", "soon,0", "-1,0"})
  void parsesRetryAfter(String header, long seconds) {
    assertThat(WebHookSink.retryAfter(header, Instant.EPOCH)).hasSeconds(seconds);
  }

  @Test
  void aMessageThatDoesNotFitTheTableIsRejectedWithoutACall() {
    assertThatThrownBy(() -> deliver(Received.of(Outgoing.to("loans", "garbage"), 1), 204, 0))
        .isInstanceOfSatisfying(DeliveryException.class, e -> assertThat(e.isRejection()).isTrue());
    assertThat(requests).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "(id STRING) WITH ('tags' = 'eu', | cannot filter a delivery",
        "(id STRING, y AS UPPER(id)) WITH ( | y would not be delivered"
      })
  void aDeclarationThatADeliveryWouldIgnoreIsRefused(String declaration, String cause) {
    assertThatThrownBy(() ->
            Sql.compile(
                "risk",
                "CREATE TABLE loans " + declaration + "'deliver-to' = 'scorer');",
                List.of()))
        .hasMessageContaining(cause);
  }
}
