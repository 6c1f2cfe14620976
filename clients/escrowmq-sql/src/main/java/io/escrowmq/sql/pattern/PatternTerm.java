package io.escrowmq.sql.pattern;

import org.apache.calcite.rel.type.RelDataType;

/**
 * A value that DEFINE or MEASURES reads from a match, such as {@code SUM(A.amount)}.
 *
 * @param variable the variable whose rows the term covers, or {@link #ANY_VARIABLE}
 * @param argument the index in {@code PatternMatch.Clause.arguments} of the expression that is
 *     evaluated for each row, such as {@code amount}
 * @param offset the offset of FIRST or LAST
 * @param lag the offset of PREV: the argument comes from that many rows earlier in the partition
 */
public record PatternTerm(
    Kind kind, int variable, int argument, int offset, int lag, RelDataType type) {
  public static final int ANY_VARIABLE = -1;

  /**
   * The kinds of terms. CURRENT is a value of the row that is being tested, and MATCH_TIME is
   * MATCH_ROWTIME(); these two need no accumulator.
   */
  public enum Kind {
    CURRENT,
    MATCH_TIME,
    FIRST,
    LAST,
    COUNT,
    SUM,
    AVG,
    MIN,
    MAX
  }

  public boolean hasState() {
    return kind != Kind.CURRENT && kind != Kind.MATCH_TIME;
  }
}
