package io.escrowmq.light.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the process-wide TLS configuration of the official client, which consists of system
 * properties such as {@code tls.enable} (source: {@code TlsSystemConfig} and {@code TlsHelper} of
 * Apache RocketMQ 5.x). Used by the libraries that applications configure in the same way. As in
 * the official client, host names are not verified, unless {@link #verifyHostNames} is called.
 */
public final class SystemTls {

  private static final Logger log = LoggerFactory.getLogger(SystemTls.class);

  /**
   * The official client's class that copies the system properties once into static fields, which
   * applications may also set.
   */
  private static final String OFFICIAL_CONFIG_CLASS =
      "org.apache.rocketmq.remoting.netty.TlsSystemConfig";

  private static final String HOST_NAMES = "escrowmq.tls.verify-host-names";

  private static final Pattern KEY =
      Pattern.compile("-----BEGIN (ENCRYPTED )?PRIVATE KEY-----([^-]+)-");

  private enum Setting {
    ENABLED("tls.enable", "tlsEnable", "false"),
    TEST_MODE("tls.test.mode.enable", "tlsTestModeEnable", "true"),
    CHECKS("tls.client.authServer", "tlsClientAuthServer", "false"),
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
        return Objects.toString(official().get(null), defaultValue);
      } catch (ReflectiveOperationException absent) {
        return System.getProperty(property, defaultValue);
      }
    }

    void set(Object value) {
      System.setProperty(property, value.toString());
      try {
        official().set(null, value);
      } catch (ReflectiveOperationException absent) {
        log.trace(
            "Could not set {} in the official client, which is probably not on the class path",
            property,
            absent);
      }
    }

    private Field official() throws ReflectiveOperationException {
      return Class.forName(OFFICIAL_CONFIG_CLASS).getField(field);
    }
  }

  private SystemTls() {}

  /** Whether all connections of the process must use TLS. */
  public static boolean isEnabled() {
    return Setting.ENABLED.isOn();
  }

  /** Makes the process trust only the certificates in this PEM file. */
  public static void trustOnly(Path file) {
    Setting.TRUSTED.set(file.toString());
    Setting.CHECKS.set(true);
    Setting.TEST_MODE.set(false);
  }

  /** Decides whether later contexts require a certificate to name the server's host. */
  public static void verifyHostNames(boolean verify) {
    System.setProperty(HOST_NAMES, String.valueOf(verify));
  }

  /** Whether a certificate must name the server's host. */
  public static boolean verifiesHostNames() {
    return Boolean.getBoolean(HOST_NAMES);
  }

  /** Whether a file of trusted certificates is configured and in effect. */
  public static boolean hasTruststore() {
    return !trustsAllCertificates() && !Setting.TRUSTED.text().isBlank();
  }

  /** Whether every certificate is accepted, which is the default. */
  public static boolean trustsAllCertificates() {
    return Setting.TEST_MODE.isOn() || !Setting.CHECKS.isOn();
  }

  /**
   * Returns a trust manager for the configured file, or for the JDK's default trust store if there
   * is no file.
   */
  public static X509TrustManager trust() throws IOException, GeneralSecurityException {
    KeyStore trusted = null;
    if (hasTruststore()) {
      trusted = emptyStore();
      for (Certificate one : certificates(Setting.TRUSTED)) {
        trusted.setCertificateEntry("trusted-" + trusted.size(), one);
      }
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(trusted);
    return Arrays.stream(factory.getTrustManagers())
        .filter(X509TrustManager.class::isInstance)
        .map(X509TrustManager.class::cast)
        .findFirst()
        .orElseThrow(() -> new GeneralSecurityException("this JDK has no X.509 trust manager"));
  }

  /**
   * Creates the TLS context for connections.
   *
   * @throws IllegalStateException if a file cannot be read
   */
  public static SSLContext context() {
    return context(mismatch -> log.debug("A certificate names another host: {}", mismatch));
  }

  /**
   * Like {@link #context()}.
   *
   * @param onOtherHost receives the reason whenever a certificate for another host is accepted only
   *     because {@link #verifyHostNames} was never called
   */
  public static SSLContext context(Consumer<String> onOtherHost) {
    if (trustsAllCertificates()) {
      log.warn(
          "Connections are encrypted, but any server is trusted. Set the system properties"
              + " tls.test.mode.enable=false, tls.client.authServer=true and tls.client.trustCertPath");
    }
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys(), new TrustManager[] {trustManager(onOtherHost)}, null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(
          "cannot load the TLS files named by the system properties tls.client.*: " + e, e);
    }
  }

  private static TrustManager trustManager(Consumer<String> onOtherHost)
      throws IOException, GeneralSecurityException {
    if (trustsAllCertificates()) {
      return new AnyHostTrustManager(null, onOtherHost);
    }
    boolean decided = System.getProperty(HOST_NAMES) != null;
    return verifiesHostNames()
        ? trust()
        : new AnyHostTrustManager(trust(), decided ? mismatch -> {} : onOtherHost);
  }

  private static KeyManager[] keys() throws IOException, GeneralSecurityException {
    if (Setting.TEST_MODE.isOn() || Setting.CERTIFICATE.text().isBlank()) {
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

  /**
   * Validates a server's certificate chain, and only reports a wrong host name. The delegate checks
   * the name only if it is given the socket.
   */
  private static final class AnyHostTrustManager extends X509ExtendedTrustManager {
    private final @Nullable X509TrustManager delegate;
    private final Consumer<String> onOtherHost;

    AnyHostTrustManager(@Nullable X509TrustManager delegate, Consumer<String> onOtherHost) {
      this.onOtherHost = onOtherHost;
      this.delegate = delegate;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind)
        throws CertificateException {
      if (delegate != null) {
        delegate.checkServerTrusted(chain, kind);
      }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind, Socket socket)
        throws CertificateException {
      checkServerTrusted(chain, kind);
      if (delegate instanceof X509ExtendedTrustManager withHost) {
        try {
          withHost.checkServerTrusted(chain, kind, socket);
        } catch (CertificateException e) {
          onOtherHost.accept(chain[0].getSubjectX500Principal() + ": " + e.getMessage());
        }
      }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String kind, SSLEngine engine)
        throws CertificateException {
      checkServerTrusted(chain, kind);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind)
        throws CertificateException {
      throw new CertificateException("this trust manager does not verify client certificates");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind, Socket socket)
        throws CertificateException {
      checkClientTrusted(chain, kind);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String kind, SSLEngine engine)
        throws CertificateException {
      checkClientTrusted(chain, kind);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return delegate == null ? new X509Certificate[0] : delegate.getAcceptedIssuers();
    }
  }
}
