package io.escrowmq.certificates;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A server's identity: a certificate and its private key.
 *
 * @param chain the server's own certificate, followed by the intermediate certificates
 */
public record TlsIdentity(PrivateKey key, List<X509Certificate> chain) {

  public TlsIdentity {
    chain = List.copyOf(chain);
  }

  /**
   * Reads the content of two PEM files, which may be the same file. The key has no password, and is
   * in PKCS#8, PKCS#1 or SEC 1.
   *
   * @throws GeneralSecurityException if the key does not match the certificate, or either cannot be
   *     read
   */
  public static TlsIdentity of(byte[] certificate, byte[] key) throws GeneralSecurityException {
    List<X509Certificate> chain = certificates(certificate);
    PrivateKey secret = PemBlocks.parse(pemText(key)).privateKey();
    requirePair(secret, chain.getFirst().getPublicKey());
    return new TlsIdentity(secret, chain);
  }

  /**
   * Returns the certificates in a file, at least one.
   *
   * @throws GeneralSecurityException if there is none, or one is damaged
   */
  public static List<X509Certificate> certificates(byte[] content) throws GeneralSecurityException {
    List<X509Certificate> found;
    try {
      // The JDK reads a file that has only certificates, so a command need not load Bouncy Castle.
      String text = pemText(content);
      byte[] plain =
          text.contains("-----BEGIN ") ? text.getBytes(StandardCharsets.ISO_8859_1) : content;
      found =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(plain))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
    } catch (CertificateException _) {
      found = PemBlocks.parse(pemText(content)).certificates();
    }
    if (found.isEmpty()) {
      throw new GeneralSecurityException("there is no certificate in the file");
    }
    return found;
  }

  /**
   * Puts each boundary on its own line. Both parsers silently skip a block that begins elsewhere.
   */
  private static String pemText(byte[] content) {
    return new String(content, StandardCharsets.ISO_8859_1)
        .replaceAll("-----(BEGIN|END) [A-Z0-9 ]+-----", "\n$0\n");
  }

  /**
   * Rejects a key that belongs to a different certificate. While the files are being replaced, one
   * may be new and the other old.
   *
   * @throws GeneralSecurityException if the key does not match
   */
  public static void requirePair(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    boolean pair =
        key instanceof RSAKey secret && publicKey instanceof RSAKey known
            ? secret.getModulus().equals(known.getModulus())
            : signs(key, publicKey);
    if (!pair) {
      throw new GeneralSecurityException("the key does not belong to the certificate");
    }
  }

  private static boolean signs(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    String algorithm =
        publicKey.getAlgorithm().equals("EC") ? "SHA256withECDSA" : publicKey.getAlgorithm();
    byte[] sample = "a sample".getBytes(StandardCharsets.US_ASCII);
    Signature signature = Signature.getInstance(algorithm);
    signature.initSign(key);
    signature.update(sample);
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    signature.update(sample);
    return signature.verify(signed);
  }

  /**
   * Rejects a certificate that these authorities did not sign, or that has expired.
   *
   * @throws GeneralSecurityException if a peer that trusts only these authorities would reject the
   *     certificate
   */
  public void requireSignedBy(List<X509Certificate> authorities)
      throws IOException, GeneralSecurityException {
    try {
      trustManager(authorities)
          .checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
    } catch (CertificateException e) {
      throw new GeneralSecurityException(
          "the certificate is not trusted by the authority's file: " + e.getMessage(), e);
    }
  }

  /** Returns a trust manager that trusts only certificates signed by the given authorities. */
  public static X509ExtendedTrustManager trustManager(Collection<? extends Certificate> authorities)
      throws IOException, GeneralSecurityException {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    for (Certificate authority : authorities) {
      trusted.setCertificateEntry("authority-" + trusted.size(), authority);
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(trusted);
    for (TrustManager manager : factory.getTrustManagers()) {
      if (manager instanceof X509ExtendedTrustManager known) {
        return known;
      }
    }
    throw new IllegalStateException("this Java runtime has no X.509 trust manager");
  }
}
