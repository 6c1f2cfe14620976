package io.escrowmq.tables;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The schema that contains an application's tables; on MySQL and MariaDB, a database. Provides the
 * qualified names and the DDL of the tables. Immutable.
 *
 * <p>Tables are defined by the Flyway scripts in {@code escrowmq/flyway/VENDOR}. That location must
 * not change, because an earlier library would fail the validation. In a script, a statement ends
 * with a semicolon at the end of a line, and a comment has a line of its own.
 */
public final class TableSchema {
  /** The default schema of each connection. */
  public static final TableSchema DEFAULT = new TableSchema(null);

  private static final Pattern IDENTIFIER = Pattern.compile("[A-Za-z_][A-Za-z0-9_]{0,62}");
  private static final String BEFORE_TABLE = "table(?: if not exists)?|on|into|from";
  private static final String SHARED_SCRIPT = "R__escrowmq.sql";

  /** A statement, without the procedural block that skips it if its table exists. */
  private static final Pattern STATEMENT = Pattern.compile("(?ms)\\b(create|alter) .*?(?='?;$)");

  /** The relay's READPAST skips row locks only, so a page lock would wait for open senders. */
  private static final String NO_PAGE_LOCKS =
      "alter index all on escrow_outbox set (allow_page_locks = off);";

  /**
   * The type of the journal's key. Only MariaDB executes the first comment, and only MySQL the
   * second; their default collations ignore letter case, accents or trailing spaces.
   */
  private static final String EXACT_JOURNAL_KEY =
      "varchar(64) /*M! character set utf8mb4 collate utf8mb4_nopad_bin */"
          + " /*!80017 character set utf8mb4 collate utf8mb4_0900_bin */";

  private final @Nullable String name;

  private TableSchema(@Nullable String name) {
    this.name = name;
  }

  /**
   * Returns the schema with the given name, which statements use without quotes.
   *
   * @param name null for {@link #DEFAULT}
   * @throws IllegalArgumentException if the name is not a plain identifier
   */
  public static TableSchema of(@Nullable String name) {
    if (name == null) {
      return DEFAULT;
    }
    if (!IDENTIFIER.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the schema name '"
              + name
              + "' may contain only letters, digits and _, must not begin with a digit, and must"
              + " have 1 to 63 characters");
    }
    return new TableSchema(name);
  }

  /** Returns the name; empty for {@link #DEFAULT}. */
  public Optional<String> name() {
    return Optional.ofNullable(name);
  }

  /** Returns the name of a table for use in statements. */
  public String qualify(String tableName) {
    return name == null ? tableName : name + "." + tableName;
  }

  /** Returns the name of a table for use in statements. */
  public String qualify(ApplicationTable table) {
    return qualify(table.tableName());
  }

  /**
   * Returns the statements that create a table with its indexes and auxiliary tables, without
   * semicolons. Except on Oracle and SQL Server, the statements skip existing objects. The schema
   * must exist.
   */
  public List<String> statements(DatabaseVendor vendor, ApplicationTable table) {
    // Only Oracle creates an index in the user's schema instead of the table's.
    String keywords = vendor == DatabaseVendor.ORACLE ? BEFORE_TABLE + "|index" : BEFORE_TABLE;
    boolean pageLocks = vendor == DatabaseVendor.SQL_SERVER && table == ApplicationTable.OUTBOX;
    String path = pathOf(vendor, table);
    String script = read(path) + (pageLocks ? NO_PAGE_LOCKS : "");
    if (vendor == DatabaseVendor.MARIADB || vendor == DatabaseVendor.MYSQL) {
      script = script.replaceFirst("(tx_id +)varchar\\(64\\)", "$1" + EXACT_JOURNAL_KEY);
    }
    return STATEMENT
        .matcher(script.replaceAll("(?m)^ *--.*\\R", ""))
        .results()
        .map(MatchResult::group)
        .filter(sql -> !path.endsWith(SHARED_SCRIPT) || sql.contains(table.tableName()))
        .map(sql ->
            sql.strip().replaceAll("\\b(" + keywords + ") escrow_", "$1 " + qualify("escrow_")))
        .toList();
  }

  /** Returns the {@link #statements} of the tables as one script. */
  public String script(DatabaseVendor vendor, ApplicationTable... tables) {
    return Arrays.stream(tables)
        .flatMap(table -> statements(vendor, table).stream())
        .map(sql -> sql + ";\n")
        .collect(Collectors.joining());
  }

  /** Returns the {@link #script} as a Liquibase change log, with a change set for each table. */
  public String liquibaseScript(DatabaseVendor vendor, ApplicationTable... tables) {
    return Arrays.stream(tables)
        .map(table -> "\n--changeset escrowmq:" + table.tableName() + "\n" + script(vendor, table))
        .collect(Collectors.joining("", "--liquibase formatted sql\n", ""));
  }

  private static String pathOf(DatabaseVendor vendor, ApplicationTable table) {
    String file =
        switch (table) {
          case JOURNAL, INBOX, STEP -> "%s/" + SHARED_SCRIPT;
          case OUTBOX -> "%s/R__escrowmq_outbox.sql";
          case OUTBOX_SENT -> "recovery/%s/afterMigrate__escrowmq_outbox_sent.sql";
          case INBOX_CHECKPOINT -> "recovery/%s/afterMigrate__escrowmq_inbox_checkpoint.sql";
        };
    return "/escrowmq/flyway/" + file.formatted(vendor.id());
  }

  static String read(String path) {
    try (InputStream script = TableSchema.class.getResourceAsStream(path)) {
      Objects.requireNonNull(script, () -> "the class path lacks " + path + " of escrowmq-inbox");
      return new String(script.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("the resource " + path + " cannot be read", e);
    }
  }
}
