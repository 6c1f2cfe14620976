package io.escrowmq.server.checks;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.server.files.SettingsFileLoader;
import io.escrowmq.server.files.SettingsProblems;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import io.escrowmq.tx.requests.ExternalCheck;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.FileSystemResource;

/**
 * The operator's file that lets the server resolve a producer group's undecided transactions
 * through an HTTP service or a database table instead of check-backs, with lines of the form {@code
 * group.http.name=value} or {@code group.sql.name=value}. The URLs of these services and databases
 * come only from this file, never from a client.
 */
public final class ChecksFile {

  private static final Set<String> HTTP = Set.of("url", "secret-file", "timeout");
  private static final Set<String> SQL =
      Set.of("url", "username", "password-file", "table", "key-column", "state-column", "key");
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration MAX_TIMEOUT = Duration.ofSeconds(4);

  /**
   * The smallest timeout that may be written without a unit. A smaller number was probably meant as
   * seconds.
   */
  private static final int MIN_UNITLESS_TIMEOUT_MS = 100;

  private static final int MIN_SECRET_LENGTH = 16;

  private final Path file;
  private final Map<String, Map<String, String>> http = new TreeMap<>();
  private final Map<String, Map<String, String>> sql = new TreeMap<>();

  /** The location of each line in the file, by key. */
  private final Map<String, String> origins = new HashMap<>();

  private ChecksFile(Path file) {
    this.file = file;
  }

  /**
   * Reads and validates the file.
   *
   * @throws NodeStartException if the file is unreadable or has an unknown key; further problems
   *     are attached as suppressed exceptions
   */
  public static ChecksFile read(Path file) {
    ChecksFile checks = new ChecksFile(file);
    SettingsProblems problems = new SettingsProblems();
    for (PropertySource<?> lines : checks.lines()) {
      if (lines instanceof EnumerablePropertySource<?> known) {
        for (String key : known.getPropertyNames()) {
          checks.origins.put(key, String.valueOf(OriginLookup.getOrigin(known, key)));
          String value = TextFileReader.strip(String.valueOf(known.getProperty(key)));
          problems.check(() -> checks.add(key, value), key);
        }
      }
    }
    // Open and close each check once, so that configuration errors fail the startup.
    TimeSource time = TimeSource.system();
    checks.http.forEach((group, values) ->
        problems.check(() -> checks.http(group, values, time).close(), group + "."));
    checks.sql.forEach(
        (group, values) -> problems.check(() -> checks.sql(group, values).close(), group + "."));
    problems.throwIfAny();
    return checks;
  }

  /** Opens the checks and returns them by producer group. The caller must close them. */
  public Map<String, ExternalCheck> open(TimeSource time) {
    Map<String, ExternalCheck> checks = new HashMap<>();
    http.forEach((group, values) -> checks.put(group, http(group, values, time)));
    sql.forEach((group, values) -> checks.put(group, sql(group, values)));
    return checks;
  }

  /** Returns the paths of the HTTP checks' secret files and the SQL checks' password files. */
  public List<Path> secretFiles() {
    List<Path> files = new ArrayList<>();
    http.values().forEach(values -> files.add(Path.of(values.get("secret-file"))));
    sql.values().stream()
        .filter(values -> values.containsKey("password-file"))
        .forEach(values -> files.add(Path.of(values.get("password-file"))));
    return files;
  }

  private List<PropertySource<?>> lines() {
    try {
      return new SettingsFileLoader.OfProperties()
          .load(file.toString(), new FileSystemResource(file));
    } catch (IOException e) {
      throw invalid(
          "",
          "the file cannot be read: " + e,
          "Specify a text file with lines such as"
              + " billing.http.url=https://billing/escrow-check.");
    }
  }

  private void add(String key, String value) {
    String[] parts = key.split("\\.", 3);
    String method = parts.length == 3 ? parts[1].toLowerCase(Locale.ROOT) : "";
    String name = parts.length == 3 ? parts[2].toLowerCase(Locale.ROOT) : "";
    boolean known =
        switch (method) {
          case "http" -> HTTP.contains(name);
          case "sql" -> SQL.contains(name);
          default -> false;
        };
    if (!known) {
      throw invalid(
          key,
          "unknown key '" + key + "'",
          "Valid keys are GROUP.http." + HTTP + " or GROUP.sql." + SQL + ".");
    }
    (method.equals("http") ? http : sql)
        .computeIfAbsent(parts[0], _ -> new TreeMap<>())
        .put(name, value);
    if (http.containsKey(parts[0]) && sql.containsKey(parts[0])) {
      throw invalid(key, "group " + parts[0] + " has two checks", "Keep one of them.");
    }
  }

  private ExternalCheck http(String group, Map<String, String> values, TimeSource time) {
    String method = group + ".http";
    URI address = address(method + ".url", required(method, values, "url"));
    Duration timeout = timeout(method + ".timeout", values.get("timeout"));
    byte[] secret =
        firstLine(method + ".secret-file", required(method, values, "secret-file"))
            .getBytes(StandardCharsets.UTF_8);
    if (secret.length < MIN_SECRET_LENGTH) {
      throw invalid(
          method + ".secret-file",
          "the secret of " + method + " is short enough to be guessed",
          "Use at least " + MIN_SECRET_LENGTH + " characters.");
    }
    return new HttpCheck(address, secret, timeout, time);
  }

  private URI address(String key, String text) {
    URI address;
    try {
      address = URI.create(text);
    } catch (IllegalArgumentException e) {
      throw invalid(key, key + ": " + e.getMessage(), "Specify a URL such as https://host/path.");
    }
    String scheme = String.valueOf(address.getScheme()).toLowerCase(Locale.ROOT);
    boolean web = scheme.equals("https") || scheme.equals("http");
    String authority = String.valueOf(address.getRawAuthority());
    if (web && address.getHost() == null && authority.matches("[^@]*_[^@]*")) {
      throw invalid(
          key,
          key
              + " has an underscore in its host name '"
              + authority
              + "', which host names may not contain",
          "Give the host a name without an underscore, for example an alias, or use its IP"
              + " address.");
    }
    if (!web || address.getHost() == null || address.getUserInfo() != null) {
      throw invalid(
          key,
          key + " is not a plain HTTP URL: " + address.getScheme() + "://...",
          "Use http:// or https:// with a host and without a user name; the request is"
              + " signed instead.");
    }
    return address;
  }

  /**
   * Parses a timeout. A number without a unit means milliseconds, unless it is so small that
   * seconds were probably intended.
   */
  private Duration timeout(String key, @Nullable String text) {
    if (text == null) {
      return DEFAULT_TIMEOUT;
    }
    Duration timeout;
    try {
      timeout =
          text.matches("\\d{3,9}") && Integer.parseInt(text) >= MIN_UNITLESS_TIMEOUT_MS
              ? Duration.ofMillis(Integer.parseInt(text))
              : DurationParser.parse(text);
    } catch (IllegalArgumentException e) {
      throw invalid(key, key + ": " + e.getMessage(), "Use a duration such as 3s.");
    }
    if (!timeout.isPositive() || timeout.compareTo(MAX_TIMEOUT) > 0) {
      throw invalid(
          key,
          key + " is " + text,
          "Use a value from 1ms to " + MAX_TIMEOUT.toMillis() + "ms, for example 3s.");
    }
    return timeout;
  }

  private ExternalCheck sql(String group, Map<String, String> values) {
    String method = group + ".sql";
    String url = required(method, values, "url");
    String key = values.getOrDefault("key", "message").toLowerCase(Locale.ROOT);
    if (!key.equals("message") && !key.equals("handle")) {
      throw invalid(method + ".key", method + ".key is " + key, "Set it to message or handle.");
    }
    @Nullable String passwordFile = values.get("password-file");
    try {
      JournalCheck.JournalLocation journalLocation =
          new JournalCheck.JournalLocation(
              url,
              values.get("username"),
              passwordFile == null ? null : firstLine(method + ".password-file", passwordFile),
              values.getOrDefault("table", "escrow_tx"),
              values.getOrDefault("key-column", "tx_id"),
              values.getOrDefault("state-column", "state"));
      return new SqlCheck(
          new JournalCheck(journalLocation, passwordFile == null ? null : Path.of(passwordFile)),
          withoutParameters(url),
          key.equals("handle"));
    } catch (IllegalArgumentException e) {
      throw invalid(
          method + ".url",
          method + ": " + e.getMessage(),
          "Table and column names may contain only letters, digits and _.");
    }
  }

  /** Removes the URL's parameters, which may contain a password. */
  private static String withoutParameters(String url) {
    return url.split("[?;]", 2)[0];
  }

  private String required(String method, Map<String, String> values, String name) {
    String value = values.get(name);
    if (value == null || value.isEmpty()) {
      throw invalid(
          method + "." + name,
          method + " has no " + name,
          "Add the line " + method + "." + name + "=...");
    }
    return value;
  }

  private String firstLine(String key, String name) {
    Path path = Path.of(name);
    try {
      return TextFileReader.firstLine(path);
    } catch (IOException e) {
      throw invalid(
          key, path + " cannot be read: " + e, "Specify a text file that the server can read.");
    }
  }

  private NodeStartException invalid(String key, String why, String remedy) {
    return new NodeStartException(
        "The transaction checks are misconfigured",
        origins.getOrDefault(key, "escrowmq.transactions.checks-file=" + file),
        why,
        remedy);
  }
}
