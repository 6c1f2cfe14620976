package io.escrowmq.archive.s3;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;

/** Creates the SDK's HTTP clients, which follow no redirects. */
final class UrlConnections {

  private static final int CONNECT_TIMEOUT_MS = 5_000;

  private UrlConnections() {}

  /** A read timeout of 0 means no limit. */
  static SdkHttpClient client(SSLContext tls, int readTimeoutMs) {
    // The JDK reuses a connection only for the same factory.
    SSLSocketFactory sockets = tls.getSocketFactory();
    return UrlConnectionHttpClient.create(uri -> {
      try {
        HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
        connection.setConnectTimeout(CONNECT_TIMEOUT_MS);
        connection.setReadTimeout(readTimeoutMs);
        if (connection instanceof HttpsURLConnection secure) {
          secure.setSSLSocketFactory(sockets);
        }
        return connection;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });
  }
}
