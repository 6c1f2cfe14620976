package io.escrowmq.certificates;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * For the clients that a server runs: trusts the certificate of that server under any host name.
 * The certificate of any other server must match its host name, and be issued by an authority that
 * the Java runtime trusts, that is given, or that is in the chain of the client's server. The chain
 * file is read for every handshake, because certificates are renewed.
 */
public final class BrokerTrustManager extends X509ExtendedTrustManager {
  private final Path chainFile;
  private final List<String> encodedAuthorities;

  BrokerTrustManager(Path chainFile, List<String> encodedAuthorities) {
    this.chainFile = chainFile;
    this.encodedAuthorities = List.copyOf(encodedAuthorities);
  }

  /** Returns a trust store's certificates as DER in Base64, for a client in another process. */
  public static List<String> encodeAuthorities(KeyStore store) {
    try {
      List<String> encoded = new ArrayList<>();
      for (String alias : Collections.list(store.aliases())) {
        if (store.getCertificate(alias) instanceof X509Certificate certificate) {
          encoded.add(Base64.getEncoder().encodeToString(certificate.getEncoded()));
        }
      }
      return encoded.stream().sorted().toList();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the trust store cannot be read", e);
    }
  }

  /**
   * Returns a context for the server with this certificate file.
   *
   * @param authorities a result of {@link #encodeAuthorities}, or empty
   */
  public static SSLContext context(Path chainFile, List<String> authorities) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {new BrokerTrustManager(chainFile, authorities)}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the Java runtime does not support TLS", e);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    if (isForeign(chain)) {
      authorities().checkServerTrusted(chain, authType, socket);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    if (isForeign(chain)) {
      authorities().checkServerTrusted(chain, authType, engine);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("the server's host name is unknown");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException("this trust manager accepts no clients");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }

  private boolean isForeign(X509Certificate[] chain) throws CertificateException {
    return ownChain().indexOf(chain[0]) != 0;
  }

  private List<X509Certificate> ownChain() throws CertificateException {
    try {
      return TlsIdentity.certificates(Files.readAllBytes(chainFile));
    } catch (IOException | GeneralSecurityException e) {
      throw new CertificateException("cannot read " + chainFile, e);
    }
  }

  private X509ExtendedTrustManager authorities() throws CertificateException {
    List<X509Certificate> trusted = new ArrayList<>(ownChain());
    try {
      for (String authority : encodedAuthorities) {
        trusted.addAll(TlsIdentity.certificates(Base64.getDecoder().decode(authority)));
      }
      TrustManagerFactory runtime =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      runtime.init((KeyStore) null);
      trusted.addAll(
          List.of(((X509TrustManager) runtime.getTrustManagers()[0]).getAcceptedIssuers()));
      return TlsIdentity.trustManager(trusted);
    } catch (IOException | GeneralSecurityException e) {
      throw new CertificateException("cannot load the trusted authorities", e);
    }
  }
}
