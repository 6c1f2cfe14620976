package io.escrowmq.server.checks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.tracing.TraceContext;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.requests.CheckChannel.CheckRequest;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.ExternalCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscribers;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import javax.crypto.Mac;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Resolves a transaction by calling a service over HTTP. The request is signed, so that the service
 * can authenticate the server. The address comes only from the operator's file, and redirects are
 * not followed. {@code docs/reference/transactions.md} describes the request and the responses.
 * Thread-safe.
 */
final class HttpCheck implements ExternalCheck {

  /**
   * The request header with the hexadecimal HMAC-SHA256 of the transaction's handle, the request
   * time and the message's unique key.
   */
  static final String SIGNATURE = "X-EscrowMQ-Signature";

  /**
   * The header with the request time, in milliseconds since the epoch. The value is signed, so that
   * a replayed request can be detected.
   */
  static final String TIMESTAMP = "X-EscrowMQ-Timestamp";

  private static final int MAX_CONCURRENT = 32;
  private static final int MAX_RESPONSE_BYTES = 4096;
  private static final int OK = 200;
  private static final int TOO_MANY = 429;
  private static final int UNAVAILABLE = 503;
  private static final JsonMapper JSON = new JsonMapper();

  private final URI address;
  private final byte[] secret;
  private final Duration timeout;
  private final TimeSource time;
  private final HttpClient client;

  HttpCheck(URI address, byte[] secret, Duration timeout, TimeSource time) {
    this.address = address;
    this.secret = secret.clone();
    this.timeout = timeout;
    this.time = time;
    this.client =
        HttpClient.newBuilder()
            // Some servers lose the request body on an upgrade to HTTP/2.
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .connectTimeout(timeout)
            .build();
  }

  @Override
  public DecisionMaker.Kind kind() {
    return DecisionMaker.Kind.HTTP_CHECK;
  }

  @Override
  public String name() {
    return address.getScheme() + "://" + address.getAuthority() + address.getPath();
  }

  @Override
  public int maxConcurrent() {
    return MAX_CONCURRENT;
  }

  @Override
  public CompletionStage<Answer> checkBack(CheckRequest checkRequest) {
    String key = checkRequest.message().uniqueKey().orElse("");
    String handle = checkRequest.handle().toString();
    long nowMs = time.nowMs();
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("id", handle);
    body.put("key", key);
    body.put("group", checkRequest.producerGroup());
    body.put("topic", checkRequest.message().topic());
    body.put("attempt", checkRequest.attempt());
    body.put("timestamp", nowMs);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(address)
            .timeout(timeout)
            .header("Content-Type", "application/json")
            .header("Accept", "application/json")
            .header(TIMESTAMP, Long.toString(nowMs))
            .header(SIGNATURE, signature(secret, handle, nowMs, key))
            .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)));
    TraceContext.of(name -> checkRequest.message().property(name).orElse(null))
        .ifPresent(context -> context.properties().forEach(request::header));
    // A response above MAX_RESPONSE_BYTES is an error, so that a peer cannot exhaust memory.
    return client
        .sendAsync(
            request.build(),
            _ -> BodySubscribers.limiting(BodySubscribers.ofByteArray(), MAX_RESPONSE_BYTES))
        .orTimeout(2 * timeout.toMillis(), java.util.concurrent.TimeUnit.MILLISECONDS)
        .thenApply(this::answer);
  }

  @Override
  public void close() {
    client.shutdownNow();
  }

  /**
   * Signs {@code handle.time.key}. That text is unambiguous although the key may contain dots,
   * because the handle has a fixed length and the time has only digits.
   */
  static String signature(byte[] secret, String handle, long timeMs, String key) {
    Mac mac = HashFunctions.newHmacSha256(secret);
    mac.update((handle + "." + timeMs + "." + key).getBytes(UTF_8));
    return HexFormat.of().formatHex(mac.doFinal());
  }

  private Answer answer(HttpResponse<byte[]> response) {
    Optional<Duration> later = retryAfter(response.headers());
    if (response.statusCode() != OK) {
      if (later.isPresent()
          && (response.statusCode() == TOO_MANY || response.statusCode() == UNAVAILABLE)) {
        return new Answer.Later(later.get());
      }
      throw invalidResponse("HTTP " + response.statusCode());
    }
    String decision;
    try {
      JsonNode body = JSON.readTree(new String(response.body(), UTF_8));
      decision = body.path("decision").asString("");
    } catch (JacksonException e) {
      throw invalidResponse("a body that is not JSON");
    }
    return switch (decision.toLowerCase(Locale.ROOT)) {
      case "commit" -> new Answer.Decided(Decision.COMMIT);
      case "rollback" -> new Answer.Decided(Decision.ROLLBACK);
      case "unknown" -> later.<Answer>map(Answer.Later::new).orElseGet(Answer.Unknown::new);
      default -> throw invalidResponse("no 'decision' of commit, rollback or unknown");
    };
  }

  /**
   * Returns the failure for an invalid response, which neither decides the transaction nor counts
   * against its limit of check-backs.
   */
  private UncheckedIOException invalidResponse(String what) {
    return new UncheckedIOException(new IOException(name() + " responded with " + what));
  }

  private static Optional<Duration> retryAfter(HttpHeaders headers) {
    try {
      return headers
          .firstValue("Retry-After")
          .map(text -> Duration.ofSeconds(Math.clamp(Long.parseLong(text.strip()), 1, 86_400)));
    } catch (NumberFormatException _) {
      // Retry-After may also be a date, which is rare and is not parsed. The configured check
      // interval applies instead.
      return Optional.empty();
    }
  }
}
