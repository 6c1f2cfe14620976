package io.escrowmq.sql.pattern;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.pattern.MatchState.Attempt;
import io.escrowmq.sql.pattern.MatchState.PartialMatch;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the matches in the rows of each PARTITION BY key. The rows arrive in event-time order, and
 * their first value is the event time. For each match, emits the values of the {@code
 * PatternTerm}s, followed by the key. Every row starts a new search (an attempt). An attempt
 * advances all its partial matches together, in the SQL standard's order of preference, like the
 * threads of a Pike VM for regular expressions.
 */
public final class PatternMatcher implements Processor<Row, Row, Row, Row> {
  private static final int MAX_PARTIAL_MATCHES = 1_000;
  private static final long NO_TIMER = Long.MAX_VALUE;

  private final PatternDefinition pattern;
  private final TermEvaluator terms;
  private final List<Expression> conditions;
  private final List<List<Integer>> closures;
  private final List<PartialMatch> initial;
  private final int maxLag;

  /**
   * The state that determines which further rows a partial match accepts. If this state is equal
   * for several partial matches, only the preferred one is kept.
   */
  private record ContinuationKey(int instruction, List<@Nullable Object> conditionAccumulators) {}

  public PatternMatcher(
      PatternDefinition pattern, List<Expression> arguments, List<Expression> conditions) {
    this.pattern = pattern;
    this.terms = new TermEvaluator(pattern.terms(), arguments, pattern.position());
    this.conditions = conditions;
    this.closures =
        IntStream.rangeClosed(0, pattern.program().instructions().size())
            .mapToObj(pattern.program()::closure)
            .toList();
    this.initial =
        closures.get(0).stream()
            .map(it -> new PartialMatch(it, 0, Row.nulls(pattern.terms().size())))
            .toList();
    this.maxLag = pattern.terms().stream().mapToInt(PatternTerm::lag).max().orElse(0);
  }

  @Override
  public void event(Row key, Row row, Context<Row, Row> context) {
    MatchState state = new MatchState(context.state());
    long timerMs = timerMs(state);
    long timeMs = row.getLong(0);
    // A timer normally removes an attempt at its deadline. An expired attempt remains only if that
    // timer failed and was skipped.
    state.attempts.removeIf(it -> it.deadlineMs() < timeMs);
    state.recent.removeIf(it -> deadlineMs(it) < timeMs);
    state.recent.add(0, row);
    state.rowNumber++;
    state.attempts.add(new Attempt(state.rowNumber, deadlineMs(row), initial, null));
    state.attempts.replaceAll(it -> advance(it, state));
    state.recent.subList(Math.min(maxLag, state.recent.size()), state.recent.size()).clear();
    emitDecided(key, state, context);
    checkSize(state.attempts.stream().mapToInt(it -> Math.max(1, it.partials().size())).sum());
    save(state, timerMs, context);
  }

  @Override
  public void timer(Row key, Instant due, Context<Row, Row> context) {
    MatchState state = new MatchState(context.state());
    long timeMs = due.toEpochMilli();
    state.attempts.replaceAll(it -> it.deadlineMs() <= timeMs ? it.with(List.of(), it.best()) : it);
    state.recent.removeIf(it -> deadlineMs(it) <= timeMs);
    emitDecided(key, state, context);
    save(state, timeMs, context);
  }

  private Attempt advance(Attempt attempt, MatchState state) {
    List<PartialMatch> next = new ArrayList<>();
    Set<ContinuationKey> continuations = new HashSet<>();
    int shared = pattern.conditionTerms();
    for (PartialMatch partial : attempt.partials()) {
      int variable = pattern.program().variableAt(partial.instruction());
      Row tested = terms.add(partial.accumulators(), variable, state.recent, 0, shared);
      if (!conditions
          .get(variable)
          .isTrue(terms.values(tested, shared, variable, state.recent, 0))) {
        continue;
      }
      Row accumulators = terms.add(tested, variable, state.recent, shared, tested.size());
      long resumeAt = pattern.skip().resumeAt(partial.resumeAt(), variable, state.rowNumber);
      for (int instruction : closures.get(partial.instruction() + 1)) {
        PartialMatch moved = new PartialMatch(instruction, resumeAt, accumulators);
        if (instruction == PatternProgram.ACCEPT) {
          return attempt.with(next, moved);
        } else if (continuations.add(
            new ContinuationKey(
                instruction, Arrays.asList(Arrays.copyOf(tested.toArray(), shared))))) {
          next.add(moved);
        }
      }
    }
    return attempt.with(next, attempt.best());
  }

  /**
   * Emits each match that is final: no further row can extend it, and no match that starts earlier
   * can still overlap it under AFTER MATCH SKIP.
   */
  private void emitDecided(Row key, MatchState state, Context<Row, Row> context) {
    List<Attempt> undecided = new ArrayList<>();
    long resumeAt = 0;
    for (Attempt attempt : state.attempts) {
      PartialMatch best = attempt.best();
      if (attempt.firstRow() < resumeAt) {
        continue;
      }
      if (best == null) {
        if (!attempt.partials().isEmpty()) {
          undecided.add(attempt);
        }
      } else if (!undecided.isEmpty()
          && pattern.skip().kind() != PatternDefinition.SkipKind.TO_NEXT_ROW) {
        undecided.add(attempt);
      } else if (attempt.partials().isEmpty()) {
        context.emit(
            terms
                .values(
                    best.accumulators(),
                    pattern.terms().size(),
                    PatternTerm.ANY_VARIABLE,
                    List.of(),
                    context.time().toEpochMilli())
                .concat(key));
        resumeAt = best.resumeAt();
      } else {
        undecided.add(attempt);
        // With SKIP PAST LAST ROW, attempts that start within the best match so far can already be
        // dropped, because a better match would end even later.
        resumeAt =
            pattern.skip().kind() == PatternDefinition.SkipKind.PAST_LAST_ROW
                ? best.resumeAt()
                : resumeAt;
      }
    }
    state.attempts.clear();
    state.attempts.addAll(undecided);
  }

  private void checkSize(int partialMatches) {
    if (partialMatches > MAX_PARTIAL_MATCHES) {
      throw new RowException(
          pattern.position()
              + ": MATCH_RECOGNIZE has more than "
              + MAX_PARTIAL_MATCHES
              + " partial matches for one key; shorten WITHIN, narrow the first variable's condition, or bound a repetition, as in A{3,10}");
    }
  }

  /**
   * Stores the state, and moves the key's only timer to the deadline of the oldest attempt, or of
   * the newest recent row if there is no attempt.
   */
  private void save(MatchState state, long previousTimerMs, Context<Row, Row> context) {
    long timerMs = timerMs(state);
    if (timerMs != NO_TIMER || previousTimerMs != NO_TIMER) {
      context.state(state.toRow());
    }
    if (timerMs != previousTimerMs) {
      if (previousTimerMs != NO_TIMER) {
        context.cancelTimer(Instant.ofEpochMilli(previousTimerMs));
      }
      if (timerMs != NO_TIMER) {
        context.scheduleTimer(Instant.ofEpochMilli(timerMs));
      }
    }
  }

  private long timerMs(MatchState state) {
    if (!state.attempts.isEmpty()) {
      return state.attempts.get(0).deadlineMs();
    }
    return state.recent.isEmpty() ? NO_TIMER : deadlineMs(state.recent.get(0));
  }

  private long deadlineMs(Row row) {
    return row.getLong(0) + pattern.withinMs() - 1;
  }
}
