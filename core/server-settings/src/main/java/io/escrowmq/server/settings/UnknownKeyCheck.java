package io.escrowmq.server.settings;

import io.escrowmq.json.reader.SpellingSuggestions;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsFileLoader;
import io.escrowmq.server.files.SettingsProblems;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.core.env.CommandLinePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Finds unknown keys under the server's prefix, unused keys in files and unused process arguments,
 * so that a typo does not silently select a default. Keys under {@code escrowmq.client} are
 * ignored, because a server and an application can share an environment.
 */
record UnknownKeyCheck(SettingsCatalog catalog) {

  private static final String KEY_PREFIX = EscrowSettings.PREFIX + ".";
  private static final String VARIABLE_PREFIX =
      EscrowSettings.PREFIX.toUpperCase(Locale.ROOT) + "_";

  /** The prefixes of valid arguments. */
  private static final List<String> KNOWN_ARGUMENT_PREFIXES =
      List.of(KEY_PREFIX, "server.", "spring.", "logging.", "management.", "debug", "trace");

  private static final Pattern CLIENT_KEYS =
      Pattern.compile("escrowmq[._]client[._].*", Pattern.CASE_INSENSITIVE);

  /** The key under which Spring Boot loads a YAML document that is not a mapping. */
  private static final String YAML_TEXT_KEY = "document";

  private static final int MAX_TYPOS = 2;

  private static final String APPLICATION_FILE_REMEDY =
      "the file has keys below escrowmq.client, so it seems to belong to an application: move the"
          + " file, or start the server in another directory";

  /** Checks the arguments, system properties, environment and files. */
  void check(ConfigurableEnvironment environment, SettingsProblems problems) {
    UnusedFileKeys unused = new UnusedFileKeys(catalog, environment.getPropertySources());
    for (PropertySource<?> source : environment.getPropertySources()) {
      if (!environment.containsProperty(SettingsFileLoader.SHARED_FILES_PROPERTY)) {
        unused.in(source).forEach(name -> refuseUnused(source, name, problems));
      }
      if (source instanceof CommandLinePropertySource<?> arguments) {
        checkArguments(arguments, problems);
      }
      if (source instanceof EnumerablePropertySource<?> enumerable) {
        for (String name : enumerable.getPropertyNames()) {
          if (!CLIENT_KEYS.matcher(name).matches() && !isCommandProperty(source, name)) {
            check(source, name, problems);
          }
        }
      }
    }
  }

  /**
   * Checks the keys under Spring Boot's prefixes in the operator's arguments and files. A
   * misspelling is refused. Any other unknown key only causes a warning, because Spring Boot's
   * metadata does not list every key that it reads.
   */
  void checkSpringKeys(
      ConfigurableEnvironment environment, SettingsProblems problems, Consumer<String> warnings) {
    SpringSettingsCatalog spring = new SpringSettingsCatalog();
    UnusedFileKeys references = new UnusedFileKeys(catalog, environment.getPropertySources());
    boolean ownFiles = !environment.containsProperty(SettingsFileLoader.SHARED_FILES_PROPERTY);
    for (PropertySource<?> source : environment.getPropertySources()) {
      boolean isFile =
          source instanceof OriginTrackedMapPropertySource
              && !source.getName().contains("class path resource");
      if ((ownFiles && isFile) || source instanceof CommandLinePropertySource) {
        Stream.of(((EnumerablePropertySource<?>) source).getPropertyNames())
            .filter(name -> spring.isUnknown(name) && !references.isReferenced(name))
            .forEach(name ->
                spring
                    .intended(name)
                    .ifPresentOrElse(
                        key ->
                            problems.add(
                                name,
                                unknown(
                                    name,
                                    where(source, name),
                                    "no setting has this name",
                                    "Did you mean '" + key + "'?")),
                        () ->
                            warnings.accept(
                                name
                                    + " ("
                                    + where(source, name)
                                    + ") is not a known setting of Spring Boot; "
                                    + (isApplicationFile(source)
                                        ? APPLICATION_FILE_REMEDY
                                        : "correct or remove the key"))));
      }
    }
  }

  private void checkArguments(CommandLinePropertySource<?> arguments, SettingsProblems problems) {
    @Nullable Object others =
        arguments.getProperty(CommandLinePropertySource.DEFAULT_NON_OPTION_ARGS_PROPERTY_NAME);
    if (others != null) {
      problems.add(
          "",
          new NodeStartException(
              "Unknown argument '" + others + "'",
              "command line",
              "settings are given as --key=value",
              "For example, write --escrowmq.data-dir=./data. Commands for a running server"
                  + " begin with 'cli'."));
    }
    for (String name : arguments.getPropertyNames()) {
      if (KNOWN_ARGUMENT_PREFIXES.stream().noneMatch(name::startsWith)) {
        String key = KEY_PREFIX + name;
        String remedy = remedy(key, "--", false);
        problems.add(key, unknown(name, "command line", "no setting has this name", remedy));
      }
    }
  }

  private void check(PropertySource<?> source, String name, SettingsProblems problems) {
    boolean environment =
        source.getName().contains(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME);
    boolean variable = name.toUpperCase(Locale.ROOT).startsWith(VARIABLE_PREFIX);
    boolean key = name.toLowerCase(Locale.ROOT).startsWith(KEY_PREFIX);
    boolean known =
        variable
            ? environment && (catalog.knowsVariable(name) || isServiceLink(source, name))
            : !key || catalog.knows(name);
    if (!known) {
      String meant = variable ? name.toLowerCase(Locale.ROOT).replace('_', '.') : name;
      problems.add(
          meant,
          unknown(
              name,
              where(source, name),
              variable && !environment
                  ? "this spelling is valid only for environment variables"
                  : "no setting has this name",
              remedy(meant, "", variable && environment)));
    }
  }

  private void refuseUnused(PropertySource<?> file, String name, SettingsProblems problems) {
    Optional<String> intended = withPrefix(name);
    String remedy =
        isApplicationFile(file) && intended.isEmpty()
            ? "Check the key; " + APPLICATION_FILE_REMEDY + "."
            : ReplacedSettings.remedy(name)
                .or(() -> intended.map(key -> "Did you mean '" + key + "'?"))
                .orElse(
                    name.equals(YAML_TEXT_KEY)
                        ? "In YAML, write each setting as 'key: value', not as 'key=value'."
                        : "Correct or remove the key; docs/reference/settings.md lists every setting.");
    String why =
        "the key has no effect: it does not begin with 'escrowmq.' or a prefix of Spring Boot,"
            + " and no setting refers to it";
    problems.add(intended.orElse(name), unknown(name, where(file, name), why, remedy));
  }

  /** Spring Boot also loads an application's file if it is in the working directory. */
  private static boolean isApplicationFile(PropertySource<?> source) {
    return source instanceof OriginTrackedMapPropertySource file
        && Stream.of(file.getPropertyNames()).anyMatch(CLIENT_KEYS.asMatchPredicate());
  }

  /** Returns the intended setting for a key whose prefix is missing or mistyped. */
  private Optional<String> withPrefix(String name) {
    String prefixed = KEY_PREFIX + name;
    return Stream.of(prefixed, KEY_PREFIX + name.substring(name.indexOf('.') + 1))
        .filter(catalog::knows)
        .findFirst()
        .or(() ->
            catalog
                .nearest(prefixed)
                .filter(key -> SpellingSuggestions.distance(prefixed, key) <= MAX_TYPOS));
  }

  /** Whether the key is the system property that makes a failed command print its stack trace. */
  private static boolean isCommandProperty(PropertySource<?> source, String name) {
    return name.equals("escrowmq.stack-traces")
        && source.getName().equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
  }

  private static boolean isServiceLink(PropertySource<?> source, String name) {
    return KubernetesServiceLinks.isLink(name, String.valueOf(source.getProperty(name)));
  }

  private static NodeStartException unknown(String name, String where, String why, String remedy) {
    return new NodeStartException("Unknown setting '" + name + "'", where, why, remedy);
  }

  private String remedy(String key, String dashes, boolean variable) {
    return ReplacedSettings.remedy(key)
        .or(() ->
            catalog
                .nearest(key)
                .map(known ->
                    "Did you mean '" + dashes + (variable ? asVariable(known) : known) + "'?"))
        .orElse("Remove it; docs/reference/settings.md lists every setting.");
  }

  private static String asVariable(String key) {
    return SettingsCatalog.variable(key, "_");
  }

  private static String where(PropertySource<?> source, String name) {
    @Nullable Origin origin = OriginLookup.getOrigin(source, name);
    if (origin != null) {
      return origin.toString();
    }
    return switch (source.getName()) {
      case "commandLineArgs" -> "command line";
      case StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME -> "Java system properties";
      case StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME -> "environment";
      default -> source.getName();
    };
  }
}
