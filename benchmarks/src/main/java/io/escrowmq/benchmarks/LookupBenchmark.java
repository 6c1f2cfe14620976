package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkDatabase;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.LightLoad;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Times the lookup of a key in all topics of a large store, through the REST API. */
final class LookupBenchmark {
  private static final double MAX_LOOKUP_MS = 1_000;
  private static final int ROUNDS = 10;
  private static final int MESSAGES_PER_BURST = 100;

  private final BenchmarkSetup setup;
  private final int messages;
  private final int topics;
  private final int pending;
  private final String storage;

  LookupBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.messages = setup.number("messages", 10_000_000);
    this.topics = setup.number("topics", 1_000);
    this.pending = setup.number("pending", 10_000);
    this.storage = setup.option("storage", "commitlog");
    if (messages < 1
        || topics < 1
        || pending < 1
        || !List.of("commitlog", "rocksdb", "postgresql").contains(storage)) {
      throw new IllegalArgumentException(
          "lookup needs positive numbers, and --storage commitlog, rocksdb or postgresql");
    }
  }

  /** Fails if a result is wrong, or any lookup takes a second. */
  void run() throws Exception {
    if (storage.equals("postgresql")) {
      try (BenchmarkDatabase database = BenchmarkDatabase.postgres()) {
        run(
            List.of(
                "--escrowmq.storage.type=jdbc",
                "--escrowmq.storage.jdbc.url=" + database.url("store")));
      }
    } else {
      run(List.of("--escrowmq.storage.type=" + storage));
    }
  }

  private void run(List<String> settings) throws Exception {
    Path home = setup.folder("lookup");
    try (ServerProcess server =
        BenchmarkSetup.server(home.resolve("data"), ServerFlags.broker(), settings)) {
      setup.print(
          "%s: %,d stored and %,d delayed messages in %,d topics%n",
          storage, messages, pending, topics);
      fill(server);
      setup.print("  the store is filled%n");
      double slowestMs =
          Collections.max(
              List.of(
                  measure(server, "stored-", messages, "STORED"),
                  measure(server, "delayed-", pending, "DELAYED"),
                  measure(server, "absent-", messages, "\"matches\":[]")));
      if (slowestMs >= MAX_LOOKUP_MS) {
        throw new IllegalStateException("a lookup missed the target of one second");
      }
    } finally {
      Path _ = StorageLoad.deleteDirectory(home);
    }
  }

  private void fill(ServerProcess server) {
    for (int i = 0; i < topics; i++) {
      server.request("POST", "/api/v1/topics", "{\"name\":\"payments-" + i + "\",\"queues\":4}");
    }
    Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
    try (EscrowClient client =
        EscrowClient.at(server.nameServer()).timeout(Duration.ofMinutes(1)).start()) {
      LightLoad.send(client, 0, messages, number -> message("stored-", number));
      LightLoad.send(client, 0, pending, number -> message("delayed-", number).deliverAt(tomorrow));
    }
  }

  private Outgoing message(String prefix, int number) {
    return Outgoing.to("payments-" + number / MESSAGES_PER_BURST % topics, new byte[100])
        .key(prefix + number);
  }

  /** Looks up random keys, and returns the longest time in milliseconds. */
  private double measure(ServerProcess server, String prefix, int keys, String expected) {
    List<Double> times = new ArrayList<>();
    Duration cpuBefore = server.cpuTime();
    for (int number : new Random(1).ints(ROUNDS, 0, keys).toArray()) {
      long start = System.nanoTime();
      String body = server.get("/api/v1/lookup?key=" + prefix + number);
      times.add((System.nanoTime() - start) / 1e6);
      if (!body.contains(expected) || body.contains("incomplete")) {
        throw new IllegalStateException("wrong result for " + prefix + number + ": " + body);
      }
    }
    double slowestMs = Collections.max(times);
    setup.print(
        "  %-9s median %4.0f ms, first %4.0f ms, slowest %4.0f ms, mean server CPU %4d ms%n",
        prefix + "N",
        RoundResults.median(times),
        times.getFirst(),
        slowestMs,
        server.cpuTime().minus(cpuBefore).toMillis() / ROUNDS);
    return slowestMs;
  }
}
