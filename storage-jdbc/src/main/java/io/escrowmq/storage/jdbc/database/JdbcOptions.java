package io.escrowmq.storage.jdbc.database;

import io.escrowmq.database.store.DatabasePassword;
import io.escrowmq.spi.storage.InvalidOptions;
import io.escrowmq.spi.storage.OptionReader;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.placement.PlacementReport;
import java.net.URL;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The parsed settings of the JDBC engine. The {@link StorageOption} constants document the settings
 * for operators; the others are described here.
 *
 * @param name the name of the database in a cluster; {@code home} for the database of {@code url}
 * @param plain whether the plain dialect was requested, regardless of the database
 * @param groupRows the maximum number of mutations that share one commit, unless a single batch has
 *     more
 * @param ownTimeoutMs how long to wait for another server to release the store
 * @param inDoubtTimeoutMs how long callers and a shutdown wait for the outcome of a commit whose
 *     connection was lost
 * @param requireSync whether a database that does not sync its commits is refused
 * @param databases the other configured databases by name; empty in the options of one of them
 */
public record JdbcOptions(
    String name,
    JdbcUrl url,
    String username,
    DatabasePassword password,
    SchemaPolicy schema,
    boolean plain,
    int readerConnections,
    int groupRows,
    long groupBytes,
    long pendingBytes,
    long retentionIntervalMs,
    long ownTimeoutMs,
    long inDoubtTimeoutMs,
    long writeDeadlineMs,
    long tailCacheBytes,
    long bucketBytes,
    boolean requireSync,
    SortedMap<String, JdbcOptions> databases) {

  private static final String HOME = PlacementReport.HOME_DATABASE;
  private static final Pattern DATABASE_KEY = Pattern.compile("databases\\.([^.]+)\\..+");

  /** Describes the names that {@link #isDatabaseName} accepts. */
  public static final String DATABASE_NAME_RULE =
      "at most 32 lower-case letters, digits and hyphens, and begin with a letter";

  private static final Pattern DATABASE_NAME = Pattern.compile("[a-z][a-z0-9-]{0,31}");

  private static final long MIB = 1024 * 1024;

  /** The key of an option that the server derives from its own settings. */
  public static final String REQUIRE_SYNC = "require-sync";

  private static final String GROUP_ROWS = "group-rows";
  private static final String OWN_TIMEOUT = "own-timeout-ms";
  private static final String IN_DOUBT_TIMEOUT = "in-doubt-timeout-ms";

  private static final StorageOption URL =
      StorageOption.text(
              "url",
              "",
              "Database of the `jdbc` engine, for example `jdbc:postgresql://db:5432/messages?currentSchema=mq`, `jdbc:mysql://db:3306/messages`, `jdbc:mariadb://db:3306/messages`, or `jdbc:h2:file:./data/h2/messages` for development.")
          .ifUnset("required by `jdbc`");
  private static final StorageOption USERNAME =
      StorageOption.text("username", "", "Database user.").ifUnset("as in the URL");
  private static final StorageOption PASSWORD =
      StorageOption.secret("password", "Password of the database user.").ifUnset("as in the URL");
  private static final StorageOption SCHEMA =
      StorageOption.text(
          "schema",
          "migrate",
          "`migrate`: the server creates and upgrades its tables. `validate`: an administrator runs the scripts of `./mq storage ddl`, the server only checks.");
  private static final StorageOption DIALECT =
      StorageOption.text(
          "dialect",
          "auto",
          "`auto`: by what the database says it is, and by the tables that are there. `postgresql-plain`: makes the tables of YugabyteDB and CockroachDB on any database with PostgreSQL's protocol, and uses no advisory locks.");
  private static final StorageOption READERS =
      StorageOption.number(
          "reader-connections", 8, "Maximum number of connections for reads; writes use one more.");
  private static final StorageOption GROUP_BYTES =
      StorageOption.size(
          "group-bytes",
          4 * MIB,
          "Maximum message bytes that share one commit, including the bodies of held messages that the commit decides.");
  private static final StorageOption PENDING_BYTES =
      StorageOption.size("pending-bytes", 64 * MIB, "Memory for sends that wait for the database.");
  private static final StorageOption WRITE_DEADLINE =
      StorageOption.duration(
              "write-deadline",
              Duration.ofMillis(2_500),
              "How long a send waits for a database that hangs, 100 ms to 10 minutes. Then the"
                  + " client gets an error and can try again, so keep it below the time-out of your"
                  + " clients (3 s by default).")
          .underKey("write-deadline-ms");
  private static final StorageOption TAIL_CACHE =
      StorageOption.size(
              "tail-cache",
              64 * MIB,
              "Memory for the newest messages, so that consumers that keep up do not read from the database; shared by this server's shards; 0 for none.")
          .underKey("tail-cache-bytes");
  private static final StorageOption BUCKET =
      StorageOption.size(
          "bucket-bytes",
          1024 * MIB,
          "On PostgreSQL: message bytes in each partition. The retention deletes whole partitions."
              + " The server uses at most an eighth of `retention.max-bytes`, and more if there"
              + " would be too many partitions.");
  private static final StorageOption RETENTION_INTERVAL =
      StorageOption.number(
          "retention-interval-ms",
          60_000,
          "Time between two runs of the retention, milliseconds; 0 for none.");

  /** The options that no other database inherits from the home database. */
  private static final List<StorageOption> CONNECTION =
      List.of(URL, USERNAME, PASSWORD, DatabasePassword.FILE);

  /** The options that another database may override. It inherits all remaining ones. */
  private static final List<StorageOption> TUNING =
      List.of(SCHEMA, READERS, GROUP_BYTES, PENDING_BYTES, WRITE_DEADLINE, BUCKET);

  /** The options that operators can set, in the order of the reference page. */
  public static final List<StorageOption> ALL =
      Stream.concat(
              Stream.of(
                  URL,
                  USERNAME,
                  PASSWORD,
                  DatabasePassword.FILE,
                  SCHEMA,
                  DIALECT,
                  READERS,
                  GROUP_BYTES,
                  PENDING_BYTES,
                  WRITE_DEADLINE,
                  TAIL_CACHE,
                  BUCKET,
                  RETENTION_INTERVAL),
              Stream.concat(CONNECTION.stream(), TUNING.stream()).map(JdbcOptions::ofAnyDatabase))
          .toList();

  private static final JdbcUrl NO_URL = new JdbcUrl("", Map.of());

  /** Determines how the tables are created and upgraded. */
  public enum SchemaPolicy {
    /** The server creates and upgrades the tables when it starts. */
    MIGRATE,
    /** The database's administrator runs the scripts, and the server only validates the tables. */
    VALIDATE
  }

  /**
   * Parses the options of a store.
   *
   * @throws IllegalArgumentException if a key is unknown, a value is invalid, or the URL is missing
   */
  public static JdbcOptions of(Map<String, String> options) {
    OptionReader reader = new OptionReader("jdbc", options);
    SortedMap<String, JdbcOptions> others = new TreeMap<>();
    for (String key : options.keySet()) {
      Matcher named = DATABASE_KEY.matcher(key);
      if (named.matches()) {
        others.computeIfAbsent(named.group(1), name -> readOther(name, options, reader));
      }
    }
    JdbcOptions home = read(HOME, reader, others);
    others.values().forEach(other -> home.requireSameDriver(other, reader));
    reader.check();
    return home;
  }

  private static JdbcOptions read(
      String name, OptionReader reader, SortedMap<String, JdbcOptions> others) {
    JdbcUrl url = url(name, reader);
    return new JdbcOptions(
        name,
        url,
        reader.text(USERNAME),
        DatabasePassword.of(reader, PASSWORD),
        schemaPolicy(reader),
        isPlain(reader, url),
        reader.integer(READERS, 1, 1000),
        reader.integer(GROUP_ROWS, 4096, 1, 100_000),
        reader.number(GROUP_BYTES, 4096, 64 * MIB),
        reader.number(PENDING_BYTES, 32 * MIB, 4096 * MIB),
        reader.number(RETENTION_INTERVAL, 0, Long.MAX_VALUE),
        reader.number(OWN_TIMEOUT, 10_000, 0, 3_600_000),
        reader.number(IN_DOUBT_TIMEOUT, 15_000, 0, 3_600_000),
        reader.number(WRITE_DEADLINE, 100, 600_000),
        reader.number(TAIL_CACHE, 0, 1L << 40),
        reader.number(BUCKET, 64 * 1024, 1L << 50),
        Boolean.parseBoolean(reader.text(REQUIRE_SYNC, "false")),
        Collections.unmodifiableSortedMap(others));
  }

  /** Reads another database's options, and passes the errors in its own keys to {@code all}. */
  private static JdbcOptions readOther(String name, Map<String, String> options, OptionReader all) {
    String prefix = keyPrefix(name);
    Map<String, String> own = new HashMap<>(options);
    CONNECTION.forEach(option -> own.remove(option.key()));
    Stream.concat(CONNECTION.stream(), TUNING.stream())
        .map(StorageOption::key)
        .filter(key -> options.containsKey(prefix + key))
        .forEach(key -> own.put(key, all.verbatim(prefix + key, "")));
    if (name.equals(HOME)) {
      all.refuse(
          prefix + URL.key(),
          "cannot be set: home is the name of the database of escrowmq.storage.jdbc.url");
    } else if (!isDatabaseName(name)) {
      all.refuse(prefix + URL.key(), "has an invalid name: use " + DATABASE_NAME_RULE);
    }
    OptionReader reader = new OptionReader("jdbc", own);
    JdbcOptions read = read(name, reader, new TreeMap<>());
    try {
      reader.check();
    } catch (InvalidOptions e) {
      e.reasons().entrySet().stream()
          .filter(it -> it.getKey().equals(URL.key()) || options.containsKey(prefix + it.getKey()))
          .forEach(it ->
              all.refuse(prefix + it.getKey(), it.getValue().substring(it.getKey().length() + 1)));
    }
    return read;
  }

  private void requireSameDriver(JdbcOptions other, OptionReader reader) {
    if (!url.equals(NO_URL)
        && !other.url.equals(NO_URL)
        && !DatabaseDriver.of(url).getClass().isInstance(DatabaseDriver.of(other.url))) {
      reader.refuse(
          keyPrefix(other.name) + URL.key(),
          "names another product than escrowmq.storage.jdbc.url: all databases of a cluster must"
              + " be of one product");
    }
  }

  /** Returns the option as every database except the home database has it. */
  private static StorageOption ofAnyDatabase(StorageOption home) {
    String unset = home.unset();
    String meaning = home.meaning();
    if (home.equals(URL)) {
      unset = "required";
      meaning =
          "[Another database](../operating/scale-out.md) for shards, of the same product as `storage.jdbc.url`."
              + " It inherits neither credentials nor URL parameters, such as those for TLS. A"
              + " running server reads a new database's settings from its files.";
    } else if (TUNING.contains(home)) {
      unset = "as for the home database";
      meaning = "Overrides the `storage.jdbc` setting of the same name for one database.";
    }
    String prefix = keyPrefix("<name>");
    return new StorageOption(
        prefix + home.setting(), prefix + home.key(), home.kind(), "", unset, meaning);
  }

  private static String keyPrefix(String database) {
    return "databases." + database + ".";
  }

  /** Whether these are the options of the home database, or of a store with one database. */
  public boolean isHome() {
    return name.equals(HOME);
  }

  /** Returns the full name of a database's setting, such as {@code url}, for error messages. */
  public static String setting(String database, String option) {
    return "escrowmq.storage.jdbc." + (database.equals(HOME) ? "" : keyPrefix(database)) + option;
  }

  /** Returns the options of one of several shards, which divide the tail cache equally. */
  JdbcOptions forOneOf(int shards) {
    return new JdbcOptions(
        name,
        url,
        username,
        password,
        schema,
        plain,
        readerConnections,
        groupRows,
        groupBytes,
        pendingBytes,
        retentionIntervalMs,
        ownTimeoutMs,
        inDoubtTimeoutMs,
        writeDeadlineMs,
        tailCacheBytes / Math.max(1, shards),
        bucketBytes,
        requireSync,
        databases);
  }

  private static JdbcUrl url(String name, OptionReader reader) {
    String url = reader.text(URL);
    if (url.isEmpty()) {
      reader.refuse(
          URL.key(),
          name.equals(HOME)
              ? "is missing: the jdbc engine needs escrowmq.storage.jdbc.url, for example"
                  + " jdbc:postgresql://db.example:5432/messages, jdbc:mysql://db.example:3306/messages,"
                  + " or jdbc:h2:file:./data/h2/messages for development"
              : "is missing, although the database has other settings: set it, or correct the name");
      return NO_URL;
    }
    try {
      return JdbcUrl.of(url);
    } catch (IllegalArgumentException e) {
      reader.refuse(URL.key(), "cannot be used: " + e.getMessage());
      return NO_URL;
    }
  }

  /**
   * Returns the user and the current password under the property names that all drivers use; none
   * if the URL has the credentials.
   */
  Properties credentials() {
    Properties properties = new Properties();
    if (!username.isEmpty()) {
      properties.setProperty("user", username);
    }
    String current = password.current();
    if (!username.isEmpty() || (!current.isEmpty() && url.parameters().containsKey("user"))) {
      properties.setProperty("password", current);
    }
    return properties;
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return "the options of " + url;
  }

  private static boolean isPlain(OptionReader reader, JdbcUrl url) {
    String text = reader.text(DIALECT).toLowerCase(Locale.ROOT);
    boolean plain = text.equals(PlainDialect.VENDOR);
    if (!plain && !text.equals("auto")) {
      reader.refuse(DIALECT.key(), "must be auto or " + PlainDialect.VENDOR + ", got " + text);
    } else if (plain
        && !url.equals(NO_URL)
        && !(DatabaseDriver.of(url) instanceof PostgresDriver)) {
      reader.refuse(DIALECT.key(), "is " + text + ", which needs a URL with jdbc:postgresql:");
    }
    return plain;
  }

  private static SchemaPolicy schemaPolicy(OptionReader reader) {
    String text = reader.text(SCHEMA).toLowerCase(Locale.ROOT);
    if (!text.equals("migrate") && !text.equals("validate")) {
      reader.refuse(SCHEMA.key(), "must be migrate or validate, got " + text);
    }
    return text.equals("validate") ? SchemaPolicy.VALIDATE : SchemaPolicy.MIGRATE;
  }

  /** Whether a database can have this name in the settings. */
  public static boolean isDatabaseName(String name) {
    return DATABASE_NAME.matcher(name).matches();
  }
}
