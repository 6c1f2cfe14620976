package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.http.KnownHosts;
import io.escrowmq.spi.protocol.http.PageRules;
import io.escrowmq.spi.storage.StorageOption;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Where and how a protocol listens whose clients may be browsers, and which borrows its certificate
 * as {@link LaterListeners} says.
 *
 * @param certificate present where connections are encrypted
 * @param plain whether connections may do without encryption
 * @param allowedHosts names by which browsers may call the server
 */
public record PortSettings(
    String bindAddress,
    String advertisedAddress,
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
              "`off`: no TLS. `permissive`: with and without TLS on the same port. `enforced`:"
                  + " connections without TLS are refused. Unless it is enforced, only this machine"
                  + " reaches the port, see `allow-insecure-bind`.")
          .ifUnset("`enforced` with a certificate, else `off`");

  private static final StorageOption CERTIFICATE =
      StorageOption.path("tls-certificate", "PEM file of the server's certificate chain.")
          .ifUnset(OTHER_CERTIFICATE);

  /**
   * All options of such a protocol, in the order of the manual.
   *
   * @param hosts what {@link #ALLOWED_HOSTS} means for it
   * @param own those that only it has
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

  /**
   * Reads them.
   *
   * @param protocol its id
   */
  public static PortSettings parse(
      String protocol, ProtocolSettings settings, ProtocolOptions options, StorageOption port) {
    TlsMode tls = tls(options);
    return new PortSettings(
        settings.bindAddress(),
        settings.advertisedAddress(),
        options.number(port, 0, 65_535),
        tls == TlsMode.OFF
            ? Optional.empty()
            : Optional.of(options.certificate("TLS for " + protocol.toUpperCase(Locale.ROOT))),
        tls != TlsMode.ENFORCED,
        Arrays.stream(options.text(ALLOWED_HOSTS, "").split(",", -1))
            .map(String::strip)
            .filter(name -> !name.isEmpty())
            .toList());
  }

  /** Who has a certificate wants it used. */
  private static TlsMode tls(ProtocolOptions options) {
    return options.tls(options.hasCertificate() ? TlsMode.ENFORCED : TlsMode.OFF);
  }

  /** Whether nobody on the way can read or change what clients send. */
  public static boolean isEncrypted(ProtocolOptions options) {
    return tls(options) == TlsMode.ENFORCED;
  }

  /** The TLS mode as a suffix for a log line; empty without TLS. */
  public String describeTls() {
    return certificate.isEmpty() ? "" : plain ? ", with and without TLS" : ", with TLS";
  }

  /**
   * What web pages may do at this port.
   *
   * @param asksWho whether users log in
   */
  public PageRules pages(boolean asksWho) {
    return new PageRules(
        KnownHosts.of(advertisedAddress, List.of(bindAddress), allowedHosts, Set::of), asksWho);
  }
}
