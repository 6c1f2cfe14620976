package io.escrowmq.protocol.net;

import io.escrowmq.certificates.TlsIdentity;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Verifies the certificate of another server of the cluster. Only the signer is checked, and not
 * the host name (as between the members of a Raft store), because routes name servers by their IP
 * addresses.
 */
public final class PeerTrustManager extends X509ExtendedTrustManager {

  private final X509TrustManager signers;

  private PeerTrustManager(List<X509Certificate> trusted)
      throws IOException, GeneralSecurityException {
    this.signers = TlsIdentity.trustManager(trusted);
  }

  /** Trusts the certificates that an authority in the PEM file has signed. Blocks. */
  public static PeerTrustManager ofAuthority(Path file)
      throws IOException, GeneralSecurityException {
    return new PeerTrustManager(TlsIdentity.certificates(Files.readAllBytes(file)));
  }

  /**
   * Trusts only the first certificate in the PEM file, because a public authority in the rest of
   * the chain also signs the certificates of strangers. Blocks.
   */
  public static PeerTrustManager ofOwnCertificate(Path file)
      throws IOException, GeneralSecurityException {
    return new PeerTrustManager(TlsIdentity.certificates(Files.readAllBytes(file)).subList(0, 1));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    signers.checkServerTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    signers.checkClientTrusted(chain, authType);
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
  public X509Certificate[] getAcceptedIssuers() {
    return signers.getAcceptedIssuers();
  }
}
