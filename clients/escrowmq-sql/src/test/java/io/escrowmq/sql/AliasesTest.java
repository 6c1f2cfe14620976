package io.escrowmq.sql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An alias never hides an input column silently. */
class AliasesTest {
  private static String select(String text) {
    return "SELECT "
        + text.replace(
                "$TOTALS",
                "FROM TUMBLE(TABLE a, DESCRIPTOR(ts), INTERVAL '1' MINUTE) GROUP BY k, $W")
            .replace("$RANK", "QUALIFY ROW_NUMBER() OVER")
            .replace("$W", "window_start, window_end");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          RIGHT(k, 1) AS k FROM a $RANK (PARTITION BY a.k ORDER BY ts) = 1 | x,x
          RIGHT(k, 1) AS tail FROM a $RANK (PARTITION BY tail ORDER BY ts) = 1 | x
          a.k AS k FROM a $RANK (PARTITION BY k ORDER BY ts) = 1 | ax,bx
          SUM(n) AS n $TOTALS $RANK (PARTITION BY $W ORDER BY SUM(n) DESC) = 1 | 5
          SUM(n) AS n $TOTALS $RANK (PARTITION BY $W ORDER BY n DESC) = 1 | 5
          window_start AS ts, k $TOTALS $RANK (PARTITION BY ts, window_end ORDER BY k) = 1 | 1970-01-01T00:00:00Z ax
          RIGHT(k, 1) AS k, SUM(n) AS n $TOTALS | x 5,x 4
          RIGHT(k, 1) AS k, SUM(n) AS n $TOTALS HAVING k = 'bx' AND SUM(n) > 0 | x 4
          """)
  void aNameWithOneMeaningIsResolved(String query, String results) {
    assertThat(TimedQueryRun.compile("", select(query)).defects()).isEmpty();
    assertThat(
            TimedQueryRun.of(select(query)).send("a", "ax 2 1", "bx 4 2", "ax 3 3").finalResults())
        .containsExactlyInAnyOrder(results.split(",", -1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RIGHT(k, 1) AS k FROM a $RANK (PARTITION BY k ORDER BY ts) = 1",
        "n AS k FROM a $RANK (PARTITION BY k IS NULL ORDER BY ts) = 1",
        "-n AS n FROM a QUALIFY SUM(n) OVER (ORDER BY ts) > 1",
        "-n AS n FROM a $RANK (ORDER BY ts) = 1 AND n > 0",
        "COUNT(*) AS k $TOTALS $RANK (PARTITION BY $W ORDER BY k) = 1"
      })
  void aNameWithTwoMeaningsIsADefect(String query) {
    assertThat(TimedQueryRun.compile("", select(query)).defects())
        .singleElement()
        .asString()
        .contains("is ambiguous");
  }

  @Test
  void groupByAndHavingDoNotReadAliases() {
    TimedQueryRun.assertRefused(select("SUM(n) AS n $TOTALS HAVING n > 1"), "'n'");
    TimedQueryRun.assertRefused(select("UPPER(k) AS u, COUNT(*) AS c FROM a GROUP BY u"), "'u'");
  }
}
