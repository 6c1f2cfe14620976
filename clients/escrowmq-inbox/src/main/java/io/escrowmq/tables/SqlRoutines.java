package io.escrowmq.tables;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The DDL of the stored procedures with which programs in any language use the outbox, the inbox
 * and the saga fence ({@code docs/reference/sql-routines.md}). The procedures share their tables
 * with the Java libraries. Stateless.
 */
public final class SqlRoutines {
  /**
   * Increases when a script changes. The routines of 1.1.0 have version 1, and of 1.2.0 version 2.
   */
  private static final int VERSION = 5;

  private static final String VERSION_PREFIX = "EscrowMQ routines, version ";
  private static final Pattern VERSION_MARK = Pattern.compile(VERSION_PREFIX + "(\\d{1,9})");

  /** The mark is in the body, because a comment would survive an earlier release's script. */
  private static final String POSTGRESQL_MARKS =
      "select prosrc from pg_proc where proname = 'escrow_outbox_add' and pronamespace ="
          + " (select relnamespace from pg_class where oid = to_regclass(?))";

  private static final String MYSQL_MARKS =
      "select routine_comment from information_schema.routines where routine_name = 'escrow_send'"
          + " and routine_schema = coalesce(?, database())";

  private static final List<String> SCRIPTS = List.of("outbox", "inbox", "saga", "verification");

  /** The procedures of earlier versions that the script drops. They missed a misread result. */
  private static final List<String> REMOVED =
      List.of("escrow_inbox_end", "escrow_step_end", "escrow_step_end_reserved");

  /**
   * The names that the light client's {@code Outgoing.property} refuses, as a regular expression.
   */
  private static final String RESERVED_PROPERTIES =
      """
      ^(EMQ_|TIMER_|__|_SYS_)|^(1ST_POP_TIME|ARRIVE_TIME|BORN_TIMESTAMP|BUYER_ID|\
      CHECK_IMMUNITY_TIME_IN_SECONDS|CLUSTER|CONSUME_START_TIME|CORRECTION_FLAG|CORRELATION_ID|\
      DELAY|DLQ_ORIGIN_MESSAGE_ID|DLQ_ORIGIN_TOPIC|DUP_INFO|EXTEND_UNIQ_INFO|INNER_BASE|\
      INNER_MULTI_DISPATCH|INNER_MULTI_QUEUE_OFFSET|INNER_NUM|INSTANCE_ID|KEYS|MAX_OFFSET|\
      MAX_RECONSUME_TIMES|MIN_OFFSET|MQ2_FLAG|MSG_REGION|MSG_TYPE|ORIGIN_GROUP|ORIGIN_MESSAGE_ID|\
      PGROUP|POP_CK|POP_CK_OFFSET|PUSH_REPLY_TIME|REAL_QID|REAL_TOPIC|RECONSUME_TIME|REDIRECT|\
      REPLY_TO_CLIENT|RETRY_TOPIC|TAGS|TRACE_CONTEXT|TRACE_ON|TRANSACTION_CHECK_TIMES|\
      TRANSFER_FLAG|TRAN_MSG|TRAN_PREPARED_QUEUE_OFFSET|TTL|UNIQ_KEY|WAIT)$\
      """;

  private static final String ISO_TIME =
      "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2}([.][0-9]{1,9})?)?(Z|[+-][0-9]{2}:[0-9]{2})$";

  /** Without this, a variable would have the database's character set and ignore case. */
  private static final String MYSQL_TEXT = "longtext character set utf8mb4 collate utf8mb4_bin";

  /** The time of a row between a session's {@code begin} and {@code end} procedures. */
  private static final String MYSQL_RUNNING_MARK = "(9223372036854775807 - connection_id())";

  /** Each server executes only its own comment. Neither accepts the other's form of the clause. */
  private static final String MYSQL_FOR_SHARE = "/*!80017 for share */ /*M! lock in share mode */";

  /** A replacement waits for the transactions that use the procedure, and holds up all others. */
  private static final int MYSQL_LOCK_TIMEOUT_S = 5;

  private static final Pattern POSTGRESQL_PUBLIC_NAME =
      Pattern.compile("(?m)^create or replace \\w+ (?:\\w+\\.)?(escrow(?!_internal_)\\w+)");
  private static final Pattern MYSQL_ROUTINE =
      Pattern.compile("(?ms)^create procedure ([\\w.]+).*?^end");

  private SqlRoutines() {}

  /**
   * Returns the statements that create or replace the routines, without delimiters. Applications
   * may run meanwhile. Only MySQL cannot replace a procedure, so there a call fails while the
   * procedure is missing.
   *
   * @param schema the schema of the tables, in which the routines are created too
   * @throws IllegalArgumentException unless the vendor is PostgreSQL, MySQL or MariaDB
   */
  public static List<String> statements(DatabaseVendor vendor, TableSchema schema) {
    return switch (vendor) {
      case POSTGRESQL -> List.of(postgresqlBlock(schema));
      case MARIADB ->
          procedures(
              schema, it -> Stream.of(it.group().replaceFirst("create", "create or replace")));
      case MYSQL ->
          procedures(
              schema, it -> Stream.of("drop procedure if exists " + it.group(1), it.group()));
      case H2, ORACLE, SQL_SERVER ->
          throw new IllegalArgumentException(
              "The routines exist for postgresql, mysql and mariadb, but not for "
                  + vendor.id()
                  + ".");
    };
  }

  /**
   * Returns the {@link #statements} as a script for the database's command-line client. On MySQL
   * and MariaDB, the script stops if it has to wait long for a transaction, and can be run again.
   */
  public static String script(DatabaseVendor vendor, TableSchema schema) {
    List<String> statements = statements(vendor, schema);
    return vendor == DatabaseVendor.POSTGRESQL
        ? String.join(";\n\n", statements) + ";\n"
        : statements.stream()
            .map(SqlRoutines::withLockTimeout)
            .collect(Collectors.joining("$$\n\n", "DELIMITER $$\n", "$$\nDELIMITER ;\n"));
  }

  /** A creation has no timeout, because its failure would leave the procedure missing. */
  private static String withLockTimeout(String statement) {
    return statement.startsWith("create procedure")
        ? statement
        : "set lock_wait_timeout = %s$$\n%s$$\nset lock_wait_timeout = default"
            .formatted(MYSQL_LOCK_TIMEOUT_S, statement);
  }

  /** Returns the version of the routines that {@link #statements} installs. */
  public static int version() {
    return VERSION;
  }

  /**
   * Reads the version of the routines beside an outbox table from the database's catalog.
   *
   * @return empty if there are none. MySQL and MariaDB also hide them from a user without {@code
   *     execute}
   */
  public static OptionalInt installedVersion(Connection connection, TableSchema schema)
      throws SQLException {
    return switch (DatabaseVendor.of(connection)) {
      case POSTGRESQL ->
          readVersion(connection, POSTGRESQL_MARKS, schema.qualify(ApplicationTable.OUTBOX));
      case MYSQL, MARIADB -> readVersion(connection, MYSQL_MARKS, schema.name().orElse(null));
      case H2, ORACLE, SQL_SERVER -> OptionalInt.empty();
    };
  }

  private static OptionalInt readVersion(Connection connection, String query, @Nullable String name)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(query)) {
      statement.setString(1, name);
      try (ResultSet row = statement.executeQuery()) {
        if (!row.next()) {
          return OptionalInt.empty();
        }
        Matcher mark = VERSION_MARK.matcher(row.getString(1));
        return OptionalInt.of(mark.find() ? Integer.parseInt(mark.group(1)) : 1);
      }
    }
  }

  private static String postgresqlBlock(TableSchema schema) {
    String routines = source("postgresql", schema);
    String publicNames =
        POSTGRESQL_PUBLIC_NAME
            .matcher(routines)
            .results()
            .map(it -> it.group(1))
            .distinct()
            .collect(Collectors.joining(", "));
    return resource("postgresql", "install", schema)
        .replace("${publicNames}", publicNames)
        .replace(
            "${removed}", REMOVED.stream().map(schema::qualify).collect(Collectors.joining(", ")))
        .replace("${routines}", routines)
        .strip();
  }

  /** The version is written last, so that an interrupted upgrade does not count. */
  private static List<String> procedures(
      TableSchema schema, Function<MatchResult, Stream<String>> replacement) {
    String mark =
        "alter procedure %s comment '%s'"
            .formatted(schema.qualify("escrow_send"), VERSION_PREFIX + VERSION);
    return Stream.of(
            MYSQL_ROUTINE.matcher(source("mysql", schema)).results().flatMap(replacement),
            REMOVED.stream().map(it -> "drop procedure if exists " + schema.qualify(it)),
            Stream.of(mark))
        .flatMap(Function.identity())
        .toList();
  }

  private static String source(String dialect, TableSchema schema) {
    return SCRIPTS.stream()
        .map(name -> resource(dialect, name, schema))
        .collect(Collectors.joining("\n"));
  }

  private static String resource(String dialect, String name, TableSchema schema) {
    return TableSchema.read("/escrowmq/routines/" + dialect + "/" + name + ".sql")
        .replace("${schema}", schema.qualify(""))
        .replace("${versionMark}", VERSION_PREFIX + VERSION)
        .replace("${text}", MYSQL_TEXT)
        .replace("${runningMark}", MYSQL_RUNNING_MARK)
        .replace("${forShare}", MYSQL_FOR_SHARE)
        .replace("${isoTime}", ISO_TIME)
        .replace("${reservedProperties}", RESERVED_PROPERTIES);
  }
}
