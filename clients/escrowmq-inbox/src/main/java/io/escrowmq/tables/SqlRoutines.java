package io.escrowmq.tables;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The DDL of the stored procedures with which programs in any language use the outbox, the inbox
 * and the saga fence ({@code docs/sql-routines.md}). The procedures share their tables with the
 * Java libraries. Stateless.
 */
public final class SqlRoutines {
  private static final List<String> SCRIPTS = List.of("outbox", "inbox", "saga");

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

  private static final Pattern POSTGRESQL_ROUTINE = Pattern.compile("(?ms)^create .*?^\\$\\$");
  private static final Pattern MYSQL_ROUTINE =
      Pattern.compile("(?ms)^create procedure ([\\w.]+).*?^end");

  private SqlRoutines() {}

  /**
   * Returns the statements that create or replace the routines, without delimiters.
   *
   * @param schema the schema of the tables, in which the routines are created too
   * @throws IllegalArgumentException unless the vendor is PostgreSQL, MySQL or MariaDB
   */
  public static List<String> statements(DatabaseVendor vendor, TableSchema schema) {
    return switch (vendor) {
      case POSTGRESQL ->
          POSTGRESQL_ROUTINE
              .matcher(source("postgresql", schema))
              .results()
              .map(MatchResult::group)
              .toList();
      case MYSQL, MARIADB ->
          MYSQL_ROUTINE
              .matcher(source("mysql", schema))
              .results()
              .flatMap(it -> Stream.of("drop procedure if exists " + it.group(1), it.group()))
              .toList();
      case H2, ORACLE, SQL_SERVER ->
          throw new IllegalArgumentException(
              "The routines exist for postgresql, mysql and mariadb, but not for "
                  + vendor.id()
                  + ".");
    };
  }

  /** Returns the {@link #statements} as a script for the database's command-line client. */
  public static String script(DatabaseVendor vendor, TableSchema schema) {
    List<String> statements = statements(vendor, schema);
    return vendor == DatabaseVendor.POSTGRESQL
        ? String.join(";\n\n", statements) + ";\n"
        : "DELIMITER $$\n" + String.join("$$\n\n", statements) + "$$\nDELIMITER ;\n";
  }

  private static String source(String dialect, TableSchema schema) {
    return SCRIPTS.stream()
        .map(name -> TableSchema.read("/escrowmq/routines/" + dialect + "/" + name + ".sql"))
        .collect(Collectors.joining("\n"))
        .replace("${schema}", schema.qualify(""))
        .replace("${text}", MYSQL_TEXT)
        .replace("${runningMark}", MYSQL_RUNNING_MARK)
        .replace("${isoTime}", ISO_TIME)
        .replace("${reservedProperties}", RESERVED_PROPERTIES);
  }
}
