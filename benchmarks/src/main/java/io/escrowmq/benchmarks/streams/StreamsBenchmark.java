package io.escrowmq.benchmarks.streams;

import static io.escrowmq.benchmarks.harness.BenchmarkSetup.formatResult;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.benchmarks.streams.StreamsMeasurements.Figure;
import io.escrowmq.benchmarks.streams.shared.Conditions;
import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.Job;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Runs {@code ./mq bench streams} and {@code ./mq bench sql}. Each compared system, called a side
 * as in {@code --side}, runs on its own server, and the results are printed next to each other. The
 * sides are measured alternately, because the speed of a shared machine varies from minute to
 * minute.
 */
public final class StreamsBenchmark {
  private final BenchmarkSetup setup;
  private final boolean sql;
  private final List<String> sides;
  private final List<String> durabilities;
  private final List<String> parts;
  private final List<String> topologies;
  private final StreamsMeasurements.Sizes sizes;

  private record Side(String name, StreamsMeasurements measurements, Map<String, Double> figures) {}

  /**
   * Parses the options.
   *
   * @param sql whether to compare SQL with Flink, instead of the library with Kafka Streams
   * @throws IllegalArgumentException if an option is invalid
   */
  public StreamsBenchmark(BenchmarkSetup setup, boolean sql) {
    this.sql = sql;
    this.setup = setup;
    if (sql) {
      this.sides = chosen("side", "escrowmq", "flink");
      this.parts = chosen("what", "backlog", "latency");
      this.topologies = chosen("topology", "filter", "window", "join", "pattern");
    } else {
      this.sides =
          setup.options().containsKey("side")
              ? chosen("side", "escrowmq", "kafka", "loop")
              : List.of("escrowmq", "kafka");

      this.parts = chosen("what", "backlog", "latency", "kill");
      this.topologies = chosen("topology", "stateless", "count", "windowed");
    }
    this.durabilities = chosen("durability", "durable", "written");
    if (sides.contains("loop")
        && !(parts.equals(List.of("backlog")) && topologies.equals(List.of("stateless")))) {
      throw new IllegalArgumentException("--side loop needs --what backlog --topology stateless");
    }
    // Event time starts in the past, but not so far back that a server's retention deletes the
    // results.
    Instant first = Instant.now().truncatedTo(ChronoUnit.HOURS).minus(Duration.ofHours(2));
    boolean rekey = chosen("rekey", "no", "yes").equals(List.of("yes"));
    this.sizes =
        new StreamsMeasurements.Sizes(
            new PaymentGenerator(atLeast(1, "keys", 10_000), first.toEpochMilli(), rekey),
            atLeast(100, "events", sql ? 5_000_000 : 2_000_000),
            atLeast(1, "state-keys", 1_000_000),
            atLeast(1, "rate", sql ? SqlExpectedResults.EVENTS_PER_SECOND : 1_000),
            Duration.ofSeconds(atLeast(0, "warm-seconds", 8)),
            Duration.ofSeconds(atLeast(1, "seconds", 16)));
  }

  private List<String> chosen(String option, String... allowed) {
    return BenchmarkSetup.chosen(setup.options(), option, List.of(allowed));
  }

  private int atLeast(int min, String option, int defaultValue) {
    String text = setup.option(option, Integer.toString(defaultValue));
    if (!text.matches("[0-9]{1,9}") || Integer.parseInt(text) < min) {
      throw new IllegalArgumentException("--" + option + " takes a number from " + min + " on");
    }
    return Integer.parseInt(text);
  }

  /** Runs the benchmark. Fails and keeps the logs if a result is wrong or missing. */
  public void run() throws Exception {
    KafkaModule.configureLogging(setup.directory());
    List<Contender.Provider> providers = new ArrayList<>();
    for (String side : sides) {
      providers.add(
          switch (side) {
            case "kafka" -> KafkaModule.load(Contender.Provider.class);
            case "flink" -> new FlinkContender.Starter(KafkaModule.load(Contender.Provider.class));
            case "loop" -> new EscrowContender.Starter("a bare loop", HandWrittenStreamJob.class);
            default ->
                new EscrowContender.Starter(
                    "EscrowMQ", sql ? EscrowSqlApplication.class : EscrowApplication.class);
          });
    }
    describe();
    for (String durability : durabilities) {
      List<Side> measured = new ArrayList<>();
      start(providers, durability, measured);
      for (Side peer : measured.subList(1, measured.size())) {
        setup.print(
            "%n%-54s %12s %20s %7s%n",
            durability, measured.getFirst().name(), peer.name(), "ratio");
        compare(measured.getFirst().figures(), peer.figures());
      }
    }
  }

  private void describe() {
    setup.print(
        """
        applications have the same flags%s; topics have %d queues; inputs are keyed by %s
        events: JSON of about %d bytes, %d keys; backlog: %d; otherwise %d a second%s
        windows: %d s, with %d events; warm-up %d s, measured at least %d s
        """,
        sql ? ", -Xms1g and their own default collectors" : "",
        queues(),
        sizes.generator().rekey() ? "their number, so both sides re-key" : "the counted key",
        sizes.generator().get(sizes.events() - 1).json().length,
        sizes.generator().cards(),
        sizes.events(),
        sizes.rate(),
        parts.contains("kill") ? "; kill: " + sizes.stateKeys() + " keys" : "",
        Job.WINDOW.toSeconds(),
        Job.WINDOW.toMillis() * PaymentGenerator.EVENTS_PER_MS,
        sizes.warming().toSeconds(),
        sizes.length().toSeconds());
  }

  private int queues() {
    return atLeast(1, "queues", 4);
  }

  /**
   * Starts the server of each side, one per recursive call, and runs the measurements once all
   * servers are running.
   */
  private void start(List<Contender.Provider> providers, String durability, List<Side> started)
      throws Exception {
    if (started.size() == providers.size()) {
      measure(started);
      return;
    }
    Contender.Provider provider = providers.get(started.size());
    setup.print("%n%s, %s%n", provider.name(), durability);
    Path folder = Files.createDirectories(setup.folder("streams"));
    List<String> flags = new ArrayList<>(ServerFlags.forPeer(ServerFlags.broker()));
    flags.add("-Djava.io.tmpdir=" + folder);
    flags.add(KafkaModule.loggingFlag());
    Conditions conditions =
        new Conditions(folder, durability.equals("durable"), queues(), flags, setup.options());
    try (Contender side = provider.start(conditions)) {
      side.settings().forEach(line -> setup.print("  %s%n", line));
      StreamsMeasurements measurements =
          new StreamsMeasurements(side, sizes, folder.resolve("application.log"));
      started.add(new Side(provider.name(), measurements, new LinkedHashMap<>()));
      start(providers, durability, started);
    }
    if (!setup.option("keep", "no").equals("yes")) {
      Path _ = StorageLoad.deleteDirectory(folder);
    }
  }

  private void measure(List<Side> all) throws Exception {
    setup.print("%n");
    for (String topology : parts.contains("backlog") ? topologies : List.<String>of()) {
      backlog(all, topology, new ArrayList<>());
    }
    for (String topology : parts.contains("latency") ? pacedTopologies() : List.<String>of()) {
      for (Side side : all) {
        recordFigures(
            side,
            "latency, " + topology,
            sql
                ? side.measurements().sqlLatency(shape(topology))
                : side.measurements().latency(shape(topology)));
      }
    }
    for (Side side : parts.contains("kill") ? all : List.<Side>of()) {
      recordFigures(side, "kill, count", side.measurements().kill());
    }
  }

  /**
   * Measures how fast each compared system processes a backlog. Each recursive call warms up one
   * more system. When all are warm, they process the backlog alternately, the same number of times.
   */
  private void backlog(List<Side> all, String topology, List<StreamsMeasurements.Backlog> warm)
      throws Exception {
    if (warm.size() < all.size()) {
      try (StreamsMeasurements.Backlog next =
          all.get(warm.size()).measurements().backlog(shape(topology))) {
        warm.add(next);
        backlog(all, topology, warm);
      }
      return;
    }
    while (!warm.stream().allMatch(StreamsMeasurements.Backlog::isLongEnough)) {
      for (StreamsMeasurements.Backlog backlog : warm) {
        backlog.pass();
      }
    }
    for (int i = 0; i < all.size(); i++) {
      recordFigures(all.get(i), "backlog, " + topology, warm.get(i).figures());
    }
  }

  private List<String> pacedTopologies() {
    return sql || setup.options().containsKey("topology") ? topologies : List.of("count");
  }

  private static Job.Shape shape(String topology) {
    return Job.Shape.valueOf(topology.toUpperCase(Locale.ROOT));
  }

  private void recordFigures(Side side, String title, List<Figure> figures) {
    figures.forEach(figure -> side.figures().put(title + ": " + figure.what(), figure.value()));
    setup.print(
        "%s, %s: %s%n",
        title,
        side.name(),
        figures.stream()
            .map(figure -> figure.what() + " " + formatResult(figure.value()))
            .collect(Collectors.joining("; ")));
  }

  private void compare(Map<String, Double> ours, Map<String, Double> theirs) {
    ours.forEach((what, value) -> {
      double other = Objects.requireNonNull(theirs.get(what));
      setup.print(
          "%-54s %12s %20s %7.2f%n", what, formatResult(value), formatResult(other), value / other);
    });
  }
}
