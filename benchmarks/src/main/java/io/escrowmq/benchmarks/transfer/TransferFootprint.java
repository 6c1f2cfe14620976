package io.escrowmq.benchmarks.transfer;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.transfer.TransferSides.RunningSide;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.jdbc.core.JdbcTemplate;

/** Measures the bytes that each transfer leaves in PostgreSQL, with indexes. */
final class TransferFootprint {
  private static final int THREADS = 16;
  private static final int TRANSFERS = 20_000;

  /** The tables whose rows outlive a transfer. A bucket counts for its partitioned table. */
  private static final String SIZES =
      """
      select regexp_replace(relname, '_b[0-9]+$', ''), sum(pg_total_relation_size(oid))
        from pg_class
       where relkind = 'r' and relname ~ '^(mq_message|mq_decision|escrow_inbox|escrow_outbox_sent|escrow_tx)'
       group by 1
      """;

  private TransferFootprint() {}

  /** Makes transfers, and prints the growth of each table divided by their number. */
  static void print(BenchmarkSetup setup, RunningSide side) throws Exception {
    Map<String, Long> before = sizes(side.ledger().sql());
    ClientLoad.inThreads(
        THREADS,
        (_, shouldContinue) -> {
          for (int i = 0; i < TRANSFERS / THREADS && shouldContinue.getAsBoolean(); i++) {
            side.service().pay(side.ledger().nextTransfer(BankLedger.ACCOUNTS));
          }
        });
    side.ledger().awaitCredits();
    setup.print("%nbytes for each of %,d transfers, %s%n", TRANSFERS, side.name());
    sizes(side.ledger().sql())
        .forEach((table, bytes) ->
            setup.print(
                "  %-24s %,6d%n", table, (bytes - before.getOrDefault(table, 0L)) / TRANSFERS));
  }

  private static Map<String, Long> sizes(JdbcTemplate sql) {
    Map<String, Long> sizes = new TreeMap<>();
    sql.query(
        SIZES,
        row -> {
          sizes.put(row.getString(1), row.getLong(2));
        });
    return sizes;
  }
}
