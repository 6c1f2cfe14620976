package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;
import io.escrowmq.streams.internal.TableJoinHooks.ReloadingProcessor;

/**
 * Pairs each event with the table row (version) that its key had at the event's time, or with null.
 * An input row has a key and either an event or a version; a deletion has only the key. A version
 * is kept until the watermark has passed a later version.
 */
final class VersionedTableProcessor
    implements Processor<String, Row, Row, Row>, ReloadingProcessor {
  static final int KEY = 0;
  static final int EVENT = 1;
  static final int VERSION = 2;

  /**
   * How many versions of a key a reload of the table keeps. The watermark stands still during a
   * reload, so a long history would otherwise exceed the size limit of a key.
   */
  private static final int MAX_RELOADED_VERSIONS = 10_000;

  /** A version that is read for the second time has a further value. */
  @Override
  public boolean isReloaded(Object input) {
    return ((Row) input).size() > VERSION + 1;
  }

  /**
   * Stores a table version as soon as it arrives, before the inputs are sorted by time, so that the
   * version also applies to the events of its own millisecond.
   */
  @Override
  public void buffered(String key, Row input, Context<Row, Row> context) {
    if (input.get(EVENT) != null) {
      return;
    }
    Context.SortedState<Row> versions = SortedRows.of(context);
    long timeMs = context.time().toEpochMilli();
    boolean counts = isReloaded(input) && versions.get(timeMs) == null;
    versions.put(timeMs, Row.of(input.get(VERSION)));
    if (counts) {
      Row state = context.state();
      long reloaded = state == null ? 0 : state.getLong(0);
      if (reloaded < MAX_RELOADED_VERSIONS) {
        context.state(Row.of(reloaded + 1));
      } else {
        versions.put(versions.ceiling(Long.MIN_VALUE).getAsLong(), null);
      }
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
      if (context.state() != null) {
        context.state(null);
      }
    } else {
      Row version = versions.get(versions.floor(timeMs).orElse(timeMs));
      context.emit(Row.of(input.get(EVENT), version == null ? null : version.get(0)));
    }
  }
}
