package io.escrowmq.server.settings;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsFileLoader;
import io.escrowmq.server.files.SettingsProblems;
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
 * Reads server settings for a command-line tool, from the values or the file passed to the command.
 */
public final class CommandSettingsBinder {

  private CommandSettingsBinder() {}

  /**
   * Returns the data directory configured in a file; empty if the file has none or cannot be
   * parsed.
   */
  public static Optional<String> dataDirectory(Path file) {
    if (!Files.isReadable(file)) {
      return Optional.empty(); // the file may contain passwords and be restricted to other accounts
    }
    SettingsFileLoader loader =
        file.toString().endsWith(".properties")
            ? new SettingsFileLoader.OfProperties()
            : new SettingsFileLoader.OfYaml();
    try {
      MutablePropertySources sources = new MutablePropertySources();
      loader.load("file", new FileSystemResource(file)).forEach(sources::addLast);
      return Optional.ofNullable(
              RawSettingValues.find(
                  ConfigurationPropertyName.of(EscrowSettings.PREFIX + ".data-dir"),
                  ConfigurationPropertySources.from(sources)))
          .map(property -> TextFileReader.strip(String.valueOf(property.getValue())));
    } catch (IOException | NodeStartException e) {
      return Optional.empty(); // 'mq config check' and the server report the error
    }
  }

  /**
   * Binds settings as a server would, but ignores files and the environment. A value may refer to
   * an environment variable as {@code ${NAME}}.
   *
   * @param values the values by full key, including the prefix
   * @throws NodeStartException for unknown keys and invalid values
   */
  public static EscrowSettings bind(Map<String, String> values) {
    MutablePropertySources given = new MutablePropertySources();
    given.addLast(new MapPropertySource("commandLineArgs", Map.copyOf(values)));
    StandardEnvironment check = new StandardEnvironment();
    check
        .getPropertySources()
        .forEach(source -> check.getPropertySources().remove(source.getName()));
    given.forEach(check.getPropertySources()::addLast);
    SettingsProblems problems = new SettingsProblems();
    new UnknownKeyCheck(SettingsCatalog.instance()).check(check, problems);

    MutablePropertySources known = new MutablePropertySources(given);
    known.addLast(
        new SystemEnvironmentPropertySource(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
            Map.copyOf(System.getenv())));
    PropertySourcesPlaceholdersResolver references = new PropertySourcesPlaceholdersResolver(known);

    EscrowSettings settings =
        SettingsBinder.bind(ConfigurationPropertySources.from(given), references, problems);
    problems.throwIfAny();
    return settings;
  }
}
