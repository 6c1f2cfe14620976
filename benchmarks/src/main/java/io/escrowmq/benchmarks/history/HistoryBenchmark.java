package io.escrowmq.benchmarks.history;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spi.storage.RetentionPolicy;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Measures the history's size and its cost for sends, and the console's requests, against their
 * targets.
 */
public final class HistoryBenchmark {

  private static final double MB = 1e6;
  private static final double MAX_MEGABYTES = 200;
  private static final double MAX_COST_PERCENT = 3;
  private static final double MAX_REQUEST_MS = 1_000;
  private static final int BODY_BYTES = 64;
  private static final int THREADS = 4;
  private static final int SENDS_IN_FLIGHT = 64;
  private static final int REQUEST_ROUNDS = 5;

  /**
   * The console's requests whose cost grows with topics, groups or history, each with a text of a
   * correct response.
   */
  private static final SortedMap<String, String> REQUESTS =
      new TreeMap<>(
          Map.of(
              "overview", "CONSUMERS_ABSENT",
              "topics?limit=50", "sizeBytes",
              "topics?limit=50&sort=size", "sizeBytes",
              "topics/payments-7", "service-7",
              "groups?limit=50&sort=lag", "nextCursor",
              "groups/service-7", "payments-7",
              "history?from=7d", "acknowledgeP99Ms",
              "history/topics/payments-7?from=7d", "peakInPerSecond",
              "history/groups/service-7?from=24h", "peakInPerSecond",
              "history/findings?from=7d", "CONSUMERS_ABSENT"));

  private final BenchmarkSetup setup;
  private final List<String> missed = new ArrayList<>();

  public HistoryBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
  }

  /** Runs the benchmark, and throws if a target is missed. */
  public void run() throws Exception {
    Path home = setup.folder("history");
    try {
      try (LargeStore with = new LargeStore(home.resolve("with"));
          LargeStore without = new LargeStore(home.resolve("without"))) {
        reportSize(with.recordHistory());
        with.createTopicsAndGroups();
        without.createTopicsAndGroups();
      }
      try (ServerProcess with = start(home.resolve("with"), true)) {
        try (ServerProcess without = start(home.resolve("without"), false)) {
          compareSends(with, without);
        }
        setup.print("requests of the console (median of %d, after the first)%n", REQUEST_ROUNDS);
        REQUESTS.forEach((path, expected) -> measureRequest(with, path, expected));
      }
    } finally {
      Path _ = StorageLoad.deleteDirectory(home);
    }
    if (!missed.isEmpty()) {
      throw new IllegalStateException("missed targets: " + String.join(", ", missed));
    }
  }

  private static ServerProcess start(Path data, boolean history) {
    return BenchmarkSetup.server(
        data, ServerFlags.broker(), List.of("--escrowmq.history.enabled=" + history));
  }

  private void reportSize(LargeStore.HistorySize size) {
    double logPerDay = size.writtenBytes() / MB / LargeStore.HISTORY.toDays();
    long logDays = RetentionPolicy.DEFAULT.maxAge().toDays();
    double total = size.tableFileBytes() / MB + logPerDay * logDays;
    setup.print(
        "seven days of %,d topics and %,d groups: %.0f MB of rows%n",
        LargeStore.TOPICS, LargeStore.GROUPS, size.rowBytes() / MB);
    setup.print(
        "  on disk: %.0f MB of table files + %.0f MB of log a day x %d days of retention = %.0f MB%n",
        size.tableFileBytes() / MB, logPerDay, logDays, total);
    check("size", total, MAX_MEGABYTES);
  }

  /**
   * Loads both servers at once and for whole sample intervals, so that other activity on the
   * machine affects both alike.
   */
  private void compareSends(ServerProcess with, ServerProcess without) throws Exception {
    Duration length = Duration.ofMinutes(setup.number("minutes", 1));
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<SendResult> running = threads.submit(() -> send(without, length));
      SendResult on = send(with, length);
      SendResult off = running.get();
      setup.print(
          "durable sends to all topics, to both servers at once%n  without the history: %s%n  with the history:    %s = %.3f of the rate%n",
          off, on, on.perSecond() / off.perSecond());
      if (on.recorderNanos() == 0) {
        throw new IllegalStateException("the history took no sample during the measurement");
      }
      // The rates of two equal servers can differ by more than the target, so CPU time decides.
      // Alone under the same load, a server would have the CPU time of both.
      double percent = 100.0 * on.recorderNanos() / (on.cpuNanos() + off.cpuNanos());
      setup.print(
          "  the history's threads: %.0f ms of CPU a minute = %.2f %% of both servers' CPU time%n",
          on.recorderNanos() / 1e6 / length.toMinutes(), percent);
      check("cost for sends", percent, MAX_COST_PERCENT);
    }
  }

  private record SendResult(long messages, double perSecond, long cpuNanos, long recorderNanos) {
    @Override
    public String toString() {
      return BenchmarkSetup.format(
          "%.1f us of CPU a message, %,.0f a second", cpuNanos / 1e3 / messages, perSecond);
    }
  }

  private static SendResult send(ServerProcess server, Duration length) throws Exception {
    try (EscrowClient client =
        EscrowClient.at(server.nameServer()).timeout(Duration.ofMinutes(1)).start()) {
      AtomicInteger next = new AtomicInteger();
      byte[] body = new byte[BODY_BYTES];
      ClientLoad.Operation sends =
          () -> {
            Stream.generate(() -> LargeStore.topic(next.getAndIncrement() % LargeStore.TOPICS))
                .limit(SENDS_IN_FLIGHT)
                .map(topic -> client.sendAsync(Outgoing.to(topic, body)))
                .toList()
                .forEach(CompletableFuture::join);
            return SENDS_IN_FLIGHT;
          };
      LoadResult _ = new ClientLoad(length.dividedBy(3)).measure(THREADS, sends);
      Duration cpuBefore = server.cpuTime();
      long recorderBefore = recorderNanos(server);
      LoadResult result = new ClientLoad(length).measure(THREADS, sends);
      return new SendResult(
          result.operations(),
          result.perSecond(),
          server.cpuTime().minus(cpuBefore).toNanos(),
          recorderNanos(server) - recorderBefore);
    }
  }

  /** Returns the CPU time of the threads that record the history, or 0 if the server has none. */
  private static long recorderNanos(ServerProcess server) throws IOException {
    long nanos = 0;
    try (DirectoryStream<Path> tasks =
        Files.newDirectoryStream(Path.of("/proc", Long.toString(server.pid()), "task"))) {
      for (Path task : tasks) {
        try {
          if (Files.readString(task.resolve("comm")).strip().equals("history")) {
            nanos += Long.parseLong(Files.readString(task.resolve("schedstat")).split(" ", -1)[0]);
          }
        } catch (NoSuchFileException _) {
          // Another thread has ended since the directory was listed.
        }
      }
    }
    return nanos;
  }

  private void measureRequest(ServerProcess server, String path, String expected) {
    double firstMs = requestMs(server, path, expected);
    Duration before = server.cpuTime();
    double medianMs =
        RoundResults.median(
            Stream.generate(() -> requestMs(server, path, expected))
                .limit(REQUEST_ROUNDS)
                .toList());
    setup.print(
        "  %5.0f ms (first %5.0f ms), %5d ms of CPU: %s%n",
        medianMs, firstMs, server.cpuTime().minus(before).toMillis() / REQUEST_ROUNDS, path);
    check(path, medianMs, MAX_REQUEST_MS);
  }

  private static double requestMs(ServerProcess server, String path, String expected) {
    long start = System.nanoTime();
    String body = server.get("/api/v1/" + path);
    if (!body.contains(expected)) {
      throw new IllegalStateException(
          "no %s in the response to %s: %.500s".formatted(expected, path, body));
    }
    return (System.nanoTime() - start) / 1e6;
  }

  private void check(String name, double value, double limit) {
    if (value >= limit) {
      missed.add(name);
    }
  }
}
