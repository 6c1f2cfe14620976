package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.Problems;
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
 * What a server would find if it was started here and now: the settings of its files and its
 * environment, and everything that is wrong with them. Immutable.
 *
 * @param set what is set somewhere, in the order of the catalog; the rest has its default
 * @param problems what the server would refuse to start with
 * @param settings the result; a setting with a problem has its default
 * @param httpPort of the REST API
 */
public record SettingsReport(
    List<Line> set, List<NodeStartException> problems, EscrowSettings settings, int httpPort) {

  private static final int DEFAULT_HTTP_PORT = 8080;

  /** Settings whose names are not all in the catalog. */
  private static final Pattern NAMED =
      Pattern.compile("(escrowmq\\.intake|server|management|logging)\\..*");

  private static final Pattern FILE_URL = Pattern.compile("\\[(file:/.*)]");

  public SettingsReport {
    set = List.copyOf(set);
    problems = List.copyOf(problems);
  }

  /**
   * A setting that counts.
   *
   * @param value as it is written, secrets included
   * @param origin file and line, or the environment variable
   */
  public record Line(String setting, String value, String origin) {}

  /**
   * Looks at everything that a server would.
   *
   * @param file settings beside those in the working directory; null for none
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
        SettingsBinder.bind(environment, new Problems()),
        port == null ? DEFAULT_HTTP_PORT : port);
  }

  private static void collect(Runnable check, List<NodeStartException> problems) {
    try {
      check.run();
    } catch (NodeStartException e) {
      problems.addAll(Problems.all(e).toList());
    }
  }

  private static List<Line> lines(StandardEnvironment environment) {
    Map<ConfigurationPropertyName, Line> found = new LinkedHashMap<>();
    for (Setting setting : SettingsCatalog.instance().settings()) {
      if (!NAMED.matcher(setting.key()).matches()) {
        ConfigurationPropertyName name = ConfigurationPropertyName.of(setting.key());
        @Nullable ConfigurationProperty property =
            WrittenValue.find(name, ConfigurationPropertySources.get(environment));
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
                  if (property != null && isOperators(property)) {
                    found.putIfAbsent(name, line(name, property));
                  }
                });
          }
        });
    return List.copyOf(found.values());
  }

  /** False for what the server brings along, or makes of other settings. */
  private static boolean isOperators(ConfigurationProperty property) {
    String origin = String.valueOf(property.getOrigin());
    return !origin.contains("class path resource") && !origin.contains(SettingsGuard.DERIVED);
  }

  private static Line line(ConfigurationPropertyName name, ConfigurationProperty property) {
    return new Line(name.toString(), String.valueOf(property.getValue()), origin(property));
  }

  private static String origin(ConfigurationProperty property) {
    @Nullable TextResourceOrigin line = WrittenValue.line(property);
    if (line != null && line.getResource() != null && line.getLocation() != null) {
      return file(line.getResource().getDescription())
          + " line "
          + (line.getLocation().getLine() + 1);
    }
    return property.getOrigin() instanceof PropertySourceOrigin source
        ? source.getPropertyName() + " in the environment"
        : String.valueOf(property.getOrigin());
  }

  /** The path in a text like {@code URL [file:/etc/escrowmq/escrowmq.yaml]}. */
  private static String file(String description) {
    Matcher url = FILE_URL.matcher(description);
    return url.find() ? Path.of(URI.create(url.group(1))).toString() : description;
  }
}
