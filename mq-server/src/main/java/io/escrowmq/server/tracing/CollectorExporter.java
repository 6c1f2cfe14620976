package io.escrowmq.server.tracing;

import io.escrowmq.certificates.RenewedFiles;
import io.escrowmq.certificates.TlsIdentity;
import io.escrowmq.server.settings.CollectorCredentials;
import io.opentelemetry.exporter.internal.FailedExportException;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporterBuilder;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.common.export.HttpResponse;
import io.opentelemetry.sdk.common.export.MemoryMode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts batches of spans to the collector, with the current contents of the credential files, and
 * logs when exports begin or cease to fail. Used only by the thread of the SDK's batch processor.
 */
final class CollectorExporter implements SpanExporter {

  private static final Logger log = LoggerFactory.getLogger(CollectorExporter.class);

  /**
   * How much longer than the SDK's timeout this class waits for an export. The wait needs its own
   * limit, because the SDK's timeout does not cover the body of a response.
   */
  private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(1);

  private final URI url;
  private final Duration timeout;
  private final RenewedFiles<CollectorCredentials> credentials;
  private final SpanCounters counters;
  private volatile SpanExporter exporter;
  private boolean failing;

  CollectorExporter(
      URI url,
      Duration timeout,
      RenewedFiles<CollectorCredentials> credentials,
      SpanCounters counters) {
    this.url = url;
    this.timeout = timeout;
    this.credentials = credentials;
    this.counters = counters;
    this.exporter = build(credentials.current());
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    CompletableResultCode result;
    try {
      renewCredentials();
      result =
          exporter
              .export(spans)
              .join(timeout.plus(TIMEOUT_MARGIN).toMillis(), TimeUnit.MILLISECONDS);
    } catch (
        RuntimeException
            e) { // counted as a failed export below, which frees the spans' slots in the queue
      result = CompletableResultCode.ofExceptionalFailure(e);
    }
    boolean succeeded = result.isSuccess();
    if (succeeded && failing) {
      log.info("spans are exported to {} again", url);
    } else if (!succeeded && !failing) {
      log.warn(
          "spans cannot be exported to {}, and are dropped until an export succeeds; messages are not affected: {}",
          url,
          describe(result.getFailureThrowable()));
    }
    failing = !succeeded;
    if (succeeded) {
      counters.onExported(spans.size());
      return CompletableResultCode.ofSuccess();
    }
    counters.onExportFailed(spans.size());
    return CompletableResultCode.ofFailure();
  }

  /**
   * Returns the cause and the remedy of a failed export. The body of the collector's response is
   * omitted, because it may echo a token.
   */
  private static String describe(@Nullable Throwable failure) {
    if (failure instanceof FailedExportException.HttpExportException http) {
      HttpResponse response = http.getResponse();
      if (response != null) {
        return describe(response.getStatusCode());
      }
    }
    String reason = "no response within escrowmq.tracing.timeout";
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      reason = cause.toString();
      if (cause instanceof SSLException) {
        return reason + ". Check the TLS settings below escrowmq.tracing.";
      }
    }
    return reason
        + ". Check that escrowmq.tracing.endpoint is a running collector's port for OTLP over HTTP"
        + " (usually 4318), and not its port for gRPC (4317).";
  }

  private static String describe(int status) {
    String remedy =
        switch (status) {
          case 401, 403 -> "Check the credentials in escrowmq.tracing.headers-file.";
          case 404, 405 -> "Check the path in escrowmq.tracing.endpoint.";
          default -> "See the collector's log.";
        };
    return "the collector responded with HTTP " + status + ". " + remedy;
  }

  private void renewCredentials() {
    switch (credentials.refresh()) {
      case SAME -> {}
      case RENEWED -> {
        SpanExporter previous = exporter;
        exporter = build(credentials.current());
        CompletableResultCode _ = previous.shutdown();
        log.info("the changed credentials for the export of spans are in use");
      }
      case REFUSED ->
          log.warn(
              "the changed credentials for the export of spans are unusable, so the previous ones stay in use: {}",
              credentials.problem().orElse(""));
    }
  }

  private SpanExporter build(CollectorCredentials current) {
    OtlpHttpSpanExporterBuilder builder =
        OtlpHttpSpanExporter.builder()
            .setEndpoint(url.toString())
            .setTimeout(timeout)
            .setConnectTimeout(timeout)
            // Buffers are not reused, because an abandoned request may still be reading its spans.
            .setMemoryMode(MemoryMode.IMMUTABLE_DATA);
    current.headers().forEach(builder::addHeader);
    if (!current.authorities().isEmpty() || current.identity().isPresent()) {
      try {
        X509TrustManager trust =
            current.authorities().isEmpty()
                ? trustOfJvm()
                : TlsIdentity.trustManager(current.authorities());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keyManagers(current), new TrustManager[] {trust}, null);
        builder.setSslContext(tls, trust);
      } catch (IOException | GeneralSecurityException e) {
        throw new IllegalStateException("TLS cannot be set up for the export of spans", e);
      }
    }
    return builder.build();
  }

  private static X509TrustManager trustOfJvm() throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  private static KeyManager[] keyManagers(CollectorCredentials current)
      throws IOException, GeneralSecurityException {
    char[] noPassword = new char[0];
    KeyStore keys = KeyStore.getInstance(KeyStore.getDefaultType());
    keys.load(null, null);
    if (current.identity().isPresent()) {
      TlsIdentity identity = current.identity().get();
      keys.setKeyEntry(
          "client", identity.key(), noPassword, identity.chain().toArray(Certificate[]::new));
    }
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(keys, noPassword);
    return factory.getKeyManagers();
  }

  @Override
  public CompletableResultCode flush() {
    return CompletableResultCode.ofSuccess();
  }

  @Override
  public CompletableResultCode shutdown() {
    return exporter.shutdown();
  }
}
