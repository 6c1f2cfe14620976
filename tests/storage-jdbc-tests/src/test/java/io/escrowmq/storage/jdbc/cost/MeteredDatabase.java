package io.escrowmq.storage.jdbc.cost;

import java.io.IOException;
import java.util.Map;
import org.jdbi.v3.core.Handle;

/** A database server that counts the cost of each statement. */
interface MeteredDatabase extends AutoCloseable {

  /** The calls of one statement, and their total cost: pages on PostgreSQL, rows on MySQL. */
  record Cost(long calls, long total) {
    Cost plus(Cost other) {
      return new Cost(calls + other.calls, total + other.total);
    }

    long perCall() {
      return total / Math.max(1, calls);
    }
  }

  String vendor();

  /** Creates an empty schema, to which the other methods then apply, and returns its URL. */
  String newSchema();

  void execute(String script);

  /** Frees the space of deleted rows for reuse, and updates the statistics of all tables. */
  void vacuumAndAnalyze();

  /** Opens a transaction whose snapshot keeps all later row versions, as that of a dump does. */
  Handle openSnapshot();

  /** Returns the costs since the previous call, by statement. */
  Map<String, Cost> takeCosts();

  @Override
  void close() throws IOException;
}
