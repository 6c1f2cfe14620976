package io.escrowmq.server.settings;

import io.escrowmq.certificates.TlsIdentity;
import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.pem.PemContent;

/**
 * Reads the certificate authorities that may sign the certificate of a remote service: an identity
 * provider, an S3 bucket or a linked site.
 */
public final class TrustedAuthorities {

  private TrustedAuthorities() {}

  /**
   * Returns a TLS context that trusts only the certificates in a PEM file.
   *
   * @param prefix the prefix of the setting {@code tls-authority}, for the error message
   * @param file null to trust the authorities of the Java runtime
   * @throws NodeStartException if the file cannot be read or has no certificate
   */
  public static SSLContext read(String prefix, @Nullable Path file) {
    try {
      if (file == null) {
        return SSLContext.getDefault();
      }
      TrustManager trust =
          TlsIdentity.trustManager(
              Objects.requireNonNull(PemContent.of(TextFileReader.read(file))).getCertificates());
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {trust}, null);
      return context;
    } catch (IOException | GeneralSecurityException | IllegalStateException e) {
      throw new NodeStartException(
          "The certificate of an authority cannot be read",
          prefix + "tls-authority=" + file,
          e.toString(),
          "Specify a readable PEM file, which contains -----BEGIN CERTIFICATE-----.",
          e);
    }
  }
}
