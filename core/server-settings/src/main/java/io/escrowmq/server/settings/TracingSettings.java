package io.escrowmq.server.settings;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/** The settings for the export of the server's spans, which is off without an endpoint. */
public record TracingSettings(
    @DefaultValue("") String endpoint,
    @Nullable Path headersFile,
    @Nullable Path tlsAuthority,
    @Nullable Path tlsCertificate,
    @Nullable Path tlsKey,
    @DefaultValue("100") int samplePercent,
    @DefaultValue("10000") int maxQueuedSpans,
    @DefaultValue("10s") Duration timeout,
    @DefaultValue("escrowmq") String serviceName) {

  /** The prefix of these settings, without the dot. */
  static final String PREFIX = EscrowSettings.PREFIX + ".tracing";

  /** The path at which a collector takes spans (source: OTLP specification, OTLP/HTTP). */
  private static final String DEFAULT_PATH = "/v1/traces";

  private static final String HTTPS = "https";
  private static final int MAX_PORT = 65_535;

  public TracingSettings {
    Optional<URI> url = parse(endpoint);
    boolean tls = url.filter(it -> it.getScheme().equals(HTTPS)).isPresent();
    String needsTls = " needs an https:// address in " + PREFIX + ".endpoint";
    RangeValidator.of(PREFIX + ".")
        .require(
            "endpoint",
            endpoint.isEmpty() || url.isPresent(),
            " must be the address of a collector's OTLP/HTTP port, such as http://collector:4318,"
                + " without a user, a password or a query; credentials belong in headers-file")
        .require(
            "headers-file",
            headersFile == null || !endpoint.isEmpty(),
            " needs " + PREFIX + ".endpoint")
        .require("tls-authority", tlsAuthority == null || tls, needsTls)
        .require("tls-certificate", tlsCertificate == null || tls, needsTls)
        .require(
            "tls-key",
            (tlsKey == null) == (tlsCertificate == null),
            " and tls-certificate must be set together")
        .between("sample-percent", samplePercent, 1, 100)
        .between("max-queued-spans", maxQueuedSpans, 1, 1_000_000)
        .require(
            "timeout",
            timeout.compareTo(Duration.ofMillis(1)) >= 0
                && timeout.compareTo(Duration.ofMinutes(10)) <= 0,
            " must be 1ms to 10m, not " + timeout)
        .require("service-name", !serviceName.isEmpty(), " must not be empty")
        .check();
  }

  /** Returns the address to which spans are posted; empty if the export is off. */
  public Optional<URI> url() {
    return parse(endpoint);
  }

  /** Returns the files that only the server's account should be able to read. */
  List<Path> secretFiles() {
    return Stream.of(headersFile, tlsKey).filter(Objects::nonNull).toList();
  }

  private static Optional<URI> parse(String endpoint) {
    URI url;
    try {
      url = new URI(endpoint);
    } catch (URISyntaxException _) {
      return Optional.empty();
    }
    String scheme = String.valueOf(url.getScheme()).toLowerCase(Locale.ROOT);
    if (!List.of("http", HTTPS).contains(scheme) || !hasOnlyHostAndPath(url)) {
      return Optional.empty();
    }
    String path = url.getRawPath().length() <= 1 ? DEFAULT_PATH : url.getRawPath();
    return Optional.of(URI.create(scheme + "://" + url.getRawAuthority() + path));
  }

  private static boolean hasOnlyHostAndPath(URI url) {
    return url.getHost() != null
        && url.getPort() <= MAX_PORT
        && url.getRawUserInfo() == null
        && url.getRawQuery() == null
        && url.getRawFragment() == null;
  }
}
