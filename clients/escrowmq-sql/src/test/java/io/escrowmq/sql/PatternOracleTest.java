package io.escrowmq.sql;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares random patterns with {@code java.util.regex}. A row is a digit, whose bits say which
 * variables it fits.
 */
class PatternOracleTest {
  private static final List<String> QUANTIFIERS =
      List.of("*", "+", "?", "{2}", "{1,3}", "{2,}", "*?", "+?", "{0,2}?");
  private static final int ROWS = 14;

  private final Random random = TestSeeds.random();

  @Test
  void somePatterns() {
    compare(20);
  }

  @Test
  @Tag("campaign")
  void manyPatterns() {
    compare(Integer.getInteger("escrowmq.rounds", 50_000));
  }

  private void compare(int patterns) {
    long matches = 0;
    for (int i = 0; i < patterns; i++) {
      String pattern = nonEmpty(3);
      boolean overlap = random.nextBoolean();
      int within = 2 + random.nextInt(ROWS);
      String rows = random.ints(ROWS, 1, 8).mapToObj(Integer::toString).collect(joining());
      List<String> expected = expected(pattern, rows, overlap, within);
      assertThat(actual(pattern, rows, overlap, within))
          .as("%s on %s within %s, overlap %s", pattern, rows, within, overlap)
          .containsExactlyInAnyOrderElementsOf(expected);
      matches += expected.size();
    }
    assertThat(matches).isGreaterThan(patterns);
  }

  private String nonEmpty(int depth) {
    return switch (depth == 0 ? 0 : random.nextInt(6)) {
      case 0 -> String.valueOf("ABC".charAt(random.nextInt(3)));
      case 1 -> "(" + nonEmpty(depth - 1) + " | " + nonEmpty(depth - 1) + ")";
      case 2 -> nonEmpty(depth - 1) + " " + repeated(depth - 1);
      case 3 -> repeated(depth - 1) + " " + nonEmpty(depth - 1);
      case 4 -> "(" + nonEmpty(depth - 1) + ")+";
      default -> nonEmpty(depth - 1) + " " + nonEmpty(depth - 1);
    };
  }

  private String repeated(int depth) {
    return "(" + nonEmpty(depth) + ")" + QUANTIFIERS.get(random.nextInt(QUANTIFIERS.size()));
  }

  private static List<String> expected(String pattern, String rows, boolean overlap, int within) {
    Matcher matcher =
        Pattern.compile(
                pattern
                    .replace(" ", "")
                    .replace("A", "[1357]")
                    .replace("B", "[2367]")
                    .replace("C", "[4567]"))
            .matcher(rows);
    List<String> matches = new ArrayList<>();
    int start = 0;
    while (start < ROWS) {
      boolean found = matcher.region(start, Math.min(ROWS, start + within)).lookingAt();
      if (found) {
        matches.add("{'f':" + start + ",'n':" + (matcher.end() - start) + "}");
      }
      start = found && !overlap ? matcher.end() : start + 1;
    }
    return matches;
  }

  private static List<String> actual(String pattern, String rows, boolean overlap, int within) {
    String conditions =
        List.of("A AS v % 2 = 1", "B AS v % 4 > 1", "C AS v > 3").stream()
            .filter(it -> pattern.contains(it.substring(0, 1)))
            .collect(joining(", "));
    ScriptRun run =
        ScriptRun.of(
            """
            CREATE TABLE t (i INT, v INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('epoch' = 'seconds');
            INSERT INTO o SELECT * FROM t MATCH_RECOGNIZE (ORDER BY ts MEASURES FIRST(i) AS f, COUNT(*) AS n
              AFTER MATCH SKIP %s ROW PATTERN (%s) WITHIN INTERVAL '%s' SECOND DEFINE %s)\
            """
                .formatted(overlap ? "TO NEXT" : "PAST LAST", pattern, within, conditions));
    run.streams()
        .together(() ->
            IntStream.range(0, ROWS)
                .forEach(i ->
                    run.send("t", "{'i':" + i + ",'ts':" + i + ",'v':" + rows.charAt(i) + "}")));
    return run.closeWindows().read("o");
  }
}
