package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsProblems;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.config.ConfigDataException;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.ConfigTreePropertySource;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Reads the settings files of a running server again, and returns the storage settings that a
 * restart would use. Thread-safe.
 */
public final class StorageSettingsReloader implements Supplier<StorageSettings> {

  /** The arguments, system properties and variables, which also say where the files are. */
  private final List<PropertySource<?>> fixedSources;

  /** Creates a reloader for the environment with which the server has started. */
  public StorageSettingsReloader(ConfigurableEnvironment started) {
    this.fixedSources =
        started.getPropertySources().stream()
            .filter(it -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(it))
            .filter(it -> !(it instanceof OriginTrackedMapPropertySource))
            .filter(it -> !(it instanceof ConfigTreePropertySource))
            .toList();
  }

  /**
   * Reads the files. Blocks.
   *
   * @throws StorageException if a file is unusable, a key is unknown, or a value is invalid
   */
  @Override
  public StorageSettings get() {
    try {
      return read();
    } catch (NodeStartException e) {
      throw StorageException.refused(
          SettingsProblems.all(e)
              .map(it -> it.what() + ": " + it.where() + ": " + it.why())
              .collect(Collectors.joining("; ", "the server's settings are unusable: ", "")),
          e.remedy());
    } catch (ConfigDataException | IllegalStateException e) {
      throw StorageException.refused(
          "the server's settings files cannot be read: " + e.getMessage(),
          "Restore the file; './mq config check' shows all problems.");
    }
  }

  private StorageSettings read() {
    StandardEnvironment environment = new StandardEnvironment();
    MutablePropertySources sources = environment.getPropertySources();
    sources.forEach(source -> sources.remove(source.getName()));
    fixedSources.forEach(sources::addLast);
    ConfigDataEnvironmentPostProcessor.applyTo(environment);
    ConfigurationPropertySources.attach(environment);
    SettingsProblems problems = new SettingsProblems();
    new UnknownKeyCheck(SettingsCatalog.instance()).check(environment, problems);

    EscrowSettings settings = SettingsBinder.bind(environment, problems);
    EngineOptionsCheck.check(environment, settings, problems);
    problems.throwIfAny();
    return NodeSettingsFactory.storage(settings);
  }
}
