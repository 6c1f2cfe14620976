package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ScriptChangesTest {
  private static final String CREDITS =
      "SELECT 'credit' AS kind, k, SUM(n) AS total FROM a WHERE n > 0 GROUP BY k";
  private static final String DEBITS = CREDITS.replace("credit", "debit").replace('>', '<');
  private static final String AND = "; INSERT INTO results ";

  @Test
  void aStepDoesNotInheritTheStateOfAStepWithAnotherFilter() {
    TimedQueryRun run = TimedQueryRun.of(CREDITS + AND + DEBITS).send("a", "x 5 1");
    assertThatThrownBy(() -> run.upgrade(DEBITS)).hasMessageContaining("rows [a, >(a.n, 0)]");
    assertThatThrownBy(() -> run.upgrade(DEBITS + AND + CREDITS))
        .hasMessageContaining("results-aggregate");
    run.upgrade(CREDITS.replace("credit", "income") + AND + DEBITS).send("a", "x 1 2");
    assertThat(run.results()).containsExactly("credit x 5", "income x 6");
  }

  @Test
  void theSidesOfASelfJoinDoNotExchangeTheirTotals() {
    String query =
        "SELECT SUM(%s.n) AS x, SUM(%s.n) AS y FROM a l JOIN a r ON l.k = r.k AND r.ts = l.ts + INTERVAL '1' SECOND";
    TimedQueryRun run = TimedQueryRun.of(query.formatted("l", "r"));
    assertThatThrownBy(() -> run.upgrade(query.formatted("r", "l")))
        .hasMessageContaining("SUM(right a.n)");
  }

  @Test
  void aNewLifetimeAppliesToAKeyFromItsNextRow() {
    TimedQueryRun run = TimedQueryRun.of(CREDITS).send("a", "x 5 1", "y 5 1");
    run.upgrade(CREDITS + "; SET 'forget-after' = '1h'")
        .send("a", "x 1 2")
        .advanceTo(9_000)
        .send("a", "x 1 9000", "y 1 9000");
    assertThat(run.results()).endsWith("credit x 6", "credit x 1", "credit y 6");
  }
}
