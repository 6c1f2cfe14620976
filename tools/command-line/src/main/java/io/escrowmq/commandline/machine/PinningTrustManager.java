package io.escrowmq.commandline.machine;

import io.escrowmq.certificates.TlsIdentity;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts two kinds of TLS server: a server that presents one of the given certificates, at any
 * address, and a server whose certificate is signed by one of those certificates and matches the
 * server's host name.
 */
public final class PinningTrustManager extends X509ExtendedTrustManager {

  private final Set<Certificate> pinned;
  private final X509ExtendedTrustManager issuerTrust;

  private PinningTrustManager(Set<Certificate> pinned, X509ExtendedTrustManager issuerTrust) {
    this.pinned = pinned;
    this.issuerTrust = issuerTrust;
  }

  /** Returns a context that trusts only the certificates in a PEM file. */
  public static SSLContext of(Path file) throws IOException, GeneralSecurityException {
    try (InputStream text = Files.newInputStream(file)) {
      return of(CertificateFactory.getInstance("X.509").generateCertificates(text));
    }
  }

  public static SSLContext of(Collection<? extends Certificate> certificates)
      throws IOException, GeneralSecurityException {
    if (certificates.isEmpty()) {
      throw new CertificateException("the file contains no certificate");
    }
    PinningTrustManager trustManager =
        new PinningTrustManager(Set.copyOf(certificates), TlsIdentity.trustManager(certificates));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {trustManager}, null);
    return context;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    if (!isPinned(chain)) {
      issuerTrust.checkServerTrusted(chain, type, engine);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    if (!isPinned(chain)) {
      issuerTrust.checkServerTrusted(chain, type, socket);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    if (!isPinned(chain)) {
      issuerTrust.checkServerTrusted(chain, type);
    }
  }

  private boolean isPinned(X509Certificate[] chain) throws CertificateException {
    if (chain.length == 0 || !pinned.contains(chain[0])) {
      return false;
    }
    chain[0].checkValidity();
    return true;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    throw noServer();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    throw noServer();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw noServer();
  }

  private static CertificateException noServer() {
    return new CertificateException("this trust manager does not verify client certificates");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return issuerTrust.getAcceptedIssuers();
  }
}
