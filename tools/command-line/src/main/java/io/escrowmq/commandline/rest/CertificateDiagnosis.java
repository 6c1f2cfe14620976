package io.escrowmq.commandline.rest;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Explains a TLS failure by inspecting the certificate that the server presents. */
final class CertificateDiagnosis {

  private static final int TIMEOUT_MS = 5000;

  private CertificateDiagnosis() {}

  /**
   * Returns an exception that describes the problem and its remedy.
   *
   * @param server the server whose certificate was rejected
   * @param refusal the connection's failure
   * @param now the time against which validity is checked
   */
  static CliException explain(URI server, SSLException refusal, Instant now) {
    @Nullable X509Certificate presented = fetchCertificate(server).orElse(null);
    String subject = "the certificate of " + server;
    if (presented != null && presented.getNotAfter().toInstant().isBefore(now)) {
      return failure(
          subject + " expired on " + presented.getNotAfter().toInstant(),
          "Replace the server's certificate file (server.ssl.certificate); no restart is"
              + " needed.");
    }
    if (presented != null && presented.getNotBefore().toInstant().isAfter(now)) {
      return failure(
          subject + " is not valid until " + presented.getNotBefore().toInstant(),
          "Check this machine's clock. If it is correct, wait, or give the server another"
              + " certificate.");
    }
    if (presented != null
        && String.valueOf(refusal.getMessage()).matches("(?s).*No (subject alt|name match).*")) {
      return failure(
          subject + " is for " + names(presented) + " and not for " + server.getHost(),
          "Use one of these names in --server, or give the server a certificate for its address.");
    }
    return failure(
        subject + " is not trusted (" + refusal.getMessage() + ")",
        "Pass the server's certificate, or its issuer's, with --ca FILE.");
  }

  private static CliException failure(String what, String hint) {
    return new CliException(ExitCode.NO_CONNECTION, what, hint);
  }

  /** Returns the names and addresses for which a certificate is valid. */
  private static String names(X509Certificate certificate) {
    try {
      @Nullable Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      if (names != null) {
        return names.stream()
            .map(name -> String.valueOf(name.get(1)))
            .collect(Collectors.joining(", "));
      }
    } catch (CertificateException e) {
      return "unreadable names (" + e.getMessage() + ")";
    }
    return certificate.getSubjectX500Principal().getName();
  }

  /** Starts a handshake and aborts it once the certificate has arrived, so no request is sent. */
  private static Optional<X509Certificate> fetchCertificate(URI server) {
    AtomicReference<@Nullable X509Certificate> presented = new AtomicReference<>();
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {new CapturingTrustManager(presented)}, null);
      int port = server.getPort() < 0 ? 443 : server.getPort();
      String host = Objects.requireNonNullElse(server.getHost(), "");
      try (Socket plain = new Socket()) {
        plain.setSoTimeout(TIMEOUT_MS);
        plain.connect(new InetSocketAddress(host, port), TIMEOUT_MS);
        try (SSLSocket socket =
            (SSLSocket) context.getSocketFactory().createSocket(plain, host, port, true)) {
          socket.startHandshake();
        }
      }
    } catch (IOException | GeneralSecurityException e) {
      return Optional.ofNullable(presented.get()); // the trust manager always aborts the handshake
    }
    return Optional.ofNullable(presented.get());
  }

  /** Rejects every certificate and records the one presented. */
  private record CapturingTrustManager(AtomicReference<@Nullable X509Certificate> shown)
      implements X509TrustManager {

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      shown.set(chain[0]);
      throw new CertificateException("seen");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("this trust manager does not verify client certificates");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
