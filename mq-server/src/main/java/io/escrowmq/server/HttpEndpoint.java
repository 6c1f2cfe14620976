package io.escrowmq.server;

import io.escrowmq.server.tls.WebServerCertificateFiles;
import java.security.cert.CertificateEncodingException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.WebServerSslBundle;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.stereotype.Component;

/**
 * Describes how other programs connect to the REST API: whether it uses TLS, and the certificate
 * that identifies it. Local clients need the certificate because it rarely names a loopback
 * address.
 */
@Component
public record HttpEndpoint(ServerProperties server, ObjectProvider<SslBundles> bundles) {

  /** Returns {@code http} or {@code https}. */
  public String scheme() {
    return Ssl.isEnabled(server.getSsl()) ? "https" : "http";
  }

  /** Returns the REST API's key and trust material; empty without TLS. */
  public Optional<SslBundle> tls() {
    @Nullable Ssl ssl = server.getSsl();
    return ssl != null && Ssl.isEnabled(ssl)
        ? Optional.of(WebServerSslBundle.get(ssl, bundles.getIfAvailable()))
        : Optional.empty();
  }

  /** Returns the REST API's entries for {@link EndpointsFile}. The address is {@code host:port}. */
  Map<String, String> entries(String address) {
    Map<String, String> entries = new HashMap<>();
    entries.put(EndpointsFile.URL, scheme() + "://" + address);
    tls()
        .map(WebServerCertificateFiles::certificateOf)
        .ifPresent(certificate -> {
          try {
            byte[] encoded = certificate.getEncoded();
            entries.put(EndpointsFile.CERTIFICATE, Base64.getEncoder().encodeToString(encoded));
          } catch (CertificateEncodingException e) {
            throw new IllegalStateException("the certificate in use cannot be encoded", e);
          }
        });
    return entries;
  }
}
