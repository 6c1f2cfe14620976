package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.growth.GrowthScenario.MeasuredValue;
import io.escrowmq.benchmarks.growth.GrowthScenario.TimedQuery;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ThrowingRunnable;
import io.escrowmq.dev.postgres.DevPostgres;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.producer.LocalTransactionState;

/**
 * Measures how the server's costs scale with the number of entities. Each scenario runs on a fresh
 * server at two or three sizes, each ten times the previous size.
 */
public record GrowthBenchmark(BenchmarkSetup setup, List<String> scenarioNames, long lengthNanos) {

  private static final String ALL =
      "topics,queues,groups,members,key,keys,open-transactions,transactions,backlog,"
          + "blocked,dead-letters,delayed,due,connections";

  private static final int MAX_SIZES = 3;
  private static final int SAMPLE_INTERVALS = 5;

  public GrowthBenchmark(BenchmarkSetup setup) {
    this(
        setup,
        List.of(setup.option("what", ALL).split(",", -1)),
        TimeUnit.SECONDS.toNanos(setup.number("seconds", 1)));
  }

  /** Returns whether all scenarios named in the options exist, and the number of sizes is valid. */
  public boolean hasValidOptions() {
    return List.of(ALL.split(",", -1)).containsAll(scenarioNames)
        && sizeCount() >= 2
        && sizeCount() <= MAX_SIZES;
  }

  private int sizeCount() {
    return setup.number("sizes", MAX_SIZES);
  }

  /** Runs the scenarios and returns whether every cost stays within its growth limit. */
  public boolean run() throws Exception {
    List<String> steep = new ArrayList<>();
    for (String scenarioName : scenarioNames) {
      measure(scenarioName).stream()
          .filter(ScalingResult::isTooSteep)
          .forEach(row -> steep.add(scenarioName + ": " + row.name()));
    }
    String verdict =
        steep.isEmpty()
            ? "all costs stay within their growth limits"
            : "these costs grow too fast:\n  " + String.join("\n  ", steep);
    setup.out().println("\n" + verdict);
    return steep.isEmpty();
  }

  private List<ScalingResult> measure(String scenarioName) throws Exception {
    List<String> settings = new ArrayList<>();
    String storage = setup.option("storage", "commitlog");
    settings.add("--escrowmq.storage.type=" + storage);
    // Prevent check-backs for open transactions during the measurement.
    settings.add("--escrowmq.transactions.check-first=1h");
    // All connections of the benchmark come from one address.
    settings.add("--escrowmq.remoting.max-connections-per-address=15000");
    if (!storage.equals("jdbc")) {
      return measure(scenarioName, settings);
    }
    try (DevPostgres postgres = DevPostgres.start()) {
      settings.add("--escrowmq.storage.jdbc.url=" + postgres.url("growth"));
      return measure(scenarioName, settings);
    }
  }

  private List<ScalingResult> measure(String scenarioName, List<String> settings) throws Exception {
    try (GrowthServer server = new GrowthServer(setup.folder("growth"), settings);
        GrowthScenario scenario = createScenario(scenarioName, server)) {
      int first = setup.number("n", scenario.firstSize());
      List<Integer> sizes =
          List.of(first, 10 * first, 100 * first).subList(MAX_SIZES - sizeCount(), MAX_SIZES);
      scenario.warmUp();
      setup.out().println("\n" + ScalingResult.heading(scenario.title(), sizes));
      List<ScalingResult> rows = rows(scenario, server, sizes);
      rows.forEach(setup.out()::println);
      return rows;
    }
  }

  private static GrowthScenario createScenario(String scenarioName, GrowthServer server)
      throws Exception {
    return switch (scenarioName) {
      case "topics" -> new TopicGrowthScenario(server);
      case "queues" -> new QueueGrowthScenario(server);
      case "groups" -> new GroupGrowthScenario(server);
      case "members" -> new MemberGrowthScenario(server);
      case "key" -> new KeyGrowthScenario(server, true);
      case "keys" -> new KeyGrowthScenario(server, false);
      case "open-transactions" ->
          new TransactionGrowthScenario(server, LocalTransactionState.UNKNOW);
      case "transactions" ->
          new TransactionGrowthScenario(server, LocalTransactionState.COMMIT_MESSAGE);
      case "backlog" -> new BacklogGrowthScenario(server);
      case "blocked" -> new BlockedKeyGrowthScenario(server);
      case "dead-letters" -> new DeadLetterGrowthScenario(server);
      case "delayed" -> new DelayGrowthScenario(server);
      case "due" -> new DueTimeGrowthScenario(server);
      case "connections" -> new ConnectionGrowthScenario(server);
      default -> throw new IllegalArgumentException(scenarioName);
    };
  }

  private List<ScalingResult> rows(
      GrowthScenario scenario, GrowthServer server, List<Integer> sizes) throws Exception {
    List<List<MeasuredValue>> bySize = new ArrayList<>();
    double seconds = 0;
    double cpuSeconds = 0;
    for (int size : sizes) {
      if (!scenario.isIncremental()) {
        seconds = 0;
        cpuSeconds = 0;
      }
      cpuSeconds -= server.cpuSeconds();
      seconds += seconds(() -> scenario.growTo(size));
      cpuSeconds += server.cpuSeconds();
      List<MeasuredValue> values = new ArrayList<>();
      values.add(new MeasuredValue("made", GrowthMeasure.TIME, seconds));
      values.add(new MeasuredValue("made, server CPU", GrowthMeasure.CPU, cpuSeconds));
      values.addAll(scenario.additionalValues());
      values.add(
          new MeasuredValue("server heap in use", GrowthMeasure.MEMORY, server.liveHeapBytes()));
      List<TimedQuery> queries = new ArrayList<>(scenario.queries());
      queries.add(
          TimedQuery.overAll(
              "page of metrics", () -> server.get("/actuator/prometheus", "escrowmq_up")));
      if (size == sizes.getFirst() || scenario.measuresRestart()) {
        warmUp(queries);
      }
      for (TimedQuery query : queries) {
        GrowthMeasure measure = query.singleEntity() ? GrowthMeasure.LOOK_UP : GrowthMeasure.TIME;
        values.add(new MeasuredValue(query.name(), measure, median(query.action())));
      }
      if (scenario.measuresRestart()) {
        values.add(
            new MeasuredValue(
                "kill -9 to the first send", GrowthMeasure.TIME, seconds(server::restart)));
      }
      values.addAll(scenario.drain());
      bySize.add(values);
    }
    return IntStream.range(0, bySize.getFirst().size())
        .mapToObj(i -> ScalingResult.of(bySize.stream().map(values -> values.get(i)).toList()))
        .toList();
  }

  private void warmUp(List<TimedQuery> queries) throws Exception {
    for (TimedQuery query : queries) {
      timeRepeatedly(query.action(), 2 * lengthNanos);
    }
  }

  /**
   * Returns the median query time after a warm-up. The queries run in several intervals and the
   * lowest median is used, because other load on the machine comes in bursts.
   */
  private double median(ThrowingRunnable action) throws Exception {
    timeRepeatedly(action, lengthNanos / 2);
    double lowestMedian = Double.MAX_VALUE;
    for (int interval = 0; interval < SAMPLE_INTERVALS; interval++) {
      lowestMedian =
          Math.min(
              lowestMedian,
              RoundResults.median(timeRepeatedly(action, lengthNanos / 2 / SAMPLE_INTERVALS)));
    }
    return lowestMedian;
  }

  private static List<Double> timeRepeatedly(ThrowingRunnable action, long nanos) throws Exception {
    List<Double> seconds = new ArrayList<>();
    long begin = System.nanoTime();
    do {
      seconds.add(seconds(action));
    } while (System.nanoTime() - begin < nanos);
    return seconds;
  }

  static double seconds(ThrowingRunnable action) throws Exception {
    long begin = System.nanoTime();
    action.run();
    return (System.nanoTime() - begin) / 1e9;
  }
}
