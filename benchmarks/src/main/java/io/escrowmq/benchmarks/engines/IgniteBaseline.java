package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.StorageLoad;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.apache.ignite.client.IgniteClient;
import org.apache.ignite.sql.ResultSet;
import org.apache.ignite.sql.SqlRow;
import org.apache.ignite.table.RecordView;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.Transaction;
import org.jspecify.annotations.Nullable;

/**
 * The baseline of the engine {@code ignite}: a minimal program that writes copies of a stored
 * message into the engine's own table, as another store. The rows, indexes and replicas therefore
 * equal the engine's. Not thread-safe.
 */
public final class IgniteBaseline implements AutoCloseable {
  /** The value of the column {@code store} in the baseline's rows. */
  public static final String STORE = "baseline";

  private static final String TABLE = "escrowmq.mq_message";
  private static final Logger CLIENT_LOG = Logger.getLogger("org.apache.ignite");

  private final IgniteClient client;
  private final RecordView<Tuple> messages;
  private final Tuple template;
  private long position;

  /** Connects to a cluster that has at least one message. */
  public IgniteBaseline(String addresses) {
    CLIENT_LOG.setLevel(Level.WARNING);
    client = IgniteClient.builder().addresses(addresses.split(",", -1)).build();
    messages = client.tables().table(TABLE).recordView();
    // A query without a read-write transaction can miss the latest commits of other clients.
    Transaction transaction = client.transactions().begin();
    template =
        Tuple.copy(
            firstRow(transaction, "select * from " + TABLE + " where tags is not null limit 1"));
    transaction.rollback();
  }

  /** Writes new rows with one request in one transaction, and returns their number. */
  public int insert(int rows) {
    List<Tuple> batch = Stream.generate(this::nextRow).limit(rows).toList();
    messages.upsertAll(null, batch);
    return rows;
  }

  private Tuple nextRow() {
    long next = position++;
    return Tuple.copy(template)
        .set("store", STORE)
        .set("queue_id", (int) (next % StorageLoad.QUEUES))
        .set("queue_offset", next / StorageLoad.QUEUES)
        .set("store_position", next)
        .set("unique_hash", ThreadLocalRandom.current().nextLong());
  }

  /**
   * Counts the messages of a store, at least as of the last insert. The tag excludes the audit
   * trail.
   */
  public long count(String store) {
    return firstRow(
            null,
            "select count(*) from " + TABLE + " where store = ? and tags = ?",
            store,
            template.stringValue("tags"))
        .longValue(0);
  }

  private SqlRow firstRow(@Nullable Transaction transaction, String query, Object... arguments) {
    try (ResultSet<SqlRow> rows = client.sql().execute(transaction, query, arguments)) {
      return rows.next();
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
