package io.escrowmq.spring.internal.client;

import io.escrowmq.light.internal.SystemTls;
import io.escrowmq.spring.ServerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXReason;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Diagnoses why TLS connections fail, and suggests a remedy. Uses the same trust store as the
 * client.
 */
public final class ServerCertificates {

  private static final int TIMEOUT_MS = 3_000;
  private static final int MAX_LISTED_ISSUERS = 3;
  private static final String TRUSTSTORE = "the truststore of escrowmq.client.ssl.bundle";

  private ServerCertificates() {}

  /**
   * Fetches the servers' certificates, which takes a few seconds if the servers do not respond.
   *
   * @return the reason and the remedy for the first certificate that this application rejects;
   *     empty if none is rejected, TLS is off, or no server responds
   */
  public static Optional<String> refusal(ServerAddress address) {
    if (!address.tls()) {
      return Optional.empty();
    }
    try {
      X509TrustManager trust = SystemTls.trust();
      return Arrays.stream(address.servers().split(";", -1))
          .flatMap(server -> refusal(server, trust).stream())
          .findFirst();
    } catch (IOException | GeneralSecurityException e) {
      return Optional.of(TRUSTSTORE + " cannot be read: " + e.getMessage());
    }
  }

  /**
   * Returns one sentence for each trusted certificate that has expired. Connections may still
   * succeed until a server presents a certificate from the renewed authority.
   */
  public static List<String> outdated() {
    if (!SystemTls.hasTruststore()) {
      return List.of();
    }
    try {
      return Arrays.stream(SystemTls.trust().getAcceptedIssuers())
          .filter(ServerCertificates::isExpired)
          .map(one ->
              TRUSTSTORE
                  + " has "
                  + describe(one)
                  + ": add the certificate authority's renewed certificate to it")
          .toList();
    } catch (IOException | GeneralSecurityException e) {
      return List.of(TRUSTSTORE + " cannot be read: " + e.getMessage());
    }
  }

  private static Optional<String> refusal(String server, X509TrustManager trust) {
    RecordingTrustManager recordingTrustManager = new RecordingTrustManager(server, trust);
    int colon = server.lastIndexOf(':');
    String host = server.substring(0, colon);
    try (Socket socket = new Socket()) {
      int port = Integer.parseInt(server.substring(colon + 1));
      socket.connect(new InetSocketAddress(host, port), TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {recordingTrustManager}, null);
      try (SSLSocket encrypted =
          (SSLSocket) context.getSocketFactory().createSocket(socket, host, port, true)) {

        SSLParameters parameters = encrypted.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        encrypted.setSSLParameters(parameters);
        encrypted.startHandshake();
      }
    } catch (IOException | IllegalArgumentException | GeneralSecurityException e) {
      // Report only a rejected certificate. The client reports any other connection problem itself.
      return recordingTrustManager.refusal().or(() -> otherHost(server, e));
    }
    return Optional.empty();
  }

  /** The JDK compares the host name after the trust manager has accepted the chain. */
  private static Optional<String> otherHost(String server, Exception failure) {
    return failure.getCause() instanceof CertificateException cause
        ? Optional.of(
            "the certificate of the server "
                + server
                + " does not name that host ("
                + cause.getMessage()
                + "): add the host to the certificate's alternative names, or connect to a name that the certificate has")
        : Optional.empty();
  }

  private static boolean isExpired(X509Certificate certificate) {
    try {
      certificate.checkValidity();
      return false;
    } catch (CertificateExpiredException e) {
      return true;
    } catch (CertificateNotYetValidException e) {
      return false;
    }
  }

  private static String describe(X509Certificate certificate) {
    return certificate.getSubjectX500Principal()
        + (isExpired(certificate) ? ", which expired on " : ", valid until ")
        + certificate.getNotAfter().toInstant();
  }

  /** Verifies certificates like the client, and records why a certificate was rejected. */
  private static final class RecordingTrustManager implements X509TrustManager {

    private final String server;
    private final X509TrustManager delegate;
    private @Nullable String refusal;

    RecordingTrustManager(String server, X509TrustManager delegate) {
      this.server = server;
      this.delegate = delegate;
    }

    Optional<String> refusal() {
      return Optional.ofNullable(refusal);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind)
        throws CertificateException {
      try {
        delegate.checkServerTrusted(chain, kind);
      } catch (CertificateException e) {
        refusal = reason(chain, e);
        throw e;
      }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind)
        throws CertificateException {
      delegate.checkClientTrusted(chain, kind);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return delegate.getAcceptedIssuers();
    }

    private String reason(X509Certificate[] chain, CertificateException cause) {
      for (X509Certificate one : chain) {
        String subject =
            "the certificate " + one.getSubjectX500Principal() + " of the server " + server;
        try {
          one.checkValidity();
        } catch (CertificateExpiredException e) {
          return subject
              + " expired on "
              + one.getNotAfter().toInstant()
              + ": renew it on the server";
        } catch (CertificateNotYetValidException e) {
          return subject
              + " is not valid before "
              + one.getNotBefore().toInstant()
              + ": correct this machine's clock, or renew the certificate on the server";
        }
      }
      String shown =
          "the certificate " + chain[0].getSubjectX500Principal() + " of the server " + server;
      return isUnknownSigner(cause.getCause())
          ? shown
              + " is signed by an authority that this application does not know ("
              + chain[chain.length - 1].getIssuerX500Principal()
              + "): put its certificate into "
              + TRUSTSTORE
              + ", which has "
              + known()
          : shown + " was rejected: " + cause.getMessage();
    }

    /**
     * Returns whether the exception means that the certificate's issuer is unknown. {@code
     * NO_TRUST_ANCHOR} and {@code INVALID_SIGNATURE} occur if the issuer only has the same name as
     * a trusted authority.
     */
    private static boolean isUnknownSigner(@Nullable Throwable cause) {
      return cause instanceof CertPathBuilderException
          || (cause instanceof CertPathValidatorException refused
              && (refused.getReason() == PKIXReason.NO_TRUST_ANCHOR
                  || refused.getReason() == BasicReason.INVALID_SIGNATURE));
    }

    private String known() {
      X509Certificate[] all = getAcceptedIssuers();
      Stream<String> first =
          Arrays.stream(all).limit(MAX_LISTED_ISSUERS).map(ServerCertificates::describe);
      int more = all.length - MAX_LISTED_ISSUERS;
      return Stream.concat(first, more > 0 ? Stream.of(more + " more") : Stream.empty())
          .collect(Collectors.joining("; "));
    }
  }
}
