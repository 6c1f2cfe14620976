package io.escrowmq.server.rest.forwarding;

import io.escrowmq.server.HttpEndpoint;
import io.escrowmq.server.tls.CertificateRenewed;
import java.net.http.HttpClient;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Provides the HTTP client for the REST APIs of the other servers that share the store. The client
 * uses TLS if this server's API does, because the servers of a cluster are configured alike. With
 * TLS it trusts {@code server.ssl.trust-certificate}, or the JVM's trust store, and presents this
 * server's certificate on request.
 */
@Component
final class PeerHttpClientProvider {

  /** The timeout for connecting, and for a forwarded request. */
  static final Duration TIMEOUT = Duration.ofSeconds(15);

  private final HttpEndpoint localEndpoint;
  private @Nullable HttpClient http;

  PeerHttpClientProvider(HttpEndpoint localEndpoint) {
    this.localEndpoint = localEndpoint;
  }

  /** Returns {@code http} or {@code https}. */
  String scheme() {
    return localEndpoint.scheme();
  }

  /** Discards the client, so that the next request uses the renewed certificate. */
  @EventListener
  synchronized void renewed(CertificateRenewed event) {
    http = null;
  }

  /**
   * Returns the client, which is created on first use because a server without peers needs none.
   */
  synchronized HttpClient http() {
    HttpClient made = http;
    if (made == null) {
      HttpClient.Builder client = HttpClient.newBuilder().connectTimeout(TIMEOUT);
      localEndpoint.tls().ifPresent(bundle -> client.sslContext(bundle.createSslContext()));
      made = client.build();
      http = made;
    }
    return made;
  }
}
