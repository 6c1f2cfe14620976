package io.escrowmq.spi.storage;

import java.util.List;

/**
 * Identifies the rows of an {@link IntakeTable} that were read and are to be deleted once their
 * messages are stored. Ids alone are not sufficient: a database that continues from a replica or a
 * backup may reuse its latest ids for rows that have not been read.
 *
 * @param ids the ids of the rows
 * @param newestMs when the newest of the rows was enqueued, in milliseconds since the epoch; a row
 *     that was enqueued later is not deleted, even if it has a listed id
 */
public record MovedRows(List<Long> ids, long newestMs) {

  public MovedRows {
    ids = List.copyOf(ids);
  }

  /** Creates an instance that identifies the given rows. */
  public static MovedRows of(List<IntakeRow> rows) {
    return new MovedRows(
        rows.stream().map(IntakeRow::id).toList(),
        rows.stream().mapToLong(IntakeRow::enqueuedAtMs).max().orElse(0));
  }
}
