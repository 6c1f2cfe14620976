package io.escrowmq.tables;

import java.util.ArrayList;
import java.util.List;

/**
 * The calls of one transaction of an application. In a statement, {@code ~} stands for the schema
 * of the routines.
 */
record RoutineScenario(String name, List<String> statements) {
  static final String SEND = "call ~escrow_send('t', 'x', '{\"orderingKey\":\"k\"}')";
  static final String BEGIN_INBOX =
      "call ~escrow_inbox_begin('g', '{\"uniqueId\":\"M\",\"body\":\"x\"}')";

  private static final String RECEIPT = "call ~escrow_inbox_receipt('g', 'M', 'R')";
  private static final String VERIFY =
      "call ~escrow_verify('{\"database\":\"id\",\"checks\":[{\"key\":\"k\",\"previous\":0,\"next\":1,\"rows\":[\"i-67-6f6c64\"]}]}')";

  /** The step that {@link #OLD_ROWS} has finished. */
  static final int OLD_STEP = 2;

  /** Processed messages and steps that are old enough for cleaning. */
  static final List<String> OLD_ROWS =
      List.of(
          "insert into escrow_inbox values ('g', 'old', 1, null), ('', '/database', 9223372036854775807, 'id')",
          "insert into escrow_step values ('%032x', 'DONE', ' 5', 1), ('%032x', 'DONE', ' 5', 2)"
              .formatted(OLD_STEP, 8),
          "insert into escrow_step values ('database-id', 'CLOSED', 'id', 9223372036854775807)");

  /** Returns scenarios that together call every public routine, and fire every trigger. */
  static List<RoutineScenario> all(DatabaseVendor vendor) {
    String fresh = command(5, "do");
    String beginStep = "call ~escrow_step_begin(" + fresh + ")";
    List<RoutineScenario> all =
        new ArrayList<>(
            List.of(
                of("send", SEND),
                of("trigger", "insert into ~announced values (1)"),
                of("saga", "call ~escrow_saga_start('s', 'k', '[{\"name\":\"a\",\"command\":1}]')"),
                of("cancel", "call ~escrow_saga_cancel('s', 'k', 'no')"),
                of("receive", BEGIN_INBOX, SEND, "call ~escrow_inbox_finish(true)", RECEIPT),
                of(
                    "trigger in a receiver",
                    BEGIN_INBOX,
                    "insert into ~announced values (1)",
                    "call ~escrow_inbox_finish(true)"),
                of(
                    "duplicate",
                    "call ~escrow_inbox_begin_key('g', 'old', null)",
                    SEND,
                    "call ~escrow_inbox_finish(false)"),
                of(
                    "step",
                    beginStep,
                    SEND,
                    "call ~escrow_step_finish(" + fresh + ", 'do', '1')",
                    "call ~escrow_step_receipt(" + fresh + ")"),
                of(
                    "reservation",
                    beginStep,
                    "call ~escrow_step_finish_reserved(" + fresh + ", 'do', '1')"),
                of(
                    "undo",
                    "call ~escrow_step_begin(" + command(OLD_STEP, "undo") + ")",
                    SEND,
                    "call ~escrow_step_finish(" + command(OLD_STEP, "undo") + ", 'undo', null)"),
                of("refuse", "call ~escrow_step_refuse(" + fresh + ", 'no')"),
                of("fail", "call ~escrow_step_fail(" + fresh + ", 'no')"),
                of("verify", VERIFY),
                of("clean the inbox", "call ~escrow_inbox_clean('g', 0)"),
                of("clean the steps", "call ~escrow_step_clean(0)")));
    if (vendor == DatabaseVendor.POSTGRESQL) {
      for (String type : List.of("text", "bytea", "json", "jsonb")) {
        all.add(
            of(
                type + " body",
                "call ~escrow_send('t', '1'::" + type + ")",
                "select ~escrowmq_send('t', '1'::" + type + ")"));
      }
      all.add(
          of(
              "functions",
              "select ~escrow_outbox_add('t', 'x')",
              "select ~escrowmq_send('t', 'x', properties => '{\"DELAY\":1}')"));
    }
    return all;
  }

  /** Returns the command of a step as an SQL literal. */
  static String command(int id, String action) {
    return "'{\"step\":\"s\",\"id\":\"%032x\",\"action\":\"%s\",\"place\":\"before-pivot\",\"token\":\"T\",\"receipt\":\"R\"}'"
        .formatted(id, action);
  }

  private static RoutineScenario of(String name, String... statements) {
    return new RoutineScenario(name, List.of(statements));
  }

  boolean needsOwnTransaction() {
    return name.startsWith("clean") || name.equals("verify");
  }

  @Override
  public String toString() {
    return name;
  }
}
