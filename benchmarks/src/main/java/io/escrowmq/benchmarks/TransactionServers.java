package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkDatabase;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ThrowingConsumer;
import io.escrowmq.server.process.SimulatedLine;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts one EscrowMQ server for each store of {@code --storage}, and RocketMQ if requested. */
final class TransactionServers {

  private static final String EMBEDDED_STORES = "commitlog|rocksdb|jdbc";
  private static final String DATABASE_STORES = "(postgresql|mysql)([+][0-9]{1,3}ms)?";
  private static final int ROUND_TRIP_SAMPLES = 200;

  private final BenchmarkSetup setup;
  private final BenchmarkServers servers;
  private final List<String> stores;

  /** The producers of a server, and the main process of its database if it has one. */
  record RunningServer(OfficialProducers producers, @Nullable ProcessHandle database) {}

  TransactionServers(BenchmarkSetup setup) {
    this.setup = setup;
    this.servers = new BenchmarkServers(setup);
    this.stores = List.of(setup.option("storage", "commitlog").split(",", -1));
    if (!stores.stream().allMatch(it -> it.matches(EMBEDDED_STORES + "|" + DATABASE_STORES))) {
      throw new IllegalArgumentException(
          "--storage takes commitlog, rocksdb, jdbc, postgresql, mysql, postgresql+1ms, mysql+1ms");
    }
  }

  /** Runs the comparison while all servers are up. RocketMQ is the last server. */
  void compare(ThrowingConsumer<List<RunningServer>> comparison) throws Exception {
    startRemaining(List.of(), comparison);
  }

  private void startRemaining(
      List<RunningServer> started, ThrowingConsumer<List<RunningServer>> comparison)
      throws Exception {
    ThrowingConsumer<RunningServer> next =
        server ->
            startRemaining(Stream.concat(started.stream(), Stream.of(server)).toList(), comparison);
    if (started.size() < stores.size()) {
      withStore(stores.get(started.size()), next);
    } else if (started.size() == stores.size() && servers.hasRocketMq()) {
      servers.withRocketMq(connecting(null, next));
    } else {
      comparison.accept(started);
    }
  }

  private void withStore(String store, ThrowingConsumer<RunningServer> next) throws Exception {
    String name = "EscrowMQ on " + store;
    if (store.matches(EMBEDDED_STORES)) {
      servers.withEscrowMq(
          name, List.of("--escrowmq.storage.type=" + store), connecting(null, next));
      return;
    }
    try (BenchmarkDatabase database =
        store.startsWith("mysql") ? BenchmarkDatabase.mySql() : BenchmarkDatabase.postgres()) {
      String url = database.url("store");
      String address = URI.create(url.substring("jdbc:".length())).getAuthority();
      try (SimulatedLine line = new SimulatedLine(() -> address)) {
        if (store.contains("+")) {
          line.delay(Duration.ofMillis(Long.parseLong(store.replaceAll("[^0-9]", ""))));
          url = url.replace(address, line.address());
        }
        setup.print("%s: median round trip of a query %.2f ms%n", store, roundTripMs(url));
        servers.withEscrowMq(
            name,
            List.of("--escrowmq.storage.type=jdbc", "--escrowmq.storage.jdbc.url=" + url),
            connecting(database.process(), next));
      }
    }
  }

  private static ThrowingConsumer<BenchmarkTarget> connecting(
      @Nullable ProcessHandle database, ThrowingConsumer<RunningServer> next) {
    return target -> {
      try (OfficialProducers producers = new OfficialProducers(target)) {
        next.accept(new RunningServer(producers, database));
      }
    };
  }

  private static double roundTripMs(String url) throws SQLException {
    List<Double> samples = new ArrayList<>();
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      for (int i = 0; i < ROUND_TRIP_SAMPLES; i++) {
        long start = System.nanoTime();
        statement.execute("select 1");
        samples.add((System.nanoTime() - start) / 1e6);
      }
    }
    return RoundResults.median(samples);
  }
}
