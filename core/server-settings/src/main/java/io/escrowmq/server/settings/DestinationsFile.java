package io.escrowmq.server.settings;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.server.files.SettingsFileLoader;
import java.io.IOException;
import java.net.URI;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.FileSystemResource;

/**
 * Reads {@code escrowmq.jobs.destinations-file}: the web hooks and databases to which SQL jobs may
 * deliver.
 */
public final class DestinationsFile {
  private static final List<String> KEYS =
      List.of(
          "users",
          "http.url",
          "http.secret-file",
          "http.timeout",
          "sql.url",
          "sql.username",
          "sql.password-file",
          "sql.tables");
  private static final Pattern TABLE_NAME =
      Pattern.compile("([A-Za-z_]\\w{0,62}\\.)?[A-Za-z_]\\w{0,62}");
  private static final int MAX_PORT = 65_535;
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(1);

  /** The shortest key that Standard Webhooks allows. */
  private static final int MIN_KEY_BYTES = 24;

  private final Path file;
  private final String name;
  private final Map<String, String> values = new HashMap<>();

  /**
   * A destination with the rules for its use.
   *
   * @param users the owners of jobs that may use the destination; {@code *} stands for all
   * @param tables the tables that jobs may write
   */
  public record NamedDestination(JobDestination target, List<String> users, List<String> tables) {}

  private DestinationsFile(Path file, String name) {
    this.file = file;
    this.name = name;
  }

  /**
   * Returns the destinations by name.
   *
   * @throws NodeStartException if the file, or a file with a secret, is unreadable or invalid
   */
  public static Map<String, NamedDestination> read(Path file) {
    Map<String, DestinationsFile> sections = new TreeMap<>();
    properties(file)
        .forEach((key, value) -> {
          String[] parts = key.split("\\.", 2);
          String option = parts.length == 2 ? parts[1].toLowerCase(Locale.ROOT) : "";
          if (!KEYS.contains(option)) {
            throw invalid(
                file,
                "unknown key '" + key + "'",
                "A key is the destination's name, a dot, and one of " + KEYS + ".");
          }
          if (sections
                  .computeIfAbsent(parts[0], it -> new DestinationsFile(file, it))
                  .values
                  .put(option, value)
              != null) {
            throw invalid(file, "the key '" + key + "' occurs twice", "Remove one of the lines.");
          }
        });
    Map<String, NamedDestination> destinations = new TreeMap<>();
    sections.forEach((name, section) -> destinations.put(name, section.destination()));
    return destinations;
  }

  private static Map<String, String> properties(Path file) {
    Map<String, String> properties = new LinkedHashMap<>();
    try {
      for (PropertySource<?> source :
          new SettingsFileLoader.OfProperties()
              .load(file.toString(), new FileSystemResource(file))) {
        for (String key : ((EnumerablePropertySource<?>) source).getPropertyNames()) {
          properties.put(key, TextFileReader.strip(String.valueOf(source.getProperty(key))));
        }
      }
    } catch (IOException | IllegalStateException e) {
      throw invalid(
          file,
          "the file cannot be read: " + e,
          "Specify a text file with lines such as alerts.http.url=https://host/path.");
    }
    return properties;
  }

  private NamedDestination destination() {
    if (has("http.") == has("sql.")) {
      throw invalid(
          file,
          "destination " + name + " must have either http or sql keys",
          "Set " + name + ".http.url or " + name + ".sql.url.");
    }
    List<String> users =
        parse(
            "users",
            required("users", "ann,bob (or * for all users)"),
            "Separate the users by commas, or write * for all users.",
            DestinationsFile::list);
    return has("http.")
        ? new NamedDestination(
            new JobDestination.Http(httpUrl(), signingKey(), timeout().toMillis()),
            users,
            List.of())
        : new NamedDestination(database(), users, tables());
  }

  private boolean has(String prefix) {
    return values.keySet().stream().anyMatch(key -> key.startsWith(prefix));
  }

  private String httpUrl() {
    return parse(
        "http.url",
        required("http.url", "https://host/path"),
        "Use http:// or https:// with a host name that has no underscore, a port up to 65535, and without a user name.",
        text ->
            Optional.of(URI.create(text))
                .filter(it ->
                    text.matches("(?i)https?://.*")
                        && it.getHost() != null
                        && it.getPort() <= MAX_PORT
                        && it.getUserInfo() == null)
                .map(URI::toString));
  }

  private String signingKey() {
    String secret = secret("http.secret-file", required("http.secret-file", "/path/of/the/secret"));
    return parse(
        "http.secret-file",
        secret.replaceFirst("^whsec_", ""),
        "The file must contain whsec_ and at least 24 bytes in Base64: echo \"whsec_$(openssl rand -base64 32)\"",
        key ->
            Optional.of(key).filter(it -> Base64.getDecoder().decode(it).length >= MIN_KEY_BYTES));
  }

  private Duration timeout() {
    return parse(
        "http.timeout",
        values.getOrDefault("http.timeout", "10s"),
        "Use a duration from 1ms to 60s.",
        text ->
            Optional.of(DurationParser.parse(text))
                .filter(it -> it.toMillis() > 0 && it.compareTo(MAX_TIMEOUT) <= 0));
  }

  private JobDestination database() {
    String url =
        parse(
            "sql.url",
            required("sql.url", "jdbc:postgresql://host/database"),
            "Use a URL that begins with jdbc:postgresql:, jdbc:mariadb:, jdbc:mysql: or jdbc:h2:.",
            text ->
                Optional.of(text.replaceFirst("^jdbc:mysql:", "jdbc:mariadb:"))
                    .filter(it -> it.matches("jdbc:(postgresql|mariadb|h2):.+")));
    String passwordFile = values.get("sql.password-file");
    return new JobDestination.Jdbc(
        url,
        values.get("sql.username"),
        passwordFile == null ? null : secret("sql.password-file", passwordFile));
  }

  private List<String> tables() {
    return parse(
        "sql.tables",
        required("sql.tables", "table1,table2"),
        "Separate the tables by commas. A name consists of letters, digits and _, optionally after a schema.",
        text ->
            list(text).filter(tables -> tables.stream().allMatch(TABLE_NAME.asMatchPredicate())));
  }

  /**
   * Parses a value, or throws if the parser fails or returns empty. The error omits the value and
   * the parser's message, because a value may contain a secret.
   */
  private <T> T parse(
      String key, String text, String remedy, Function<String, Optional<T>> parser) {
    try {
      return parser.apply(text).orElseThrow(IllegalArgumentException::new);
    } catch (IllegalArgumentException | ArithmeticException _) {
      throw invalid(file, name + "." + key + " is invalid", remedy);
    }
  }

  private String secret(String key, String path) {
    try {
      return TextFileReader.firstLine(file.resolveSibling(path));
    } catch (IOException | InvalidPathException e) {
      throw invalid(
          file,
          name + "." + key + " cannot be read: " + e,
          "Specify a text file that the server can read.");
    }
  }

  private String required(String key, String example) {
    String value = values.getOrDefault(key, "");
    if (value.isEmpty()) {
      throw invalid(
          file,
          "destination " + name + " has no " + key,
          "Add a line such as " + name + "." + key + "=" + example);
    }
    return value;
  }

  /** Splits a comma-separated list. Returns empty if the list has no element. */
  private static Optional<List<String>> list(String text) {
    List<String> elements =
        Arrays.stream(text.split(",", -1))
            .map(TextFileReader::strip)
            .filter(it -> !it.isEmpty())
            .toList();
    return elements.isEmpty() ? Optional.empty() : Optional.of(elements);
  }

  private static NodeStartException invalid(Path file, String why, String remedy) {
    return new NodeStartException(
        "The destinations of SQL jobs are misconfigured",
        "escrowmq.jobs.destinations-file=" + file,
        why,
        remedy);
  }
}
