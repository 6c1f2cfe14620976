package io.escrowmq.archive.s3;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4FamilyHttpSigner;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;

/** Signs, sends and retries S3 requests. Redirects are not followed. Thread-safe. */
final class S3Transport implements AutoCloseable {

  private static final int MAX_ATTEMPTS = 3;
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(100, 200);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /** The headers that the JDK's client sets itself. */
  private static final Set<String> CLIENT_HEADERS = Set.of("host", "content-length");

  private final S3Options options;
  private final TimeSource time;
  private final HttpClient client;
  private final AwsV4HttpSigner signer = AwsV4HttpSigner.create();

  /** A request. An empty key addresses the bucket. */
  record S3Request(
      SdkHttpMethod method,
      String key,
      Map<String, String> query,
      Map<String, String> headers,
      long maxResponseBytes) {}

  S3Transport(S3Options options, TimeSource time) {
    this.options = options;
    this.time = time;
    this.client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(CONNECT_TIMEOUT)
            .sslContext(options.tls())
            .build();
  }

  /** Returns a successful response, or throws {@link ArchiveException}. */
  HttpResponse<byte[]> send(S3Request request, byte[] body) {
    return send(request, body, CompletableFuture.allOf());
  }

  /**
   * Holds the body's last byte back until the precondition has succeeded, and aborts the request if
   * the precondition fails. S3 never stores a partial object (source: Amazon S3 API Reference,
   * PutObject).
   */
  HttpResponse<byte[]> send(S3Request request, byte[] body, CompletableFuture<?> precondition) {
    for (int attempt = 1; ; attempt++) {
      try {
        HttpResponse<byte[]> response = exchange(request, body, precondition);
        if (response.statusCode() / 100 == 2) {
          return response;
        }
        S3Error error = S3Error.of(response);
        if (!error.isRetriable() || attempt == MAX_ATTEMPTS) {
          throw error.toException(options.bucketUrl(), request);
        }
      } catch (ExecutionException e) {
        if (attempt == MAX_ATTEMPTS) {
          throw unreachable(String.valueOf(e.getCause()), e);
        }
      }
      BACKOFF.sleep(attempt, time);
    }
  }

  private HttpResponse<byte[]> exchange(
      S3Request request, byte[] body, CompletableFuture<?> precondition) throws ExecutionException {
    CompletableFuture<HttpResponse<byte[]>> response =
        client.sendAsync(
            signed(request, body, publisherOf(body, precondition)),
            HttpResponse.BodyHandlers.limiting(
                HttpResponse.BodyHandlers.ofByteArray(), request.maxResponseBytes()));
    try {
      // The wait does not count against the timeout. If it throws, the request is cancelled below.
      precondition.join();
      // The timeout is applied to the future, because the HTTP client's own timeout ends with the
      // response headers and would miss a stalled body.
      return response.get(options.timeout().toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw unreachable("no response within " + options.timeout().toMillis() + " ms", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unreachable("the request was interrupted", e);
    } finally {
      response.cancel(true);
    }
  }

  private HttpRequest signed(S3Request request, byte[] body, BodyPublisher publisher) {
    SdkHttpRequest.Builder unsigned =
        SdkHttpRequest.builder()
            .method(request.method())
            .uri(URI.create(options.bucketUrl() + "/" + request.key()));
    request.query().forEach(unsigned::putRawQueryParameter);
    request.headers().forEach(unsigned::putHeader);
    SdkHttpRequest signed =
        signer
            .sign(it ->
                it.identity(options.credentials().resolve())
                    .request(unsigned.build())
                    .payload(ContentStreamProvider.fromByteArrayUnsafe(body))
                    .putProperty(AwsV4FamilyHttpSigner.SERVICE_SIGNING_NAME, "s3")
                    .putProperty(AwsV4HttpSigner.REGION_NAME, options.region())
                    .putProperty(AwsV4FamilyHttpSigner.DOUBLE_URL_ENCODE, false)
                    .putProperty(AwsV4FamilyHttpSigner.NORMALIZE_PATH, false)
                    .putProperty(
                        HttpSigner.SIGNING_CLOCK,
                        Clock.fixed(Instant.ofEpochMilli(time.nowMs()), ZoneOffset.UTC)))
            .request();
    HttpRequest.Builder http =
        HttpRequest.newBuilder(signed.getUri()).method(request.method().name(), publisher);
    signed.forEachHeader((name, values) -> {
      if (!CLIENT_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
        values.forEach(value -> http.header(name, value));
      }
    });
    return http.build();
  }

  private static BodyPublisher publisherOf(byte[] body, CompletableFuture<?> precondition) {
    if (body.length <= 1 || precondition.isDone()) {
      precondition.join();
      return streamOf(body, body.length);
    }
    BodyPublisher lastByte = BodyPublishers.ofByteArray(body, body.length - 1, 1);
    return BodyPublishers.concat(
        streamOf(body, body.length - 1),
        BodyPublishers.fromPublisher(
            subscriber -> {
              var _ = precondition.thenRun(() -> lastByte.subscribe(subscriber));
            },
            1));
  }

  /** Streams the body's start, because the JDK's publisher for arrays copies all bytes first. */
  private static BodyPublisher streamOf(byte[] body, int length) {
    return length == 0
        ? BodyPublishers.noBody()
        : BodyPublishers.fromPublisher(
            BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body, 0, length)), length);
  }

  ArchiveException invalidResponse(String defect) {
    return ArchiveException.unavailable(
        options.bucketUrl() + " " + defect,
        "Check that escrowmq.archive.url names the S3 port, and check escrowmq.archive.path-style.",
        null);
  }

  private ArchiveException unreachable(String why, Exception cause) {
    return ArchiveException.unavailable(
        "the bucket " + options.bucketUrl() + " cannot be reached: " + why,
        "Check the object store, the network, escrowmq.archive.url and escrowmq.archive.tls-authority.",
        cause);
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
