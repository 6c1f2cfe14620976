package io.escrowmq.commandline.machine;

import io.escrowmq.certificates.TlsIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A server on this machine, as described in its data directory.
 *
 * @param url the URL of the server's REST API
 * @param certificates the server's certificates; empty without TLS
 */
public record LocalServer(String url, Collection<? extends Certificate> certificates) {

  private static final JsonMapper JSON = new JsonMapper();

  /**
   * Returns the server that is running on a data directory, or empty.
   *
   * @throws IOException if the server's endpoint file cannot be read
   */
  public static Optional<LocalServer> in(Path data) throws IOException {
    Path file = data.resolve("endpoints.json");
    if (!Files.isReadable(file)) {
      return Optional.empty();
    }
    try {
      JsonNode entries = JSON.readTree(Files.readString(file));
      String http = entries.path("http").asString("");
      String url = entries.path("url").asString("http://" + http);
      String certificate = entries.path("certificate").asString("");
      return http.isEmpty()
          ? Optional.empty()
          : Optional.of(
              new LocalServer(
                  url.replace("//0.0.0.0:", "//127.0.0.1:").replace("//[::]:", "//[::1]:"),
                  certificate.isEmpty()
                      ? List.of()
                      : TlsIdentity.certificates(Base64.getDecoder().decode(certificate))));
    } catch (JacksonException | GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException(file + " is unreadable: " + e, e);
    }
  }
}
