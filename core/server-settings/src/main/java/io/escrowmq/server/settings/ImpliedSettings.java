package io.escrowmq.server.settings;

import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsProblems;
import io.escrowmq.spi.storage.OwnCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Supplies users, TLS and the key for users' secrets to a server that listens on a network, from
 * files beside the settings file. An explicit setting always wins. Single-use.
 */
final class ImpliedSettings {

  /** The name of the property source with the values. */
  static final String SOURCE = "implied";

  private static final String SECURITY = "escrowmq.security.";
  private static final String REMOTING = "escrowmq.remoting.";
  private static final String SSL = "server.ssl.";
  private static final String CERTIFICATE = "tls.crt";
  private static final String PRIVATE_KEY = "tls.key";

  /** The location through which the launcher and the commands name a settings file. */
  private static final Pattern NAMED_FILE = Pattern.compile("file:([^,;]+\\.(?:ya?ml|properties))");

  private final ConfigurableEnvironment environment;
  private final SettingsProblems problems;
  private final EscrowSettings explicit;
  private final @Nullable Path settingsFile;
  private final Path directory;
  private final Map<String, Object> values = new HashMap<>();
  private final Set<String> missingFiles = new HashSet<>();

  private ImpliedSettings(ConfigurableEnvironment environment, SettingsProblems problems) {
    this.environment = environment;
    this.problems = problems;
    // The caller's own binding reports invalid values.
    this.explicit = SettingsBinder.bind(environment, new SettingsProblems());
    this.settingsFile =
        Optional.ofNullable(find("spring.config.additional-location"))
            .map(location -> NAMED_FILE.matcher(String.valueOf(location.getValue())))
            .filter(Matcher::matches)
            .map(location -> Path.of(location.group(1)))
            .orElse(null);
    this.directory = SecretFiles.directory(settingsFile);
  }

  /** Adds the values to the environment, and a problem for each required file that is missing. */
  static void apply(ConfigurableEnvironment environment, SettingsProblems problems) {
    new ImpliedSettings(environment, problems).apply();
  }

  /** Whether the value is implied. */
  static boolean supplied(ConfigurationProperty property) {
    return property.getOrigin() instanceof PropertySourceOrigin origin
        && origin.getPropertySource().getName().equals(SOURCE);
  }

  private void apply() {
    boolean clients = BindPolicy.isNetwork(explicit.bindAddress());
    boolean api =
        BindPolicy.isNetwork(environment.getProperty("server.address", explicit.bindAddress()));
    boolean network = clients || api;
    boolean protect = !explicit.allowInsecureBind();
    if (hasUsers(network && protect)) {
      addUsers(network);
    }
    if (protect && clients) {
      addRemotingTls();
    }
    if (protect && api) {
      addApiTls();
    }
    environment.getPropertySources().addLast(new MapPropertySource(SOURCE, values));
  }

  /** A package turns users on by creating the secret's file, without editing the settings. */
  private boolean hasUsers(boolean required) {
    if (isSet(SECURITY + "enabled")) {
      return explicit.security().enabled();
    }
    return required
        || (settingsFile != null && Files.exists(directory.resolve(SecretFiles.ADMIN_SECRET)));
  }

  private void addUsers(boolean network) {
    String create = "Run '" + OwnCommand.here() + " config init' with this server's settings file";
    addValue(SECURITY + "enabled", "true");
    addValue(SECURITY + "admin-user", "admin");
    if (!isSet(SECURITY + "admin-secret")) {
      requireFile(
          SECURITY + "admin-secret-file",
          SecretFiles.ADMIN_SECRET,
          "a server with users needs its administrator's secret",
          create + ", or copy the file from another server of the cluster.");
    }
    String why = "a server with users on a network needs a key that encrypts their secrets";
    if (!network || isWitness()) {
      addFileIfPresent(KeyRingSource.SETTING, SecretFiles.ENCRYPTION_KEYS);
    } else if (!isSet(KeyRingSource.SETTING)) {
      requireFile(
          KeyRingSource.SETTING,
          SecretFiles.ENCRYPTION_KEYS,
          why,
          create
              + ". The servers of a cluster need the same key before any of them uses it: see"
              + " docs/operating/encryption.md#several-servers.");
    } else if (explicit.security().encryptionKeyFile() == null) {
      problems.add(
          KeyRingSource.SETTING,
          new NodeStartException(
              "A setting is empty",
              KeyRingSource.SETTING,
              why,
              "Name the key file, or remove the setting."));
    }
  }

  /** A witness stores no users. */
  private boolean isWitness() {
    return "true".equals(explicit.storage().options().get("witness"));
  }

  private void addRemotingTls() {
    Map<String, String> remoting = explicit.protocols().getOrDefault("remoting", Map.of());
    if ("false".equals(remoting.get("enabled"))) {
      // The other protocols use this certificate by default.
      addFileIfPresent(REMOTING + "tls-certificate", CERTIFICATE);
      addFileIfPresent(REMOTING + "tls-key", PRIVATE_KEY);
    } else {
      addValue(REMOTING + "tls", "enforced");
      requireTlsFiles(REMOTING + "tls-certificate", REMOTING + "tls-key");
    }
  }

  private void addApiTls() {
    if (!isSet(SSL + "bundle", SSL + "key-store")) {
      requireTlsFiles(SSL + "certificate", SSL + "certificate-private-key");
    }
    if (!isSet(SSL + "bundle", SSL + "trust-store")) {
      addFileIfPresent(SSL + "trust-certificate", "ca.crt");
    }
  }

  private void requireTlsFiles(String certificate, String key) {
    String why = "a server that listens on a network needs TLS";
    String remedy =
        "Put the PEM file there, or keep the loopback address. For a trial without users and TLS,"
            + " set escrowmq.allow-insecure-bind=true.";
    requireFile(certificate, CERTIFICATE, why, remedy);
    requireFile(key, PRIVATE_KEY, why, remedy);
  }

  private void requireFile(String setting, String name, String why, String remedy) {
    Path file = directory.resolve(name);
    if (addValue(setting, file.toString()) && Files.notExists(file) && missingFiles.add(name)) {
      problems.add(
          setting, new NodeStartException("A file is missing", setting + "=" + file, why, remedy));
    }
  }

  private void addFileIfPresent(String setting, String name) {
    Path file = directory.resolve(name);
    if (Files.exists(file)) {
      addValue(setting, file.toString());
    }
  }

  /** Returns false if the operator has set the setting. */
  private boolean addValue(String setting, String value) {
    if (isSet(setting)) {
      return false;
    }
    values.put(setting, value);
    return true;
  }

  private boolean isSet(String... anyOf) {
    return Stream.of(anyOf).anyMatch(setting -> find(setting) != null);
  }

  private @Nullable ConfigurationProperty find(String setting) {
    return RawSettingValues.find(
        ConfigurationPropertyName.of(setting), ConfigurationPropertySources.get(environment));
  }
}
