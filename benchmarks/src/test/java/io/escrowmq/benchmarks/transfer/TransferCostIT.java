package io.escrowmq.benchmarks.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.benchmarks.harness.BenchmarkDatabase;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.transfer.TransferCostMeter.Cost;
import io.escrowmq.benchmarks.transfer.TransferSides.RunningSide;
import io.escrowmq.inbox.checkpoint.CheckpointSession;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Guards the database work of one transfer. With {@code outbox}, it includes a relay's batch. */
class TransferCostIT {
  private static final int TRANSFERS = 30;

  @TempDir Path directory;

  private record Counts(long statements, long roundTrips, long commits) {}

  @Test
  void onPostgres() throws Exception {
    assertThat(measure(BenchmarkDatabase.postgres()))
        .containsEntry("local", new Counts(8, 6, 2))
        .containsEntry("outbox", new Counts(18, 8, 3))
        .containsEntry("outbox-jpa", new Counts(20, 10, 3))
        .containsEntry("half", new Counts(12, 8, 2));
  }

  @Test
  @Tag("mysql")
  void onMySql() throws Exception {
    assertThat(measure(BenchmarkDatabase.mySql()))
        .containsEntry("local", new Counts(10, 10, 2))
        .containsEntry("outbox", new Counts(21, 21, 4))
        .containsEntry("outbox-jpa", new Counts(24, 24, 4))
        .containsEntry("half", new Counts(16, 16, 2));
  }

  private Map<String, Counts> measure(BenchmarkDatabase database) throws Exception {
    BenchmarkSetup setup = new BenchmarkSetup(directory, Duration.ZERO, Map.of(), System.out);
    Map<String, Counts> bySide = new HashMap<>();
    try (database;
        TransferCostMeter meter = new TransferCostMeter(database);
        TransferSides sides = new TransferSides(setup, database)) {
      for (String name : List.of("local", "half", "outbox", "outbox-jpa")) {
        RunningSide side = sides.start(name);
        side.traffic().excludeWhile(TransferCostIT::isCheckingIdleConnection);
        awaitFullPool(side);
        List<Counts> all = new ArrayList<>();
        for (int i = 0; i < TRANSFERS; i++) {
          all.add(transfer(side, meter));
        }
        assertThat(side.ledger().recount()).isEqualTo(TRANSFERS);
        // Periodic work adds to some transfers, and a relay's poll can take over another's query.
        all.sort(Comparator.comparingLong(it -> it.statements() + it.roundTrips() + it.commits()));
        bySide.put(name, all.get(TRANSFERS / 10));
      }
    }
    return bySide;
  }

  /**
   * A listener checks its checkpoint on a connection that was idle for 100 ms, so these queries
   * depend on the machine's speed. {@code IdleConnectionCheckTest} guards that interval.
   */
  private static boolean isCheckingIdleConnection() {
    String transaction = CheckpointSession.Transaction.class.getName();
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(it -> it.getClassName().equals(transaction)));
  }

  /** A pool opens its connections in the background, and their handshakes count as traffic. */
  private static void awaitFullPool(RunningSide side) {
    HikariDataSource pool = poolOf(side);
    side.ledger().number("select 1"); // starts the pool
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> pool.getHikariPoolMXBean().getTotalConnections() == pool.getMaximumPoolSize());
  }

  private static Counts transfer(RunningSide side, TransferCostMeter meter) throws Exception {
    long commits = meter.read(side, Cost.COMMITS);
    long statements = side.traffic().statements();
    long roundTrips = side.traffic().roundTrips();
    side.service().pay(side.ledger().nextTransfer(1));
    side.ledger().awaitCredits();
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> isFinished(side, meter));
    return new Counts(
        side.traffic().statements() - statements,
        side.traffic().roundTrips() - roundTrips,
        meter.read(side, Cost.COMMITS) - commits);
  }

  private static boolean isFinished(RunningSide side, TransferCostMeter meter) {
    return (!side.name().startsWith("outbox")
            || meter.number(
                    "select count(*) from bank_%s.escrow_outbox"
                        .formatted(side.name().replace('-', '_')))
                == 0)
        && poolOf(side).getHikariPoolMXBean().getActiveConnections() == 0;
  }

  private static HikariDataSource poolOf(RunningSide side) {
    return (HikariDataSource) side.ledger().sql().getDataSource();
  }
}
