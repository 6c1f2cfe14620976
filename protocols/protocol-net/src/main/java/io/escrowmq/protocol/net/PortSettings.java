package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.http.KnownHosts;
import io.escrowmq.spi.protocol.http.PageRules;
import io.escrowmq.spi.storage.StorageOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The listener settings of a protocol whose clients may be browsers, and which by default uses the
 * certificate of the remoting protocol; see {@link SecondaryListenerRules}.
 *
 * @param certificate present if connections can be encrypted
 * @param plain whether unencrypted connections are allowed
 * @param allowedHosts the host names by which browsers may address the server
 */
public record PortSettings(
    ListenerConfig listener,
    int number,
    Optional<TlsFiles> certificate,
    boolean plain,
    List<String> allowedHosts) {

  /** The key of {@link #allowedHosts}. */
  public static final String ALLOWED_HOSTS = "allowed-hosts";

  private static final String OTHER_CERTIFICATE = "that of `remoting`";

  private static final StorageOption TLS =
      StorageOption.choice(
              "tls",
              TlsMode.class,
              "`off`: no TLS. `permissive`: with and without TLS on the same port."
                  + " `enforced`: connections without TLS are refused. Unless TLS is enforced,"
                  + " the port is reachable only from this machine, see `allow-insecure-bind`.")
          .ifUnset("`enforced` with a certificate, else `off`");

  private static final StorageOption CERTIFICATE =
      StorageOption.path("tls-certificate", "PEM file of the server's certificate chain.")
          .ifUnset(OTHER_CERTIFICATE);

  /**
   * Returns all options of such a protocol, in the order of the manual.
   *
   * @param hosts the protocol's description of {@link #ALLOWED_HOSTS}
   * @param own the options that are specific to the protocol
   */
  public static List<StorageOption> options(
      StorageOption port, String hosts, StorageOption... own) {
    return Stream.concat(
            Stream.of(
                port,
                TLS,
                CERTIFICATE,
                ListenerOptions.TLS_KEY.ifUnset(OTHER_CERTIFICATE),
                ListenerOptions.TLS_RELOAD_INTERVAL,
                StorageOption.text(ALLOWED_HOSTS, "", hosts).ifUnset("that of `security`"),
                ListenerOptions.MAX_CONNECTIONS,
                ListenerOptions.MAX_CONNECTIONS_PER_ADDRESS),
            Stream.of(own))
        .toList();
  }

  /** Parses the settings. */
  public static PortSettings parse(
      ListenerConfig listener, ProtocolOptions options, StorageOption port) {
    TlsMode tls = tls(options);
    return new PortSettings(
        listener,
        options.number(port, 0, 65_535),
        tls == TlsMode.OFF
            ? Optional.empty()
            : Optional.of(
                options.certificate("TLS for " + listener.protocol().toUpperCase(Locale.ROOT))),
        tls != TlsMode.ENFORCED,
        options.list(ALLOWED_HOSTS));
  }

  /**
   * Returns the TLS mode. The default is enforced if a certificate is configured, and otherwise
   * off.
   */
  private static TlsMode tls(ProtocolOptions options) {
    return options.tls(options.hasCertificate() ? TlsMode.ENFORCED : TlsMode.OFF);
  }

  /**
   * Returns whether TLS is enforced, so that client traffic cannot be read or modified in transit.
   */
  public static boolean isEncrypted(ProtocolOptions options) {
    return tls(options) == TlsMode.ENFORCED;
  }

  /** The TLS mode as a suffix for a log line; empty without TLS. */
  public String describeTls() {
    return certificate.isEmpty() ? "" : plain ? ", with and without TLS" : ", with TLS";
  }

  /**
   * Returns the rules for requests from web pages to this port.
   *
   * @param authenticates whether authentication is enabled
   */
  public PageRules pages(boolean authenticates) {
    return new PageRules(
        KnownHosts.of(
            listener.advertisedAddress(), List.of(listener.bindAddress()), allowedHosts, Set::of),
        authenticates);
  }
}
