package io.escrowmq.job.worker.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.spi.storage.TimeSource;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import javax.crypto.Mac;

/**
 * Posts each message with the signature of Standard Webhooks 1.0. If the table has the option
 * {@code answers} (an HTTP function), also sends the response's body to that topic.
 */
final class WebHookSink implements DeliverySink {
  private static final int MAX_QUOTED_BYTES = 200;
  private static final int MAX_CONCURRENT_CALLS = 16;
  private static final Duration MAX_RETRY_AFTER = Duration.ofHours(1);
  private static final Set<Integer> REJECTIONS = Set.of(400, 413, 422);

  private final DeliveredTable table;
  private final JobDestination.Http destination;
  private final Consumer<Outgoing> answers;
  private final TimeSource time;
  private final RowReader reader;
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .followRedirects(HttpClient.Redirect.NEVER)
          .build();

  WebHookSink(
      DeliveredTable table,
      JobDestination.Http destination,
      Consumer<Outgoing> answers,
      TimeSource time) {
    this.time = time;
    this.table = table;
    this.destination = destination;
    this.answers = answers;
    this.reader = new RowReader(table);
  }

  @Override
  public int maxBatchSize() {
    return 1;
  }

  @Override
  public int concurrency() {
    return MAX_CONCURRENT_CALLS;
  }

  @Override
  public void deliver(List<Received> messages) throws InterruptedException {
    Received message = messages.getFirst();
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    HttpResponse<Void> response = call(request(message), body);
    int status = response.statusCode();
    if (status / 100 != 2) {
      String cause = name() + " responded with status " + status;
      throw REJECTIONS.contains(status)
          ? DeliveryException.rejected(cause + excerpt(body))
          : DeliveryException.outage(
              cause,
              response
                  .headers()
                  .firstValue("Retry-After")
                  .map(it -> retryAfter(it, Instant.ofEpochMilli(time.nowMs())))
                  .orElse(Duration.ZERO));
    }
    if (!table.delivery().answers().isEmpty() && body.size() > 0) {
      sendAnswer(message, ResponseDecoder.decode(response.headers(), body.toByteArray()));
    }
  }

  private static String excerpt(ByteArrayOutputStream body) {
    return body.size() == 0
        ? ""
        : ": " + new String(body.toByteArray(), 0, Math.min(body.size(), MAX_QUOTED_BYTES), UTF_8);
  }

  private HttpRequest request(Received message) {
    byte[] body = DeliveredTable.body(message);
    String contentType =
        reader.checkForWebHook(message, body) ? "application/json" : "application/octet-stream";
    MessageVersion version = MessageVersion.of(message);
    // The id is escaped, including its dots, because producers can choose any id and dots separate
    // the parts of the signed text.
    String id = URLEncoder.encode(message.id(), UTF_8).replace(".", "%2E");
    String timestamp = Long.toString(time.nowMs() / 1000);
    return HttpRequest.newBuilder(URI.create(destination.url()))
        .header("Content-Type", contentType)
        .header("User-Agent", "EscrowMQ")
        .header(
            "escrowmq-version",
            String.format(Locale.ROOT, "%014d-%019d", version.storeMs(), version.offset()))
        .header("webhook-id", id)
        .header("webhook-timestamp", timestamp)
        .header("webhook-signature", "v1," + sign(id + "." + timestamp + ".", body))
        .POST(HttpRequest.BodyPublishers.ofByteArray(body))
        .build();
  }

  private String sign(String prefix, byte[] body) {
    Mac mac = HashFunctions.newHmacSha256(Base64.getDecoder().decode(destination.keyBase64()));
    mac.update(prefix.getBytes(UTF_8));
    return Base64.getEncoder().encodeToString(mac.doFinal(body));
  }

  /**
   * Sends the request and waits for the whole response. The timeout is applied to the future,
   * because the timeout of an {@code HttpRequest} does not cover the response's body.
   */
  private HttpResponse<Void> call(HttpRequest request, ByteArrayOutputStream body)
      throws InterruptedException {
    CompletableFuture<HttpResponse<Void>> response =
        http.sendAsync(
            request,
            BodyHandlers.ofByteArrayConsumer(part ->
                part.filter(_ -> body.size() <= ResponseDecoder.MAX_ANSWER_BYTES)
                    .ifPresent(body::writeBytes)));
    try {
      return response.get(destination.timeoutMs(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw DeliveryException.outage(name() + " cannot be reached: " + e.getCause());
    } catch (TimeoutException e) {
      throw DeliveryException.outage(
          name() + " did not respond within " + destination.timeoutMs() + " ms");
    } finally {
      response.cancel(true);
    }
  }

  private void sendAnswer(Received message, byte[] body) {

    String key =
        UUID.nameUUIDFromBytes(
                (table.group() + " " + table.deduplicationKey(message)).getBytes(UTF_8))
            .toString();
    Outgoing answer = Outgoing.to(table.delivery().answers(), body).idempotencyKey(key);
    try {
      answers.accept(message.orderingKey().map(answer::orderedBy).orElse(answer));
    } catch (ClientException e) {
      // A conflict means that an earlier call has stored an answer for this message. That first
      // answer is kept.
      if (e.kind() != ClientException.Kind.CONFLICT) {
        throw DeliveryException.outage("the answer cannot be stored: " + e.getMessage());
      }
    }
  }

  /**
   * Parses a {@code Retry-After} header, which has seconds or a date (RFC 9110, section 10.2.3).
   * Returns at most one hour, and zero for an invalid header.
   */
  static Duration retryAfter(String header, Instant now) {
    try {
      Duration pause =
          header.matches("\\d{1,18}")
              ? Duration.ofSeconds(Long.parseLong(header))
              : Duration.between(
                  now, DateTimeFormatter.RFC_1123_DATE_TIME.parse(header, Instant::from));
      return Collections.min(List.of(pause, MAX_RETRY_AFTER));
    } catch (DateTimeParseException _) {
      return Duration.ZERO;
    }
  }

  private String name() {
    return "destination " + table.delivery().destination();
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
