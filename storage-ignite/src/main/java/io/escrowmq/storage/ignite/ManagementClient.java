package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.ignite.client.SslConfiguration;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Reads from Ignite's REST API, because the client protocol does not expose node settings. */
final class ManagementClient implements AutoCloseable {

  static final String REMEDY =
      "List the REST server of every Ignite node in escrowmq.storage.ignite.management-urls, and"
          + " check that this server can reach them.";

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  private final ConnectionOptions options;
  private final HttpClient http;

  ManagementClient(ConnectionOptions options) {
    this.options = options;
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .connectTimeout(CONNECT_TIMEOUT);
    if (options.tls().enabled()) {
      builder.sslContext(context(options.tls()));
    }
    this.http = builder.build();
  }

  /** Returns the resource at a path below {@code /management/v1/}. */
  JsonNode get(URI node, String path) throws IOException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(node.resolve("/management/v1/" + path)).timeout(RESPONSE_TIMEOUT);
    if (!options.username().isEmpty()) {
      byte[] credentials =
          (options.username() + ":" + options.password().current())
              .getBytes(StandardCharsets.UTF_8);
      request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
    }
    try {
      HttpResponse<String> response =
          http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != HttpURLConnection.HTTP_OK) {
        throw new IOException("HTTP status " + response.statusCode() + " for " + path);
      }
      return JsonMapper.shared().readTree(response.body());
    } catch (JacksonException e) {
      throw new IOException("the response for " + path + " is not JSON", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private static SSLContext context(SslConfiguration tls) {
    String file = Objects.requireNonNull(tls.trustStorePath());
    try {
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(
          KeyStore.getInstance(
              new File(file), Objects.requireNonNull(tls.trustStorePassword()).toCharArray()));
      file = tls.keyStorePath();
      char[] password = Objects.requireNonNull(tls.keyStorePassword()).toCharArray();
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(file == null ? null : KeyStore.getInstance(new File(file), password), password);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw StorageException.refused(
          file + " cannot be read: " + e.getMessage(),
          "Check escrowmq.storage.ignite.trust-store and key-store, and their passwords.",
          e);
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
