package io.escrowmq.light.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * Reads the process-wide TLS configuration of the official client, which consists of system
 * properties such as {@code tls.enable} (source: {@code TlsSystemConfig} and {@code TlsHelper} of
 * Apache RocketMQ 5.x). Used by the libraries that applications configure in the same way. Unlike
 * the official client, they always verify the server's certificate and host name. This class sets
 * no property.
 */
public final class SystemTls {

  /**
   * The official client's class that copies the system properties once into static fields, which
   * applications may also set.
   */
  private static final String OFFICIAL_CONFIG_CLASS =
      "org.apache.rocketmq.remoting.netty.TlsSystemConfig";

  private static final Pattern KEY =
      Pattern.compile("-----BEGIN (ENCRYPTED )?PRIVATE KEY-----([^-]+)-");

  private enum Setting {
    ENABLED("tls.enable", "tlsEnable", "false"),
    TRUSTED("tls.client.trustCertPath", "tlsClientTrustCertPath", ""),
    CERTIFICATE("tls.client.certPath", "tlsClientCertPath", ""),
    KEY_FILE("tls.client.keyPath", "tlsClientKeyPath", ""),
    PASSWORD("tls.client.keyPassword", "tlsClientKeyPassword", "");

    private final String property;
    private final String field;
    private final String defaultValue;

    Setting(String property, String field, String defaultValue) {
      this.property = property;
      this.field = field;
      this.defaultValue = defaultValue;
    }

    boolean isOn() {
      return Boolean.parseBoolean(text());
    }

    String text() {
      try {
        return Objects.toString(
            Class.forName(OFFICIAL_CONFIG_CLASS).getField(field).get(null), defaultValue);
      } catch (ReflectiveOperationException absent) {
        return System.getProperty(property, defaultValue);
      }
    }
  }

  private SystemTls() {}

  /** Whether all connections of the process must use TLS. */
  public static boolean isEnabled() {
    return Setting.ENABLED.isOn();
  }

  /**
   * Returns the trust managers for the configured file, or for the JDK's default trust store if
   * there is no file.
   */
  private static TrustManager[] trust() throws IOException, GeneralSecurityException {
    KeyStore trusted = null;
    if (!Setting.TRUSTED.text().isBlank()) {
      trusted = emptyStore();
      for (Certificate one : certificates(Setting.TRUSTED)) {
        trusted.setCertificateEntry("trusted-" + trusted.size(), one);
      }
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(trusted);
    return factory.getTrustManagers();
  }

  /**
   * Creates the TLS context for connections.
   *
   * @throws IllegalStateException if a file cannot be read
   */
  public static SSLContext context() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys(), trust(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(
          "cannot load the TLS files named by the system properties tls.client.*: " + e, e);
    }
  }

  private static KeyManager[] keys() throws IOException, GeneralSecurityException {
    if (Setting.CERTIFICATE.text().isBlank()) {
      return new KeyManager[0];
    }
    Certificate[] chain = certificates(Setting.CERTIFICATE);
    KeyStore own = emptyStore();
    char[] none = {};
    own.setKeyEntry("own", key(chain[0].getPublicKey().getAlgorithm()), none, chain);
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(own, none);
    return factory.getKeyManagers();
  }

  private static PrivateKey key(String algorithm) throws IOException, GeneralSecurityException {
    String file = Setting.KEY_FILE.text();
    Matcher pem =
        KEY.matcher(file.isBlank() ? "" : new String(Files.readAllBytes(Path.of(file)), UTF_8));
    if (!pem.find()) {
      throw new InvalidKeySpecException(
          "tls.client.keyPath must name a PEM file with a PKCS #8 key; convert the key with"
              + " openssl pkcs8 -topk8");
    }
    byte[] bytes = Base64.getMimeDecoder().decode(pem.group(2));
    return KeyFactory.getInstance(algorithm)
        .generatePrivate(pem.group(1) == null ? new PKCS8EncodedKeySpec(bytes) : decrypted(bytes));
  }

  private static PKCS8EncodedKeySpec decrypted(byte[] bytes)
      throws IOException, GeneralSecurityException {
    EncryptedPrivateKeyInfo key = new EncryptedPrivateKeyInfo(bytes);
    // Older JDKs return only "PBES2"; the string form of the parameters is then the full algorithm
    // name.
    String name =
        key.getAlgName().equals("PBES2") ? key.getAlgParameters().toString() : key.getAlgName();
    Cipher cipher = Cipher.getInstance(name);
    cipher.init(
        Cipher.DECRYPT_MODE,
        SecretKeyFactory.getInstance(name)
            .generateSecret(new PBEKeySpec(Setting.PASSWORD.text().toCharArray())),
        key.getAlgParameters());
    return key.getKeySpec(cipher);
  }

  private static Certificate[] certificates(Setting file) throws IOException, CertificateException {
    try (InputStream content = Files.newInputStream(Path.of(file.text()))) {
      Certificate[] all =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(content)
              .toArray(new Certificate[0]);
      if (all.length == 0) {
        throw new CertificateException(file.property + " names a file without certificates");
      }
      return all;
    }
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    return store;
  }
}
