package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.harness.Turns;
import io.escrowmq.dev.postgres.DevPostgres;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.producer.LocalTransactionState;

/**
 * Measures how the server's costs scale with the number of entities. Each scenario runs on a fresh server at three sizes, each ten times the previous size.
 */
public record GrowthBenchmark(Setup setup, List<String> wanted, long lengthNanos) {

  private static final String ALL =
      "topics,queues,groups,members,key,keys,open-transactions,transactions,backlog";

  private static final int STRETCHES = 5;

  public GrowthBenchmark(Setup setup) {
    this(
        setup,
        List.of(setup.option("what", ALL).split(",", -1)),
        TimeUnit.SECONDS.toNanos(setup.number("seconds", 1)));
  }

  /**
   * Returns whether all scenarios named in the options exist.
   */
  public boolean isUnderstood() {
    return List.of(ALL.split(",", -1)).containsAll(wanted);
  }

  /**
   * Runs the scenarios and returns whether every cost stays within its growth limit.
   */
  public boolean run() throws Exception {
    List<String> steep = new ArrayList<>();
    for (String what : wanted) {
      measure(what).stream()
          .filter(GrowthRow::isTooSteep)
          .forEach(row -> steep.add(what + ": " + row.name()));
    }
    String verdict =
        steep.isEmpty()
            ? "all costs stay within their growth limits"
            : "these costs grow too fast:\n  " + String.join("\n  ", steep);
    setup.out().println("\n" + verdict);
    return steep.isEmpty();
  }

  private List<GrowthRow> measure(String what) throws Exception {
    List<String> settings = new ArrayList<>();
    String storage = setup.option("storage", "commitlog");
    settings.add("--escrowmq.storage.type=" + storage);
    // Prevent check-backs for open transactions during the measurement.
    settings.add("--escrowmq.transactions.check-first=1h");
    if (!storage.equals("jdbc")) {
      return measure(what, settings);
    }
    try (DevPostgres postgres = DevPostgres.start()) {
      settings.add("--escrowmq.storage.jdbc.url=" + postgres.url("growth"));
      return measure(what, settings);
    }
  }

  private List<GrowthRow> measure(String what, List<String> settings) throws Exception {
    try (GrowthServer server = new GrowthServer(setup.folder("growth"), settings);
        Growing growing = growing(what, server)) {
      int first = setup.number("n", growing.firstSize());
      List<Integer> sizes = List.of(first, 10 * first, 100 * first);
      growing.warmUp();
      setup.out().println("\n" + GrowthRow.heading(growing.title(), sizes));
      List<GrowthRow> rows = rows(growing, server, sizes);
      rows.forEach(setup.out()::println);
      return rows;
    }
  }

  private static Growing growing(String what, GrowthServer server) throws Exception {
    return switch (what) {
      case "topics" -> new TopicGrowth(server);
      case "queues" -> new QueueGrowth(server);
      case "groups" -> new GroupGrowth(server);
      case "members" -> new MemberGrowth(server);
      case "key" -> new KeyGrowth(server, true);
      case "keys" -> new KeyGrowth(server, false);
      case "open-transactions" -> new TransactionGrowth(server, LocalTransactionState.UNKNOW);
      case "transactions" -> new TransactionGrowth(server, LocalTransactionState.COMMIT_MESSAGE);
      case "backlog" -> new BacklogGrowth(server);
      default -> throw new IllegalArgumentException(what);
    };
  }

  private List<GrowthRow> rows(Growing growing, GrowthServer server, List<Integer> sizes)
      throws Exception {
    List<List<Growing.Figure>> bySize = new ArrayList<>();
    double seconds = 0;
    double cpuSeconds = 0;
    for (int size : sizes) {
      if (!growing.keepsFormer()) {
        seconds = 0;
        cpuSeconds = 0;
      }
      cpuSeconds -= server.cpuSeconds();
      seconds += seconds(() -> growing.growTo(size));
      cpuSeconds += server.cpuSeconds();
      List<Growing.Figure> figures = new ArrayList<>();
      figures.add(new Growing.Figure("made", GrowthMeasure.TIME, seconds));
      figures.add(new Growing.Figure("made, server CPU", GrowthMeasure.CPU, cpuSeconds));
      figures.addAll(growing.furtherFigures());
      figures.add(
          new Growing.Figure("server heap in use", GrowthMeasure.MEMORY, server.liveHeapBytes()));
      List<Growing.Question> questions = new ArrayList<>(growing.questions());
      questions.add(
          Growing.Question.aboutAll(
              "page of metrics", () -> server.get("/actuator/prometheus", "escrowmq_up")));
      if (size == sizes.getFirst()) {
        warmUp(questions);
      }
      for (Growing.Question question : questions) {
        GrowthMeasure measure = question.one() ? GrowthMeasure.LOOK_UP : GrowthMeasure.TIME;
        figures.add(new Growing.Figure(question.name(), measure, median(question.asking())));
      }
      bySize.add(figures);
    }
    return IntStream.range(0, bySize.getFirst().size())
        .mapToObj(i -> GrowthRow.of(bySize.stream().map(figures -> figures.get(i)).toList()))
        .toList();
  }

  private void warmUp(List<Growing.Question> questions) throws Exception {
    for (Growing.Question question : questions) {
      ask(question.asking(), 2 * lengthNanos);
    }
  }

  /**
   * Returns the median query time after a warm-up. The queries run in several intervals and the lowest median is used, because other load on the machine comes in bursts.
   */
  private double median(Growing.Asking asking) throws Exception {
    ask(asking, lengthNanos / 2);
    double least = Double.MAX_VALUE;
    for (int stretch = 0; stretch < STRETCHES; stretch++) {
      least = Math.min(least, Turns.median(ask(asking, lengthNanos / 2 / STRETCHES)));
    }
    return least;
  }

  private static List<Double> ask(Growing.Asking asking, long nanos) throws Exception {
    List<Double> seconds = new ArrayList<>();
    long begin = System.nanoTime();
    do {
      seconds.add(seconds(asking));
    } while (System.nanoTime() - begin < nanos);
    return seconds;
  }

  private static double seconds(Growing.Asking asking) throws Exception {
    long begin = System.nanoTime();
    asking.ask();
    return (System.nanoTime() - begin) / 1e9;
  }
}
