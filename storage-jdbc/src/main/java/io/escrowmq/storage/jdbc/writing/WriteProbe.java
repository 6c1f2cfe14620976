package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.database.store.writing.WriterJob;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jdbi.v3.core.JdbiException;

/**
 * Inserts a minimal message and rolls it back. After an unknown error, the result distinguishes a
 * database that stores no messages from one that fails only certain batches.
 */
final class WriteProbe {

  private static final QueueId QUEUE = new QueueId("escrowmq-write-probe", 0);

  private WriteProbe() {}

  /** Throws if the database cannot store messages. The session must then be closed. */
  static void run(WriterSession session, long clockMs) throws SQLException {
    Message message = new MessageBuilder().queue(QUEUE).body(new byte[1]).build();
    PreparedBatch batch =
        PreparedBatch.of(WriteBatch.of(new Mutation.Append(QUEUE, message)), Durability.DURABLE);
    WriterJob.Write job = new WriterJob.Write(batch, new CompletableFuture<>(), 0);
    try {
      var _ = session.prepare(List.of(job), clockMs, new StoredDecisions(), true);
    } catch (SQLException | JdbiException e) {
      SqlFailure kind = SqlFailure.of(e);
      if (kind == SqlFailure.UNABLE || kind == SqlFailure.LOST) {
        throw SqlFailure.unwrap(e);
      }
    }
    session.rollback();
  }
}
