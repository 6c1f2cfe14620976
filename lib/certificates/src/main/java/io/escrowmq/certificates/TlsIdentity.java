package io.escrowmq.certificates;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A server's identity: a certificate and its private key.
 *
 * @param chain the server's own certificate, followed by the intermediate certificates
 */
public record TlsIdentity(PrivateKey key, List<X509Certificate> chain) {

  private static final Pattern KEY = block("PRIVATE KEY");
  private static final Pattern CERTIFICATE = block("(?:X509 |TRUSTED )?CERTIFICATE");

  public TlsIdentity {
    chain = List.copyOf(chain);
  }

  private static Pattern block(String label) {
    return Pattern.compile("-----BEGIN " + label + "-----([^-]+)-----END " + label + "-----");
  }

  /**
   * Reads the content of two PEM files, which may be the same file.
   *
   * @throws GeneralSecurityException if the key does not match the certificate, or either cannot be
   *     read
   */
  public static TlsIdentity of(byte[] certificate, byte[] key) throws GeneralSecurityException {
    List<X509Certificate> chain = certificates(certificate);
    PublicKey publicKey = chain.getFirst().getPublicKey();
    Matcher text = KEY.matcher(new String(key, StandardCharsets.ISO_8859_1));
    if (!text.find()) {
      throw new GeneralSecurityException("there is no 'BEGIN PRIVATE KEY' in the key's file");
    }
    PrivateKey secret =
        KeyFactory.getInstance(publicKey.getAlgorithm())
            .generatePrivate(new PKCS8EncodedKeySpec(decoded(text)));
    requirePair(secret, publicKey);
    return new TlsIdentity(secret, chain);
  }

  /**
   * Returns the certificates in a file, at least one.
   *
   * @throws GeneralSecurityException if there is none, or one is damaged
   */
  public static List<X509Certificate> certificates(byte[] content) throws GeneralSecurityException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509Certificate> found = new ArrayList<>();
    Matcher text = CERTIFICATE.matcher(new String(content, StandardCharsets.ISO_8859_1));
    while (text.find()) {
      found.add(certificate(factory, decoded(text)));
    }
    if (found.isEmpty()) {
      factory.generateCertificates(new ByteArrayInputStream(content)).stream()
          .map(X509Certificate.class::cast)
          .forEach(found::add);
    }
    if (found.isEmpty()) {
      throw new GeneralSecurityException("there is no certificate in the file");
    }
    return found;
  }

  private static X509Certificate certificate(CertificateFactory factory, byte[] encoded)
      throws CertificateException {
    return (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(encoded));
  }

  private static byte[] decoded(Matcher block) throws GeneralSecurityException {
    try {
      return Base64.getMimeDecoder().decode(block.group(1));
    } catch (IllegalArgumentException e) {
      throw new GeneralSecurityException("a PEM block of the file is incomplete", e);
    }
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
