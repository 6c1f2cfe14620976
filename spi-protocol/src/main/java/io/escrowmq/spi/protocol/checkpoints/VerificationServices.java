package io.escrowmq.spi.protocol.checkpoints;

import java.util.List;
import java.util.Optional;

/**
 * Verifies that a receiver's database still has the rows of the messages that the receiver has
 * acknowledged through the SQL routines; see {@code docs/internals/formats/verification.md}.
 * Blocking.
 */
public interface VerificationServices {

  /**
   * An inbox or step row that a receiver has committed.
   *
   * @param database the database's random id
   * @param row the row's identity, in a text that only the routines read
   */
  record CommittedRow(String database, String row) {}

  /**
   * The rows that a database must have. If it has them and the previous mark, it stores the next
   * mark.
   *
   * @param key the name of the mark, which belongs to one group and shard
   */
  record Check(String key, long previous, long next, List<String> rows) {}

  /**
   * A database's response to a check.
   *
   * @param found the mark that the database had, or 0
   * @param missing the number of rows that the database lacks
   */
  record Result(String key, long next, long found, long missing) {}

  /** Stores the rows until their database has passed a check. Must precede the acknowledgement. */
  void expect(String group, List<CommittedRow> rows);

  /**
   * Applies the result of this shard's last check, and pauses the group if the database has gone
   * back in time.
   *
   * @return the next check; empty if the shard does not know the group, or is disposable
   */
  Optional<Check> verify(String group, String database, List<Result> results);
}
