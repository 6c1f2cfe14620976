package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;

/**
 * Pairs each event with the table row (version) that its key had at the event's time, or with null.
 * An input row has a key and either an event or a version; a deletion has only the key. A version
 * is kept until the watermark has passed a later version.
 */
final class VersionedTableProcessor implements Processor<String, Row, Row, Row> {
  static final int KEY = 0;
  static final int EVENT = 1;
  static final int VERSION = 2;

  /**
   * Stores a table version as soon as it arrives, before the inputs are sorted by time, so that the
   * version also applies to the events of its own millisecond.
   */
  @Override
  public void buffered(String key, Row input, Context<Row, Row> context) {
    if (input.get(EVENT) == null) {
      SortedRows.of(context).put(context.time().toEpochMilli(), Row.of(input.get(VERSION)));
    }
  }

  /**
   * Stores a table version even if it is late, so that it applies to the events that are still
   * buffered and to later events. Ignoring it would leave the previous version in force
   * indefinitely.
   */
  @Override
  public void late(String key, Row input, Context<Row, Row> context) {
    if (input.get(EVENT) == null) {
      buffered(key, input, context);
      event(key, input, context);
    }
  }

  @Override
  public void event(String key, Row input, Context<Row, Row> context) {
    Context.SortedState<Row> versions = SortedRows.of(context);
    long timeMs = context.time().toEpochMilli();
    if (input.get(EVENT) == null) {
      SortedRows.deleteUpTo(versions, timeMs - 1);
    } else {
      Row version = versions.get(versions.floor(timeMs).orElse(timeMs));
      context.emit(Row.of(input.get(EVENT), version == null ? null : version.get(0)));
    }
  }
}
