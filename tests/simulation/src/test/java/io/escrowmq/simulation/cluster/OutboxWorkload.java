package io.escrowmq.simulation.cluster;

import io.escrowmq.light.Outgoing;
import io.escrowmq.outbox.SteppedOutbox;
import io.escrowmq.simulation.threads.SimulatedProcess;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/** An application with an outbox table and two competing relays, which starts at its first row. */
final class OutboxWorkload implements AutoCloseable {
  private static final int KEYS = 5;
  private static final int RELAYS = 2;
  private static final int MAX_STEP_INTERVAL_MS = 200;

  private final SimulatedCluster cluster;
  private final MessageLedger ledger;
  private final List<SimulatedProcess> relays = new ArrayList<>();
  private SteppedOutbox table;

  OutboxWorkload(SimulatedCluster cluster, MessageLedger ledger) {
    this.cluster = cluster;
    this.ledger = ledger;
  }

  void write(int firstKey, int rows) {
    cluster.clients().runAtomically(() -> commitRows(firstKey, rows));
  }

  private void commitRows(int firstKey, int rows) {
    try {
      if (table == null) {
        table = new SteppedOutbox();
        IntStream.range(0, RELAYS).forEach(it -> startRelay("relay-" + it));
      }
      for (int row = 0; row < rows; row++) {
        MessageLedger.Entry entry =
            ledger.create(
                MessageLedger.TOPIC,
                "row" + (firstKey + row) % KEYS,
                MessageLedger.State.COMMITTED);
        table.commit(Outgoing.to(MessageLedger.TOPIC, entry.body()).orderedBy(entry.key()));
      }
    } catch (SQLException e) {
      throw new IllegalStateException("the application's database has failed", e);
    }
  }

  boolean pauseRelay(int choice, long durationMs) {
    if (!relays.isEmpty()) {
      relays.get(choice % RELAYS).pause(durationMs);
    }
    return !relays.isEmpty();
  }

  private void startRelay(String name) {
    SimulatedProcess process =
        new SimulatedProcess(cluster.clients().scheduler(), name, _ -> false);
    LongConsumer step = table.newRelay(new RelayTransport(cluster, process));
    relays.add(process);
    process.start(
        "steps",
        () -> {
          while (true) {
            long beforeMs = process.steadyMs();
            process.sleepMs(process.random().nextInt(1, MAX_STEP_INTERVAL_MS));
            process.runAtomically(() -> step.accept(process.steadyMs() - beforeMs));
          }
        });
  }

  @Override
  public void close() throws SQLException {
    if (table != null) {
      table.close();
    }
  }
}
