package io.escrowmq.server.settings;

import io.escrowmq.certificates.RenewedFiles;
import io.escrowmq.certificates.TlsIdentity;
import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The contents of the files with which the server and an OpenTelemetry collector authenticate each
 * other.
 *
 * @param headers the headers of each export request, by lower-case name
 * @param authorities the authorities that may sign the collector's certificate; empty to use the
 *     JVM's trust store
 * @param identity the server's client certificate
 */
public record CollectorCredentials(
    Map<String, String> headers,
    List<X509Certificate> authorities,
    Optional<TlsIdentity> identity) {

  private static final int MAX_HEADERS_LENGTH = 16 * 1024;

  /** Matches an HTTP header line (source: RFC 9110, section 5), restricted to ASCII. */
  private static final Pattern HEADER =
      Pattern.compile("([-!#$%&'*+.^_`|~0-9A-Za-z]++)[ \\t]*+:[ \\t]*+([ -~]++)");

  private static final Set<String> SET_BY_EXPORTER =
      Set.of(
          "connection",
          "content-encoding",
          "content-length",
          "content-type",
          "expect",
          "host",
          "transfer-encoding",
          "upgrade");

  /**
   * Reads the files that the settings name. Blocks.
   *
   * @throws NodeStartException if a file is unusable
   */
  public static RenewedFiles<CollectorCredentials> read(TracingSettings settings) {
    List<Path> files =
        Stream.of(
                settings.headersFile(),
                settings.tlsAuthority(),
                settings.tlsCertificate(),
                settings.tlsKey())
            .filter(Objects::nonNull)
            .toList();
    try {
      return new RenewedFiles<>(files, contents -> of(settings, contents.iterator()));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new NodeStartException(
          "A file for the export of spans is unusable",
          TracingSettings.PREFIX,
          Objects.requireNonNullElse(e.getMessage(), e.toString()),
          "Correct the file, or the setting that names the file.",
          e);
    }
  }

  private static CollectorCredentials of(TracingSettings settings, Iterator<byte[]> contents)
      throws IOException {
    String current = "headers-file=" + settings.headersFile();
    try {
      Map<String, String> headers =
          settings.headersFile() == null ? Map.of() : parseHeaders(contents.next());
      current = "tls-authority=" + settings.tlsAuthority();
      List<X509Certificate> authorities =
          settings.tlsAuthority() == null ? List.of() : TlsIdentity.certificates(contents.next());
      current = "tls-certificate=" + settings.tlsCertificate() + ", tls-key=" + settings.tlsKey();
      Optional<TlsIdentity> identity =
          settings.tlsKey() == null
              ? Optional.empty()
              : Optional.of(TlsIdentity.of(contents.next(), contents.next()));
      return new CollectorCredentials(headers, authorities, identity);
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException(current + ": " + e.getMessage(), e);
    }
  }

  /**
   * Parses lines of the form {@code Name: value}; blank lines and lines that begin with {@code #}
   * are skipped.
   *
   * @throws IOException if a line is invalid; the message has the line's number but not its value,
   *     which may be a secret
   */
  static Map<String, String> parseHeaders(byte[] content) throws IOException {
    String text = TextFileReader.decode(content);
    if (text.length() > MAX_HEADERS_LENGTH) {
      throw new IOException("the file has more than " + MAX_HEADERS_LENGTH + " characters");
    }
    Map<String, String> headers = new TreeMap<>();
    List<String> lines = text.lines().map(TextFileReader::strip).toList();
    for (int i = 0; i < lines.size(); i++) {
      if (!lines.get(i).isEmpty() && !lines.get(i).startsWith("#")) {
        add(headers, lines.get(i), i + 1);
      }
    }
    if (headers.isEmpty()) {
      throw new IOException("the file has no header, such as 'Authorization: Bearer TOKEN'");
    }
    return headers;
  }

  private static void add(Map<String, String> headers, String line, int number) throws IOException {
    Matcher header = HEADER.matcher(line);
    if (!header.matches()) {
      throw new IOException(
          "line "
              + number
              + " is not of the form 'Name: value', with a colon and only ASCII characters");
    }
    String name = header.group(1).toLowerCase(Locale.ROOT);
    if (SET_BY_EXPORTER.contains(name)) {
      throw new IOException("line " + number + " sets " + name + ", which the server sets itself");
    }
    if (headers.put(name, header.group(2)) != null) {
      throw new IOException("line " + number + " repeats the header of an earlier line");
    }
  }

  /** Omits the secrets. */
  @Override
  public String toString() {
    return "CollectorCredentials[" + headers.size() + " headers]";
  }
}
