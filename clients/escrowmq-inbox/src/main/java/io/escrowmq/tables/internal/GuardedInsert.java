package io.escrowmq.tables.internal;

import java.util.List;

/**
 * A statement on PostgreSQL whose result need not be read, so that a commit can follow it in the
 * same round trip: an insert that fails unless it reaches the expected table, or its lock.
 *
 * @param values the values of the statement's parameters
 */
public record GuardedInsert(String sql, List<Object> values) {

  /** The SQLSTATE of an insert whose table name resolves to another table: not_null_violation. */
  public static final String WRONG_TABLE = "23502";

  /**
   * Returns the expression for a column that must not be null. Its parameters are the qualified
   * name of the expected table, and the column's value.
   */
  public static String guardedValue(String table) {
    return "case when '" + table + "'::regclass = to_regclass(?) then ? end";
  }
}
