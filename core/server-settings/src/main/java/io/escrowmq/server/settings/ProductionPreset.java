package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsProblems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.Resource;

/**
 * Supplies the values of {@code escrowmq.preset=production} for the settings that the operator has
 * not set. The values are released defaults: other values need a preset with another name.
 */
final class ProductionPreset {

  /** The key that selects the preset, and the name of the property source with its values. */
  static final String SETTING = EscrowSettings.PREFIX + ".preset";

  static final String DATABASE_PASSWORD_FILE = "escrowmq.storage.jdbc.password-file";

  private static final String BUNDLE = "server.ssl.bundle";
  private static final String KEY_STORE = "server.ssl.key-store";

  private static final List<Entry> ENTRIES =
      List.of(
          Entry.text("escrowmq.bind-address", "0.0.0.0"),
          Entry.text("escrowmq.topics.auto-create", "false"),
          Entry.text("escrowmq.storage.retention.max-age", "7d"),
          Entry.text("escrowmq.storage.jdbc.schema", "validate"),
          Entry.file(DATABASE_PASSWORD_FILE, "database-password", "escrowmq.storage.jdbc.password"),
          Entry.text("escrowmq.security.enabled", "true"),
          Entry.text("escrowmq.security.admin-user", "admin"),
          Entry.file(
              "escrowmq.security.admin-secret-file",
              "admin-secret",
              "escrowmq.security.admin-secret"),
          Entry.file("escrowmq.security.encryption-key-file", "encryption-keys"),
          Entry.text("escrowmq.transactions.four-eyes", "true"),
          Entry.text("escrowmq.remoting.tls", "enforced"),
          Entry.file("escrowmq.remoting.tls-certificate", "tls.crt"),
          Entry.file("escrowmq.remoting.tls-key", "tls.key"),
          Entry.file("server.ssl.certificate", "tls.crt", BUNDLE, KEY_STORE),
          Entry.file("server.ssl.certificate-private-key", "tls.key", BUNDLE, KEY_STORE),
          Entry.file("server.ssl.trust-certificate", "ca.crt", BUNDLE, "server.ssl.trust-store"));

  private static final Pattern URL_PASSWORD = Pattern.compile("(?i)[?&;]password=");

  /** The location through which the launcher and the commands name a settings file. */
  private static final Pattern NAMED_FILE = Pattern.compile("file:([^,;]+\\.(?:ya?ml|properties))");

  /**
   * A value of the preset.
   *
   * @param isFile whether the value is the name of a file in the directory of the settings
   * @param alternatives the settings that serve the same purpose, and so replace this value
   */
  private record Entry(String key, String value, boolean isFile, List<String> alternatives) {

    static Entry text(String key, String value) {
      return new Entry(key, value, false, List.of());
    }

    static Entry file(String key, String name, String... alternatives) {
      return new Entry(key, name, true, List.of(alternatives));
    }

    boolean isReplacedIn(MutablePropertySources sources) {
      return find(key, sources) != null
          || alternatives.stream().anyMatch(other -> find(other, sources) != null);
    }
  }

  private ProductionPreset() {}

  /** Adds the preset's values to an environment that selects the preset. */
  static void apply(ConfigurableEnvironment environment) {
    apply(environment.getPropertySources(), new PropertySourcesPlaceholdersResolver(environment));
  }

  /** Adds the preset's values, in place of any that an earlier call has added. */
  static void apply(MutablePropertySources sources, PlaceholdersResolver references) {
    sources.remove(SETTING);
    @Nullable ConfigurationProperty selection = find(SETTING, sources);
    if (selection == null) {
      return;
    }
    // The caller's own binding reports the problems, such as an unknown preset.
    EscrowSettings explicit =
        SettingsBinder.bind(
            ConfigurationPropertySources.from(sources), references, new SettingsProblems());
    if (explicit.preset() != EscrowSettings.Preset.PRODUCTION) {
      return;
    }
    Path directory = directory(selection, sources);
    Map<String, Object> values = new HashMap<>();
    for (Entry entry : ENTRIES) {
      if (!entry.isReplacedIn(sources)) {
        values.put(
            entry.key(),
            entry.isFile() ? directory.resolve(entry.value()).toString() : entry.value());
      }
    }
    if (!needsDatabasePassword(explicit.storage())) {
      values.remove(DATABASE_PASSWORD_FILE);
    }
    sources.addLast(new MapPropertySource(SETTING, values));
  }

  /** Adds a problem for each missing file whose path the preset has chosen. */
  static void checkFiles(ConfigurableEnvironment environment, SettingsProblems problems) {
    @Nullable PropertySource<?> values = environment.getPropertySources().get(SETTING);
    if (values == null) {
      return;
    }
    for (Entry entry : ENTRIES) {
      if (entry.isFile()
          && values.getProperty(entry.key()) instanceof String path
          && Files.notExists(Path.of(path))) {
        problems.add(
            entry.key(),
            new NodeStartException(
                "A file is missing",
                entry.key() + "=" + path,
                SETTING + "=production chose this path, and no such file exists",
                "Create the file as in docs/operating/production.md, or set "
                    + entry.key()
                    + " to another path."));
      }
    }
  }

  /**
   * Adds a problem for each empty setting that hides a value of the preset, because the server
   * would fall back to the default for development. An empty path is a choice: it means no file.
   */
  static void checkEmptyValues(ConfigurableEnvironment environment, SettingsProblems problems) {
    if (!environment.getPropertySources().contains(SETTING)) {
      return;
    }
    PlaceholdersResolver references = new PropertySourcesPlaceholdersResolver(environment);
    for (Entry entry : ENTRIES) {
      @Nullable ConfigurationProperty given = find(entry.key(), environment.getPropertySources());
      if (!entry.isFile()
          && given != null
          && String.valueOf(references.resolvePlaceholders(given.getValue())).isBlank()) {
        problems.add(
            entry.key(),
            new NodeStartException(
                "A setting is empty",
                RawSettingValues.where(entry.key(), ConfigurationPropertySources.get(environment)),
                "it hides the value " + entry.value() + " of " + SETTING + "=production",
                "Give the setting a value, or remove it to use the preset's value."));
      }
    }
  }

  /** Whether the preset has supplied the value. */
  static boolean supplied(ConfigurationProperty property) {
    return property.getOrigin() instanceof PropertySourceOrigin origin
        && origin.getPropertySource().getName().equals(SETTING);
  }

  /** Whether one of the given settings replaces the preset's value for {@code key}. */
  static boolean isReplaced(String key, Collection<String> settings) {
    Map<String, Object> given = new HashMap<>();
    settings.forEach(setting -> given.put(setting, ""));
    MutablePropertySources sources = new MutablePropertySources();
    sources.addLast(new MapPropertySource("given", given));
    return ENTRIES.stream().anyMatch(it -> it.key().equals(key) && it.isReplacedIn(sources));
  }

  private static boolean needsDatabasePassword(EscrowSettings.Storage storage) {
    return storage.type().equals("jdbc")
        && !URL_PASSWORD.matcher(storage.options().getOrDefault("url", "")).find();
  }

  /**
   * Returns the directory of the file that selects the preset, or else of the named settings file,
   * or else the working directory. A service and a command have different working directories.
   */
  private static Path directory(ConfigurationProperty selection, MutablePropertySources sources) {
    try {
      Optional<Path> file = fileOf(selection);
      Path directory =
          file.or(() -> namedFile(sources))
              .map(it -> Objects.requireNonNull(it.toAbsolutePath().getParent()))
              .orElse(Path.of(""));
      // The Debian package reaches /etc/escrowmq through a link, which messages should not name.
      return directory.toRealPath();
    } catch (IOException e) {
      throw new NodeStartException(
          "The directory of the settings cannot be read",
          SETTING,
          e.toString(),
          "Let the server's account enter the directory, in which the preset expects its files.",
          e);
    }
  }

  private static Optional<Path> fileOf(ConfigurationProperty property) throws IOException {
    @Nullable TextResourceOrigin line = RawSettingValues.line(property);
    @Nullable Resource resource = line == null ? null : line.getResource();
    return resource != null && resource.isFile()
        ? Optional.of(resource.getFile().toPath())
        : Optional.empty();
  }

  private static Optional<Path> namedFile(MutablePropertySources sources) {
    return Optional.ofNullable(find("spring.config.additional-location", sources))
        .map(location -> NAMED_FILE.matcher(String.valueOf(location.getValue())))
        .filter(Matcher::matches)
        .map(location -> Path.of(location.group(1)));
  }

  private static @Nullable ConfigurationProperty find(String key, MutablePropertySources sources) {
    return RawSettingValues.find(
        ConfigurationPropertyName.of(key), ConfigurationPropertySources.from(sources));
  }
}
