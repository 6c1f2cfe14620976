package io.escrowmq.spring.boot;

import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.SystemTls;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.ServerCertificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.Collections;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.util.ClassUtils;

/**
 * Makes the client trust only the certificates of an SSL bundle. The trust applies to the whole
 * process, and so also to any official clients in the application.
 */
final class ServerTrust {

  private static final int LINE = 64;

  /**
   * The system property for Netty's default host name verification, which this class turns off if
   * the official client is present. Netty 4.2 verifies host names by default, but that client
   * passes no host name, so its connections would all fail. Other Netty-based libraries are
   * unaffected: they request the verification explicitly, as earlier Netty versions required.
   */
  private static final String HOST_NAMES =
      "io.netty.handler.ssl.defaultEndpointVerificationAlgorithm";

  private static final Logger log = LoggerFactory.getLogger(ServerTrust.class);

  private ServerTrust() {}

  /**
   * Logs at startup which certificates must be renewed. Runs in the background, and tolerates an
   * unavailable server.
   */
  static void logCertificateProblems(ServerAddress address) {
    if (!address.tls()) {
      return;
    }
    DaemonThreads.start(
        "certificates",
        () -> {
          ServerCertificates.outdated()
              .forEach(
                  expired -> log.warn("Server certificates may soon be rejected: {}", expired));
          ServerCertificates.refusal(address)
              .ifPresent(reason -> log.warn("No connection to a server: {}", reason));
        });
  }

  /**
   * Makes the process trust only the certificates in the bundle's truststore. Call before the first
   * connection.
   */
  static void use(String name, SslBundle bundle) {
    SslStoreBundle stores = bundle.getStores();
    if (stores.getKeyStore() != null) {
      throw new SetupException(
          "The SSL bundle " + name + " has a keystore, which this client does not use",
          "Remove the keystore; for mutual TLS, set the system properties"
              + " tls.client.certPath and tls.client.keyPath to the certificate and key files.");
    }
    @Nullable KeyStore trusted = stores.getTrustStore();
    if (trusted == null) {
      throw new SetupException(
          "The SSL bundle " + name + " trusts no certificate",
          "Add a truststore with the certificate authority that signed the servers'"
              + " certificates.");
    }
    if (ClassUtils.isPresent(ClientLogInitializer.CLIENT, ServerTrust.class.getClassLoader())
        && System.getProperty(HOST_NAMES) == null) {
      System.setProperty(HOST_NAMES, "NONE");
    }
    SystemTls.trustOnly(file(trusted));
  }

  private static Path file(KeyStore trusted) {
    try {
      StringBuilder text = new StringBuilder();
      for (String alias : Collections.list(trusted.aliases())) {
        @Nullable Certificate certificate = trusted.getCertificate(alias);
        if (certificate != null) {
          text.append("-----BEGIN CERTIFICATE-----\n")
              .append(
                  Base64.getMimeEncoder(LINE, new byte[] {'\n'})
                      .encodeToString(certificate.getEncoded()))
              .append("\n-----END CERTIFICATE-----\n");
        }
      }
      Path file = Files.createTempFile("escrowmq-trusted-", ".pem");
      file.toFile().deleteOnExit();
      return Files.writeString(file, text);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the certificates of the SSL bundle cannot be read", e);
    } catch (IOException e) {
      throw new UncheckedIOException("the certificates of the SSL bundle cannot be written", e);
    }
  }
}
