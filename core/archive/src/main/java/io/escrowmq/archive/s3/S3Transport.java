package io.escrowmq.archive.s3;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.io.IOException;
import java.net.URI;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.CredentialUtils;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.endpoints.Endpoint;
import software.amazon.awssdk.endpoints.EndpointUrl;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.auth.aws.scheme.AwsV4AuthScheme;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4FamilyHttpSigner;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.scheme.AuthSchemeOption;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Runs the calls of the SDK's client with retries and a timeout. Each attempt has a virtual thread,
 * because only such a thread can be interrupted while {@code HttpURLConnection} blocks.
 * Thread-safe.
 */
final class S3Transport implements AutoCloseable {

  /** The SDK requires a bucket's name, but never sends it: the endpoint is the bucket's URL. */
  static final String BUCKET = "bucket";

  private static final int MAX_ATTEMPTS = 3;
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(100, 200);
  private static final ScopedValue<Attempt> ATTEMPT = ScopedValue.newInstance();

  private final S3Options options;
  private final TimeSource time;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private @Nullable S3Client client;

  /** The description of a request for its errors. An empty key addresses the bucket. */
  record S3Request(SdkHttpMethod method, String key, boolean namesVersion) {
    static final S3Request READ_BUCKET = new S3Request(SdkHttpMethod.GET, "", false);
  }

  private record Attempt(AwsCredentials credentials, CompletableFuture<?> precondition) {}

  S3Transport(S3Options options, TimeSource time) {
    this.options = options;
    this.time = time;
  }

  /** Returns a successful response, or throws {@link ArchiveException}. */
  <T> T send(S3Request request, Function<S3Client, T> call) {
    return send(request, CompletableFuture.allOf(), call);
  }

  /** Completes the request's body only after the precondition has succeeded. */
  <T> T send(S3Request request, CompletableFuture<?> precondition, Function<S3Client, T> call) {
    for (int attempt = 1; ; attempt++) {
      try {
        return attempt(precondition, call);
      } catch (ExecutionException e) {
        requireRetry(request, e, attempt == MAX_ATTEMPTS);
      }
      BACKOFF.sleep(attempt, time);
    }
  }

  private void requireRetry(S3Request request, ExecutionException failure, boolean last) {
    if (failure.getCause() instanceof AwsServiceException response) {
      S3Error error = S3Error.of(response);
      if (last || !error.isRetriable()) {
        throw error.toException(options.bucketUrl(), request);
      }
      return;
    }
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException) {
        if (last) {
          throw unreachable(cause.toString(), failure);
        }
        return;
      }
    }
    String subject = request.key().isEmpty() ? "a listing" : "a response";
    throw invalidResponse("sent " + subject + " that is not valid", failure);
  }

  private <T> T attempt(CompletableFuture<?> precondition, Function<S3Client, T> call)
      throws ExecutionException {
    S3Client s3 = client();
    Attempt attempt =
        new Attempt(CredentialUtils.toCredentials(options.credentials().resolve()), precondition);
    Future<T> response;
    try {
      response =
          threads.submit(() -> ScopedValue.where(ATTEMPT, attempt).call(() -> call.apply(s3)));
    } catch (RejectedExecutionException e) {
      throw unreachable("the client is closed", e);
    }
    try {
      // The wait does not count against the timeout. If it throws, the request is cancelled below.
      precondition.join();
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

  /**
   * Builds the client at the first request. Sets the options that the SDK would otherwise look up,
   * and turns off the newer checksums and encodings, which many object stores lack.
   */
  private synchronized S3Client client() {
    if (client == null) {
      URI url = URI.create(options.bucketUrl());
      Endpoint endpoint = Endpoint.builder().endpointUrl(EndpointUrl.fromUri(url)).build();
      client =
          S3Client.builder()
              .endpointOverride(url)
              .endpointProvider(_ -> CompletableFuture.completedFuture(endpoint))
              .region(Region.of(options.region()))
              .credentialsProvider(() -> ATTEMPT.get().credentials())
              .authSchemeProvider(_ -> List.of(signature()))
              .defaultsMode(DefaultsMode.STANDARD)
              .fipsEnabled(false)
              .dualstackEnabled(false)
              .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
              .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
              .addPlugin(LegacyMd5Plugin.create())
              .serviceConfiguration(
                  it -> it.chunkedEncodingEnabled(false).expectContinueEnabled(false))
              .overrideConfiguration(it ->
                  it.defaultProfileFile(ProfileFile.aggregator().build())
                      .retryStrategy(AwsRetryStrategy.doNotRetry()))
              .httpClient(
                  new ConditionalHttpClient(
                      UrlConnections.client(options.tls(), 0), () -> ATTEMPT.get().precondition()))
              .build();
    }
    return client;
  }

  private AuthSchemeOption signature() {
    return AuthSchemeOption.builder()
        .schemeId(AwsV4AuthScheme.SCHEME_ID)
        .putSignerProperty(AwsV4FamilyHttpSigner.SERVICE_SIGNING_NAME, "s3")
        .putSignerProperty(AwsV4HttpSigner.REGION_NAME, options.region())
        .putSignerProperty(AwsV4FamilyHttpSigner.DOUBLE_URL_ENCODE, false)
        .putSignerProperty(AwsV4FamilyHttpSigner.NORMALIZE_PATH, false)
        .putSignerProperty(AwsV4FamilyHttpSigner.PAYLOAD_SIGNING_ENABLED, true)
        .putSignerProperty(
            HttpSigner.SIGNING_CLOCK,
            Clock.fixed(Instant.ofEpochMilli(time.nowMs()), ZoneOffset.UTC))
        .build();
  }

  ArchiveException invalidResponse(String defect, @Nullable Exception cause) {
    return ArchiveException.unavailable(
        options.bucketUrl() + " " + defect,
        "Check that escrowmq.archive.url names the S3 port, and check escrowmq.archive.path-style.",
        cause);
  }

  private ArchiveException unreachable(String why, Exception cause) {
    return ArchiveException.unavailable(
        "the bucket " + options.bucketUrl() + " cannot be reached: " + why,
        "Check the object store, the network, escrowmq.archive.url and escrowmq.archive.tls-authority.",
        cause);
  }

  @Override
  public synchronized void close() {
    threads.shutdownNow();
    if (client != null) {
      client.close();
    }
  }
}
