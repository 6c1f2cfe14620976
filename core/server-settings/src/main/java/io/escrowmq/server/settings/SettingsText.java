package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.PlainText;
import io.escrowmq.server.files.Problems;
import io.escrowmq.server.files.SettingsFileLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.FileSystemResource;

/**
 * Settings that a command was given, instead of those that this process would run a server with.
 */
public final class SettingsText {

  private SettingsText() {}

  /** The data directory that a file names; empty if it names none or cannot be understood. */
  public static Optional<String> dataDirectory(Path file) {
    if (!Files.isReadable(file)) {
      return Optional.empty(); // it may have passwords, and is not for every account
    }
    SettingsFileLoader loader =
        file.toString().endsWith(".properties")
            ? new SettingsFileLoader.OfProperties()
            : new SettingsFileLoader.OfYaml();
    try {
      MutablePropertySources sources = new MutablePropertySources();
      loader.load("file", new FileSystemResource(file)).forEach(sources::addLast);
      return Optional.ofNullable(
              WrittenValue.find(
                  ConfigurationPropertyName.of(EscrowSettings.PREFIX + ".data-dir"),
                  ConfigurationPropertySources.from(sources)))
          .map(property -> PlainText.strip(String.valueOf(property.getValue())));
    } catch (IOException | NodeStartException e) {
      return Optional.empty(); // 'mq config check' and the server say what is wrong
    }
  }

  /**
   * Binds settings as a server would, except that files and the environment set nothing; a value
   * may name an environment variable as {@code ${NAME}}.
   *
   * @param values by whole key, with its prefix
   * @throws NodeStartException for unknown keys and unusable values
   */
  public static EscrowSettings bind(Map<String, String> values) {
    MutablePropertySources given = new MutablePropertySources();
    given.addLast(new MapPropertySource("commandLineArgs", Map.copyOf(values)));
    StandardEnvironment check = new StandardEnvironment();
    check
        .getPropertySources()
        .forEach(source -> check.getPropertySources().remove(source.getName()));
    given.forEach(check.getPropertySources()::addLast);
    Problems problems = new Problems();
    new UnknownKeys(SettingsCatalog.instance()).check(check, problems);

    MutablePropertySources known = new MutablePropertySources(given);
    known.addLast(
        new SystemEnvironmentPropertySource(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
            Map.copyOf(System.getenv())));
    EscrowSettings settings =
        SettingsBinder.bind(
            ConfigurationPropertySources.from(given),
            new PropertySourcesPlaceholdersResolver(known),
            problems);
    problems.refuse();
    return settings;
  }
}
