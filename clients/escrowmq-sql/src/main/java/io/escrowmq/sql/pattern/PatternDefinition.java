package io.escrowmq.sql.pattern;

import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;

/**
 * The parts of a MATCH_RECOGNIZE clause that determine its state.
 *
 * @param conditionTerms the number of terms that DEFINE reads; these terms come first in {@code
 *     terms}
 */
public record PatternDefinition(
    PatternProgram program,
    List<PatternTerm> terms,
    int conditionTerms,
    Skip skip,
    long withinMs,
    ScriptPosition position) {
  /** The forms of AFTER MATCH SKIP. */
  public enum SkipKind {
    PAST_LAST_ROW,
    TO_NEXT_ROW,
    TO_FIRST,
    TO_LAST
  }

  /**
   * The AFTER MATCH SKIP clause, which determines the row at which the next match may start. Only
   * TO_FIRST and TO_LAST have a variable.
   */
  public record Skip(SkipKind kind, int variable) {
    /**
     * Returns the number of the row at which the next match may start, after row {@code rowNumber}
     * has matched the variable {@code assigned}; 0 if no rows are to be skipped so far. {@code
     * previous} is the result for the match's previous row.
     */
    long resumeAt(long previous, int assigned, long rowNumber) {
      return switch (kind) {
        case PAST_LAST_ROW -> rowNumber + 1;
        case TO_NEXT_ROW -> 0;
        case TO_FIRST -> assigned == variable && previous == 0 ? rowNumber : previous;
        case TO_LAST -> assigned == variable ? rowNumber : previous;
      };
    }
  }
}
