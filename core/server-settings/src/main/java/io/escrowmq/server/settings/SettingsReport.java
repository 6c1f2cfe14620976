package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsProblems;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * The settings that a server started in the current working directory would read from its files and
 * environment, with all their problems. Immutable.
 *
 * @param set the settings that are set or implied, in catalog order; all others have their defaults
 * @param problems the problems that would prevent the server from starting
 * @param settings the resulting settings; an invalid setting has its default
 * @param httpPort the port of the REST API
 */
public record SettingsReport(
    List<Line> set, List<NodeStartException> problems, EscrowSettings settings, int httpPort) {

  private static final int DEFAULT_HTTP_PORT = 8080;

  /**
   * Matches the settings under prefixes for which the catalog does not list every key. These
   * settings are found by scanning the property sources.
   */
  private static final Pattern NAMED =
      Pattern.compile(
          "(escrowmq\\.(?:outbox|link|storage\\.jdbc\\.databases)|server|management|logging)\\..*");

  private static final Pattern FILE_URL = Pattern.compile("\\[(file:/.*)]");

  public SettingsReport {
    set = List.copyOf(set);
    problems = List.copyOf(problems);
  }

  /**
   * An effective setting.
   *
   * @param value the value as written, including secrets
   * @param origin the file and line, the environment variable, or {@code implied}
   */
  public record Line(String setting, String value, String origin) {

    /** Whether the value is a secret, which must never be printed. */
    public boolean isSecret() {
      return RawSettingValues.mustHide(ConfigurationPropertyName.adapt(setting, '.'), value);
    }
  }

  /**
   * Reads the same sources as a server would.
   *
   * @param file a settings file in addition to those in the working directory; null for none
   */
  public static SettingsReport of(@Nullable Path file) {
    StandardEnvironment environment = new StandardEnvironment();
    if (file != null) {
      String place = "file:" + file.toAbsolutePath().normalize();
      environment
          .getPropertySources()
          .addFirst(
              new MapPropertySource("options", Map.of("spring.config.additional-location", place)));
    }
    List<NodeStartException> problems = new ArrayList<>();
    collect(() -> ConfigDataEnvironmentPostProcessor.applyTo(environment), problems);
    ConfigurationPropertySources.attach(environment);
    collect(() -> new SettingsGuard(Supplier::get).check(environment), problems);
    Integer port = null;
    if (problems.isEmpty()) {
      port = environment.getProperty("server.port", Integer.class);
    }
    return new SettingsReport(
        lines(environment),
        problems,
        SettingsBinder.bind(environment, new SettingsProblems()),
        port == null ? DEFAULT_HTTP_PORT : port);
  }

  private static void collect(Runnable check, List<NodeStartException> problems) {
    try {
      check.run();
    } catch (NodeStartException e) {
      problems.addAll(SettingsProblems.all(e).toList());
    }
  }

  private static List<Line> lines(StandardEnvironment environment) {
    Map<ConfigurationPropertyName, Line> found = new LinkedHashMap<>();
    for (SettingDescriptor settingDescriptor : SettingsCatalog.instance().settings()) {
      if (!NAMED.matcher(settingDescriptor.key()).matches()) {
        ConfigurationPropertyName name = ConfigurationPropertyName.of(settingDescriptor.key());
        @Nullable ConfigurationProperty property =
            RawSettingValues.find(name, ConfigurationPropertySources.get(environment));
        if (property != null) {
          found.put(name, line(name, property));
        }
      }
    }
    ConfigurationPropertySources.get(environment)
        .forEach(source -> {
          if (source instanceof IterableConfigurationPropertySource iterable) {
            iterable.stream()
                .filter(name -> NAMED.matcher(name.toString()).matches())
                .sorted()
                .forEach(name -> {
                  @Nullable ConfigurationProperty property = source.getConfigurationProperty(name);
                  if (property != null && isSetByOperator(property)) {
                    found.putIfAbsent(name, line(name, property));
                  }
                });
          }
        });
    return List.copyOf(found.values());
  }

  /** Returns false for the server's bundled and derived settings. */
  private static boolean isSetByOperator(ConfigurationProperty property) {
    String origin = String.valueOf(property.getOrigin());
    return !origin.contains("class path resource") && !origin.contains(SettingsGuard.DERIVED);
  }

  private static Line line(ConfigurationPropertyName name, ConfigurationProperty property) {
    return new Line(name.toString(), String.valueOf(property.getValue()), origin(property));
  }

  private static String origin(ConfigurationProperty property) {
    if (ImpliedSettings.supplied(property)) {
      return ImpliedSettings.SOURCE;
    }
    @Nullable TextResourceOrigin line = RawSettingValues.line(property);
    if (line != null && line.getResource() != null && line.getLocation() != null) {
      return file(line.getResource().getDescription())
          + " line "
          + (line.getLocation().getLine() + 1);
    }
    return property.getOrigin() instanceof PropertySourceOrigin source
        ? source.getPropertyName() + " in the environment"
        : String.valueOf(property.getOrigin());
  }

  /**
   * Extracts the path from a resource description such as {@code URL
   * [file:/etc/escrowmq/escrowmq.yaml]}.
   */
  private static String file(String description) {
    Matcher url = FILE_URL.matcher(description);
    return url.find() ? Path.of(URI.create(url.group(1))).toString() : description;
  }
}
