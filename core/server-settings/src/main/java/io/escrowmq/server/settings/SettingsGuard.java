package io.escrowmq.server.settings;

import io.escrowmq.server.checks.ChecksFile;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import io.escrowmq.server.files.SettingsProblems;
import io.escrowmq.server.settings.BindPolicy.HttpListener;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementServerProperties;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Validates every setting before anything starts, and derives the Spring settings that depend on
 * the server's settings, such as the address of the REST API and the log file.
 */
final class SettingsGuard implements EnvironmentPostProcessor, Ordered {

  /** The name of the property source with the derived settings. */
  static final String DERIVED = "derived from escrowmq";

  private static final String MANAGEMENT_ADDRESS = "management.server.address";
  private static final String DATA_DIR = EscrowSettings.PREFIX + ".data-dir";
  private static final String SECURITY = EscrowSettings.PREFIX + ".security";
  private static final String FOUR_EYES = EscrowSettings.PREFIX + ".transactions.four-eyes";
  private static final String CHECKS = EscrowSettings.PREFIX + ".transactions.checks-file";

  private final Log log;

  SettingsGuard(DeferredLogFactory logs) {
    this.log = logs.getLog(SettingsGuard.class);
  }

  /** Runs after the configuration files have been read. */
  @Override
  public int getOrder() {
    return Ordered.LOWEST_PRECEDENCE;
  }

  @Override
  public void postProcessEnvironment(
      ConfigurableEnvironment environment, SpringApplication application) {
    check(environment);
  }

  /**
   * Validates the settings of an environment and adds the derived settings.
   *
   * @throws io.escrowmq.node.NodeStartException the first problem, with the others attached as
   *     suppressed exceptions
   */
  void check(ConfigurableEnvironment environment) {
    SettingsCatalog catalog = SettingsCatalog.instance();
    catalog.requireUniqueKeys();
    KubernetesServiceLinks.hide(environment, catalog);
    SettingsProblems problems = new SettingsProblems();
    UnknownKeyCheck keys = new UnknownKeyCheck(catalog);
    keys.check(environment, problems);
    keys.checkSpringKeys(environment, problems, log::warn);
    ImpliedSettings.apply(environment, problems);
    EscrowSettings settings = SettingsBinder.bind(environment, problems);
    String httpAddress = environment.getProperty("server.address", settings.bindAddress());
    boolean api =
        checkFramework(environment, "server", Bindable.of(ServerProperties.class), problems);
    boolean management =
        checkFramework(
            environment,
            "management.server",
            Bindable.of(ManagementServerProperties.class),
            problems);
    boolean _ =
        checkFramework(
            environment, "logging.level", Bindable.mapOf(String.class, LogLevel.class), problems);
    List<HttpListener> http = api && management ? listeners(environment, httpAddress) : List.of();
    checkTogether(environment, settings, http, problems);
    problems.throwIfAny();
    environment
        .getPropertySources()
        .addLast(new MapPropertySource(DERIVED, derived(settings, http)));
  }

  /**
   * Validates the Spring Boot settings under {@code prefix} before anything is opened. Returns
   * false if one is invalid.
   */
  private static boolean checkFramework(
      ConfigurableEnvironment environment,
      String prefix,
      Bindable<?> type,
      SettingsProblems problems) {
    try {
      BindResult<?> _ = Binder.get(environment).bind(prefix, type);
      return true;
    } catch (BindException e) {
      problems.add(prefix, SettingsBinder.refusal(e));
      return false;
    }
  }

  /** Runs the checks that involve several settings or external files. */
  private void checkTogether(
      ConfigurableEnvironment environment,
      EscrowSettings settings,
      List<HttpListener> http,
      SettingsProblems problems) {
    problems.check(() -> checkDirectory(environment, settings.dataDir()), DATA_DIR);
    EngineOptionsCheck.check(environment, settings, problems);
    problems.check(
        () -> {
          BindPolicy.check(settings, http).ifPresent(warning -> log.warn(warning));
          NodeSettingsFactory.PROTOCOLS
              .notices(NodeSettingsFactory.plan(settings))
              .forEach(log::info);
        },
        Stream.concat(
                Stream.of("bind-address", "advertised-address", "allow-insecure-bind", "security"),
                settings.protocols().keySet().stream())
            .map(key -> EscrowSettings.PREFIX + "." + key)
            .toArray(String[]::new));
    problems.check(() -> SecuritySettingsFactory.check(settings), SECURITY, FOUR_EYES);
    problems.check(
        () -> LoginSettingsCheck.check(settings.security(), settings.transactions().fourEyes()),
        SECURITY);
    settings
        .outbox()
        .forEach((name, outbox) ->
            problems.check(
                () -> outbox.checkComplete(name, settings.security().enabled()),
                OutboxOptions.PREFIX,
                SECURITY));
    problems.check(() -> ArchiveOptionsFactory.from(settings), ArchiveSettings.PREFIX);
    problems.check(() -> SiteSettingsFactory.from(settings), SiteSettingsFactory.LINK);
    problems.check(() -> CollectorCredentials.read(settings.tracing()), TracingSettings.PREFIX);
    problems.check(settings.jobs()::checkFiles, EscrowSettings.PREFIX + ".jobs");
    List<Path> secrets = new ArrayList<>(settings.tracing().secretFiles());
    @Nullable Path checks = settings.transactions().checksFile();
    if (checks != null) {
      problems.check(() -> secrets.addAll(ChecksFile.read(checks).secretFiles()), CHECKS);
    }
    addSecretFiles(settings, secrets);
    warnIfWorldReadable(secrets);
  }

  private static void addSecretFiles(EscrowSettings settings, List<Path> secrets) {
    Stream.of(
            settings.archive().secretFile(),
            settings.archive().credentialsFile(),
            settings.security().adminSecretFile(),
            settings.security().encryptionKeyFile(),
            settings.security().ldap().bindPasswordFile(),
            settings.security().oidc().clientSecretFile())
        .filter(Objects::nonNull)
        .forEach(secrets::add);
    settings.protocols().values().stream()
        .filter(options -> options.containsKey("tls-key"))
        .map(options -> Path.of(options.get("tls-key")))
        .forEach(secrets::add);
    secrets.addAll(
        PluginSettings.ENGINES
            .secretFiles(settings.storage().type(), settings.storage().options())
            .values());
    settings.link().values().stream()
        .map(LinkOptions::secretFile)
        .filter(Objects::nonNull)
        .forEach(secrets::add);
    settings.outbox().values().stream()
        .map(OutboxOptions::passwordFile)
        .filter(Objects::nonNull)
        .forEach(secrets::add);
  }

  private void warnIfWorldReadable(List<Path> secrets) {
    secrets.stream()
        .distinct()
        .filter(OwnerOnlyPermissions::isWorldReadable)
        .forEach(file ->
            log.warn(
                file
                    + " contains a secret but is readable by every account on this machine;"
                    + " restrict it with chmod 600"));
  }

  private static void checkDirectory(ConfigurableEnvironment environment, Path intended) {
    @Nullable ConfigurationProperty written =
        RawSettingValues.find(
            ConfigurationPropertyName.of(DATA_DIR), ConfigurationPropertySources.get(environment));
    if (written != null) {
      MisreadDirectoryCheck.check(String.valueOf(written.getValue()), intended);
    }
  }

  private static Map<String, Object> derived(EscrowSettings settings, List<HttpListener> http) {
    Map<String, Object> derived = new HashMap<>();
    derived.put("server.address", settings.bindAddress());
    if (http.size() > 1) {
      derived.put(MANAGEMENT_ADDRESS, http.getFirst().address());
    }
    derived.put(
        "management.endpoint.health.show-details",
        http.stream().allMatch(HttpListener::local) && !settings.security().enabled()
            ? "always"
            : "never");
    derived.put(
        "management.metrics.system.diskspace.paths[0]",
        settings.dataDir().toAbsolutePath().normalize().toString());
    derived.put(
        "spring.lifecycle.timeout-per-shutdown-phase",
        settings.shutdownGrace().plusSeconds(10).toMillis() + "ms");
    if (settings.logToFile()) {
      derived.put(
          "logging.file.name",
          settings.dataDir().resolve("logs").resolve("escrowmq.log").toString());
    }
    return derived;
  }

  /**
   * Returns the listener of the REST API, plus the listener for health and metrics if that has its
   * own port.
   */
  private static List<HttpListener> listeners(
      ConfigurableEnvironment environment, String httpAddress) {
    HttpListener api =
        new HttpListener("server.address", httpAddress, hasTls(environment, "server.ssl"));
    return ManagementPortType.get(environment) == ManagementPortType.DIFFERENT
        ? List.of(api, management(environment, api))
        : List.of(api);
  }

  /**
   * Returns the separate listener for health and metrics, which inherits the REST API's address and
   * TLS unless configured otherwise.
   */
  private static HttpListener management(ConfigurableEnvironment environment, HttpListener api) {
    String own = "management.server.ssl";
    boolean ownTls =
        Binder.get(environment).bind(own, Bindable.mapOf(String.class, String.class)).isBound();
    return new HttpListener(
        MANAGEMENT_ADDRESS,
        environment.getProperty(MANAGEMENT_ADDRESS, api.address()),
        ownTls ? hasTls(environment, own) : api.tls());
  }

  private static boolean hasTls(ConfigurableEnvironment environment, String prefix) {
    return environment.getProperty(prefix + ".enabled", Boolean.class, true)
        && Stream.of("bundle", "certificate", "key-store")
            .anyMatch(key -> environment.containsProperty(prefix + "." + key));
  }
}
