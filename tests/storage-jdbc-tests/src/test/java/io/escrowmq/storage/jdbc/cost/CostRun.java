package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.storage.jdbc.cost.MeteredDatabase.Cost;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One run of a workload, for one table size and one condition of the database. The workload creates
 * its tables, passes {@link #rows} rows through them, calls {@link #tablesEmptied}, fills them
 * again, calls {@link #tablesFilled}, and measures its steps.
 */
public final class CostRun {
  /** A larger table has deeper indexes, and its rows share fewer pages. */
  private static final int MAX_GROWTH = 2;

  private static final int COST_TOLERANCE = 10;

  /** Background threads add a few calls to a step. */
  private static final int CALL_TOLERANCE = 100;

  /** The cost of reading PostgreSQL's catalog depends on the schemas of earlier runs. */
  private static final Pattern CATALOG =
      Pattern.compile("^ (create|alter|drop|truncate) |from pg_|regclass");

  /** The state of the database during a run. */
  public enum Condition {
    /** The statistics describe the filled tables. */
    ANALYZED,
    /** The statistics describe empty tables. */
    STALE_STATISTICS,
    /** The statistics are stale, and a snapshot that is older than all rows is open. */
    SNAPSHOT
  }

  /** A part of a workload. */
  @FunctionalInterface
  public interface Step {
    void run() throws Exception;
  }

  private record Measurement(boolean fixedWork, Map<String, Cost> costs) {}

  private record AllowedGrowth(String step, String words, long maxCost, String reason) {}

  private final MeteredDatabase database;
  private final Condition condition;
  private final int rows;
  private final Path directory;
  private final String url;
  private final Map<String, Measurement> steps = new LinkedHashMap<>();
  private final List<AllowedGrowth> allowed = new ArrayList<>();

  CostRun(MeteredDatabase database, Condition condition, int rows, Path directory) {
    this.database = database;
    this.condition = condition;
    this.rows = rows;
    this.directory = directory;
    this.url = database.newSchema();
  }

  /** Returns the administrator's URL of the schema {@code cost}. */
  public String url() {
    return url;
  }

  /** Returns {@code postgresql}, {@code mysql} or {@code mariadb}. */
  public String vendor() {
    return database.vendor();
  }

  public Condition condition() {
    return condition;
  }

  /** Returns the number of rows that each table should have: N or 10 N. */
  public int rows() {
    return rows;
  }

  public Path directory() {
    return directory;
  }

  /** Runs a script as the administrator. Call this method between steps. */
  public void execute(String script) {
    database.execute(script);
  }

  /** Lets later rows reuse the space of the deleted ones, and analyzes the empty tables. */
  public void tablesEmptied() {
    database.vacuumAndAnalyze();
  }

  public void tablesFilled() {
    if (condition == Condition.ANALYZED) {
      database.vacuumAndAnalyze();
    }
  }

  /** Measures work that is equal for both sizes. Neither the calls nor their cost may grow. */
  public void measure(String name, Step step) throws Exception {
    record(name, true, step);
  }

  /** Measures work that pages through all rows, or polls. The cost of a call may not grow. */
  public void measureEachCall(String name, Step step) throws Exception {
    record(name, false, step);
  }

  /** Exempts a step's statements that contain the SQL fragment. */
  public void allowGrowth(String step, String fragment, String reason) {
    allowGrowthUpTo(Long.MAX_VALUE, step, fragment, reason);
  }

  /** Bounds the cost of a call by a number, for a statement whose page is larger than N rows. */
  public void allowGrowthUpTo(long maxCost, String step, String fragment, String reason) {
    allowed.add(new AllowedGrowth(step, SourceStatement.words(fragment), maxCost, reason));
  }

  private void record(String name, boolean fixedWork, Step step) throws Exception {
    var _ = database.takeCosts();
    step.run();
    Map<String, Cost> costs = new TreeMap<>();
    database
        .takeCosts()
        .forEach((sql, cost) -> costs.merge(SourceStatement.words(sql), cost, Cost::plus));
    assertThat(costs).as("the statements of the step '%s'", name).isNotEmpty();
    assertThat(steps.put(name, new Measurement(fixedWork, costs)))
        .as("another step '%s'", name)
        .isNull();
  }

  Stream<String> statements() {
    return steps.values().stream().flatMap(step -> step.costs().keySet().stream());
  }

  /** Describes each statement that costs more than in the run on smaller tables. */
  List<String> growthSince(CostRun small) {
    List<String> faults = new ArrayList<>();
    steps.forEach((name, step) ->
        step.costs()
            .forEach((sql, cost) -> {
              Cost before = small.steps.get(name).costs().getOrDefault(sql, new Cost(0, 0));
              if (hasGrown(before, cost, step.fixedWork()) && !isAllowed(name, sql, cost)) {
                faults.add(
                    "%s, %s: %s calls of cost %s became %s calls of cost %s:%s"
                        .formatted(
                            condition,
                            name,
                            before.calls(),
                            before.perCall(),
                            cost.calls(),
                            cost.perCall(),
                            sql));
              }
            }));
    return faults;
  }

  private static boolean hasGrown(Cost small, Cost large, boolean fixedWork) {
    return large.perCall() > MAX_GROWTH * small.perCall() + COST_TOLERANCE
        || (fixedWork && large.calls() > MAX_GROWTH * small.calls() + CALL_TOLERANCE);
  }

  private boolean isAllowed(String step, String sql, Cost cost) {
    return CATALOG.matcher(sql).find()
        || allowed.stream()
            .anyMatch(it ->
                it.step().equals(step)
                    && sql.contains(it.words())
                    && cost.perCall() <= it.maxCost());
  }
}
