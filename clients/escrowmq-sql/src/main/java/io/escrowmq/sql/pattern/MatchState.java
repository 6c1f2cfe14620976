package io.escrowmq.sql.pattern;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.Row;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of MATCH_RECOGNIZE for one PARTITION BY key ({@code
 * docs/internals/formats/sql.md}).
 */
final class MatchState {
  /**
   * The searches for a match that have neither failed nor been emitted, in the order of the rows at
   * which they started.
   */
  final List<Attempt> attempts = new ArrayList<>();

  /** The rows that PREV can still read, newest first. Each row begins with its event time. */
  final List<Row> recent = new ArrayList<>();

  /**
   * The sequence number of the key's last processed row. It starts again at 1 after the state has
   * been empty.
   */
  long rowNumber;

  /**
   * One state of the pattern's automaton: the instruction that will test the next row, and the
   * accumulators over the rows that have matched so far.
   *
   * @param resumeAt the number of the row at which the next match may start if this one completes
   */
  record PartialMatch(int instruction, long resumeAt, Row accumulators) {
    Row toRow() {
      return Row.of((long) instruction, resumeAt, accumulators);
    }

    static PartialMatch of(Row row) {
      return new PartialMatch((int) row.getLong(0), row.getLong(1), row.getRow(2));
    }
  }

  /**
   * The search for the match that starts at one row.
   *
   * @param deadlineMs the last event time that the match can include
   * @param partials the partial matches in order of preference; any that completes replaces {@code
   *     best}
   * @param best the best complete match so far
   */
  record Attempt(
      long firstRow, long deadlineMs, List<PartialMatch> partials, @Nullable PartialMatch best) {
    Attempt with(List<PartialMatch> remaining, @Nullable PartialMatch complete) {
      return new Attempt(firstRow, deadlineMs, remaining, complete);
    }

    Row toRow() {
      return Row.of(
          firstRow,
          deadlineMs,
          partials.stream().map(PartialMatch::toRow).toList(),
          best == null ? null : best.toRow());
    }

    static Attempt of(Row row) {
      return new Attempt(
          row.getLong(0),
          row.getLong(1),
          rows(row, 2).stream().map(PartialMatch::of).toList(),
          row.get(3) instanceof Row best ? PartialMatch.of(best) : null);
    }
  }

  MatchState(@Nullable Row stored) {
    if (stored != null) {
      rowNumber = stored.getLong(0);
      rows(stored, 1).forEach(it -> attempts.add(Attempt.of(it)));
      recent.addAll(rows(stored, 2));
    }
  }

  @Nullable Row toRow() {
    return attempts.isEmpty() && recent.isEmpty()
        ? null
        : Row.of(rowNumber, attempts.stream().map(Attempt::toRow).toList(), recent);
  }

  @SuppressWarnings("unchecked")
  private static List<Row> rows(Row row, int index) {
    return (List<Row>) requireNonNull(row.get(index));
  }
}
