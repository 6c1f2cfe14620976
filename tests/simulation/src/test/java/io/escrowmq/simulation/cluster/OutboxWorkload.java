package io.escrowmq.simulation.cluster;

import io.escrowmq.light.Outgoing;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.tables.ApplicationTable;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** An application with an outbox table and two competing relays, which starts at its first row. */
final class OutboxWorkload implements AutoCloseable {
  private static final int KEYS = 5;
  private static final int RELAYS = 2;

  private final SimulatedCluster cluster;
  private final MessageLedger ledger;
  private final List<SimulatedProcess> relays = new ArrayList<>();
  private ApplicationDatabase database;

  OutboxWorkload(SimulatedCluster cluster, MessageLedger ledger) {
    this.cluster = cluster;
    this.ledger = ledger;
  }

  void write(int firstKey, int rows) {
    if (database == null) {
      database =
          new ApplicationDatabase(
              cluster.clients(), "shop", ApplicationDatabase.Backup.empty(ApplicationTable.OUTBOX));
      for (int relay = 0; relay < RELAYS; relay++) {
        relays.add(cluster.newProcess("relay-" + relay));
        RelayTransport.startRelay(cluster, relays.getLast(), database, OutboxTable.create());
      }
    }
    for (int row = 0; row < rows; row++) {
      MessageLedger.Entry entry =
          ledger.create(
              MessageLedger.TOPIC, "row" + (firstKey + row) % KEYS, MessageLedger.State.COMMITTED);
      Outgoing message = Outgoing.to(MessageLedger.TOPIC, entry.body()).orderedBy(entry.key());
      database.transact(it -> OutboxTable.create().send(it, message));
    }
  }

  boolean pauseRelay(int choice, long durationMs) {
    if (!relays.isEmpty()) {
      relays.get(choice % RELAYS).pause(durationMs);
    }
    return !relays.isEmpty();
  }

  @Override
  public void close() throws SQLException {
    if (database != null) {
      database.close();
    }
  }
}
