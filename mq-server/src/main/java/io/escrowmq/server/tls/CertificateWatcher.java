package io.escrowmq.server.tls;

import io.escrowmq.certificates.CertificateState;
import io.escrowmq.certificates.MutualTlsIdentity;
import io.escrowmq.certificates.RenewedFiles;
import io.escrowmq.certificates.RenewedFiles.Loader;
import io.escrowmq.certificates.TlsIdentity;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.server.settings.NodeSettingsFactory;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.catalina.connector.Connector;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleRegistry;
import org.springframework.boot.tomcat.SslConnectorCustomizer;
import org.springframework.boot.tomcat.TomcatWebServer;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/**
 * Checks the certificates of all ports every few seconds. Installs renewed certificates for the
 * REST API and the management port; the other ports reload their own. A certificate that expires
 * soon or cannot be used is logged once, and is reported to health, the overview and the metrics.
 * Thread-safe.
 */
@Component
public final class CertificateWatcher implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(CertificateWatcher.class);

  private static final long CHECK_INTERVAL_SECONDS = 5;
  private static final String API = "server.ssl";
  private static final String MANAGEMENT = "management.server.ssl";

  private final Binder settings;
  private final ApplicationEventPublisher events;
  private final SslBundleRegistry bundles;
  private final TimeSource time;
  private final List<WatchedCertificate<?>> watchedCertificates = new CopyOnWriteArrayList<>();
  private final Map<String, String> lastWarnings = new HashMap<>();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("certificates").factory());

  /**
   * The certificate of a port.
   *
   * @param file the certificate's file
   * @param certificateOf extracts the certificate from the loaded files
   * @param renewal installs a renewed certificate
   */
  private record WatchedCertificate<T>(
      String port,
      String file,
      RenewedFiles<T> files,
      Function<T, X509Certificate> certificateOf,
      Consumer<T> renewal) {

    /** Reloads the files, and returns true if they were renewed. */
    boolean refresh() {
      boolean renewed = files.refresh() == RenewedFiles.Outcome.RENEWED;
      if (renewed) {
        renewal.accept(files.current());
      }
      return renewed;
    }

    CertificateState state(Instant now) {
      return CertificateState.of(
          port, file, certificateOf.apply(files.current()), files.problem(), now);
    }
  }

  CertificateWatcher(
      EscrowSettings settings,
      Environment environment,
      SslBundleRegistry bundles,
      ApplicationEventPublisher events,
      TimeSource time) {
    this.time = time;
    this.settings = Binder.get(environment);
    this.bundles = bundles;
    this.events = events;
    watchClients(settings);
    Map<String, String> storage = NodeSettingsFactory.storage(settings).options();
    String authority = storage.getOrDefault("tls-authority", "");
    if (!authority.isEmpty()) {
      MutualTlsIdentity.Reader members = new MutualTlsIdentity.Reader();
      watch(
          "the port for members",
          contents -> members.of(contents).identity(),
          Path.of(storage.getOrDefault("tls-certificate", "")),
          Path.of(storage.getOrDefault("tls-key", "")),
          Path.of(authority));
    }
    var _ =
        timer.scheduleWithFixedDelay(this::checkAll, 0, CHECK_INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Watches the certificates of the client protocols. A certificate is reported under the protocol
   * whose settings name it, although other protocols may present it too.
   */
  private void watchClients(EscrowSettings settings) {
    Set<String> presented =
        NodeSettingsFactory.protocols(settings).values().stream()
            .filter(it -> !"false".equals(it.get("enabled")) && !"off".equals(it.get("tls")))
            .map(it -> it.getOrDefault("tls-certificate", ""))
            .collect(Collectors.toSet());
    settings
        .protocols()
        .forEach((protocol, set) -> {
          String certificate = set.get("tls-certificate");
          String key = set.get("tls-key");
          if (certificate != null && key != null && presented.contains(certificate)) {
            watch(
                portOf(protocol),
                contents -> TlsIdentity.of(contents.get(0), contents.get(1)),
                Path.of(certificate),
                Path.of(key));
          }
        });
  }

  /**
   * Returns the port's name. These names must not change, because operators' alerts use them as
   * labels.
   */
  private static String portOf(String protocol) {
    return switch (protocol) {
      case "remoting" -> "the port for clients";
      case "grpc" -> "the port for gRPC clients";
      default -> "the port for clients of " + protocol;
    };
  }

  /**
   * Watches a port's certificate only to report its state, because the port installs renewed
   * certificates itself.
   */
  private void watch(String port, Loader<TlsIdentity> reader, Path... files) {
    try {
      RenewedFiles<TlsIdentity> renewed = new RenewedFiles<>(List.of(files), reader);
      watchedCertificates.add(
          new WatchedCertificate<>(
              port, files[0].toString(), renewed, it -> it.chain().getFirst(), _ -> {}));
    } catch (IOException | GeneralSecurityException e) {
      log.debug(
          "the certificate of {} cannot be loaded; the port reports this itself when it fails"
              + " to start",
          port,
          e);
    }
  }

  /**
   * Starts watching when a port of the web server opens: the REST API, or the port for health and
   * metrics.
   */
  @EventListener
  void opened(WebServerInitializedEvent event) {
    boolean api = event.getApplicationContext().getServerNamespace() == null;
    String prefix = api || !settings.bind(MANAGEMENT, Ssl.class).isBound() ? API : MANAGEMENT;
    @Nullable Ssl ssl = settings.bind(prefix, Ssl.class).orElse(null);
    if (ssl != null && ssl.isEnabled() && event.getWebServer() instanceof TomcatWebServer web) {
      String port = api ? "the REST API" : "the port for health and metrics";
      WebServerCertificateFiles.of(ssl, settings)
          .forEach(bundle -> watch(port, prefix, ssl, bundle, web));
    }
  }

  private void watch(
      String port, String prefix, Ssl ssl, WebServerCertificateFiles bundle, TomcatWebServer web) {
    String file = bundle.files().getFirst().toString();
    try {
      watchedCertificates.add(
          new WatchedCertificate<>(
              port,
              file,
              bundle.open(),
              WebServerCertificateFiles::certificateOf,
              renewed -> install(renewed, bundle, web, ssl)));
    } catch (IOException | GeneralSecurityException e) {
      throw new NodeStartException(
          "The certificate of " + port + " cannot be used",
          file,
          String.valueOf(e.getMessage()),
          "Correct the settings under " + prefix + ".",
          e);
    }
  }

  /** Installs a renewed certificate. Open connections keep the previous one. */
  private void install(
      SslBundle renewed, WebServerCertificateFiles bundle, TomcatWebServer web, Ssl ssl) {
    if (bundle.name().isEmpty()) {
      for (Connector connector : web.getTomcat().getService().findConnectors()) {
        new SslConnectorCustomizer(
                LogFactory.getLog(CertificateWatcher.class), connector, ssl.getClientAuth())
            .update(null, renewed);
      }
    } else {
      bundles.updateBundle(bundle.name(), renewed);
    }
    events.publishEvent(new CertificateRenewed());
  }

  private void checkAll() {
    for (WatchedCertificate<?> one : watchedCertificates) {
      try {
        if (one.refresh()) {
          log.info("{} is presenting the renewed certificate {}", one.port(), one.file());
        }
        logWarning(one.state(now()));
      } catch (RuntimeException e) { // the next check may succeed
        log.warn("{}: failed to reload the certificate {}", one.port(), one.file(), e);
      }
    }
  }

  /** Logs the certificate's warning, unless the previous check found the same warning. */
  private void logWarning(CertificateState state) {
    String warning = state.warning().orElse("");
    String before = lastWarnings.put(state.port() + state.file(), warning);
    if (!warning.isEmpty() && !warning.equals(before)) {
      log.warn("{}. {}", warning, CertificateState.REMEDY);
    }
  }

  private Instant now() {
    return Instant.ofEpochMilli(time.nowMs());
  }

  /** Returns the current state of each port's certificate. */
  public List<CertificateState> states() {
    Instant now = now();
    return watchedCertificates.stream().map(one -> one.state(now)).toList();
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
