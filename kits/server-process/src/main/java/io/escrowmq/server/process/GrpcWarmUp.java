package io.escrowmq.server.process;

import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Makes the first TLS connection to a server's gRPC port. The server loads gRPC and TLS and creates
 * its certificate on that connection, which takes about one processor second. RocketMQ's Java
 * client allows a handshake 10 s and has no setting for it, so on an overloaded machine the client
 * must not be the first to connect.
 */
public final class GrpcWarmUp {
  private static final int READ_TIMEOUT_MS = 60_000;

  private GrpcWarmUp() {}

  /** Returns the server after it has completed one handshake. Call it again after a restart. */
  public static ServerProcess run(ServerProcess server) {
    URI address = URI.create("grpc://" + server.grpc());
    try {
      SSLContext tls = SSLContext.getInstance("TLS");
      tls.init(null, new TrustManager[] {new TrustAnyServer()}, null);
      try (SSLSocket socket =
          (SSLSocket) tls.getSocketFactory().createSocket(address.getHost(), address.getPort())) {
        socket.setSoTimeout(READ_TIMEOUT_MS);
        socket.startHandshake();
      }
      return server;
    } catch (IOException | GeneralSecurityException e) {
      server.close();
      throw new IllegalStateException("the TLS handshake with " + address + " failed", e);
    }
  }

  /** Accepts the self-signed certificate of the server under test. No data is sent. */
  private static final class TrustAnyServer implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
