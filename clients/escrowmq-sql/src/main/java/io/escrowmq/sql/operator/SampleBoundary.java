package io.escrowmq.sql.operator;

import io.escrowmq.sql.plan.WindowSpec;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.sql.table.MessageReader;
import io.escrowmq.streams.InputMessage;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Detects incomplete results in a trial run. A trial run reads only a sample of a topic's newest
 * messages, so an aggregate or a window may lack rows from older messages. Not thread-safe.
 */
public final class SampleBoundary {
  /**
   * The tables whose topic has messages that are older than the sample. A table is removed once its
   * first sampled row has been read.
   */
  private final Map<TableDefinition, MessageReader> awaitingFirstRow = new HashMap<>();

  private boolean truncated;

  /** The latest event time that a row before the sample can have. */
  private long omittedUntilMs = Long.MIN_VALUE;

  /** Records the topics that have messages that are older than the sample. */
  public void truncate(Set<String> topics, TranslationContext context) {
    for (TableDefinition table : context.sources().tables()) {
      if (topics.contains(table.topic()) && table.primaryKey().isEmpty()) {
        truncated = true;
        if (table.timeColumn() >= 0) {
          awaitingFirstRow.put(
              table, new MessageReader(table, context.settings(), context.expressions()));
        }
      }
    }
  }

  /**
   * Called for each message before the trial run processes it. The event time of a truncated
   * table's first row bounds the event times of the rows that the sample omits.
   */
  public void observe(String topic, InputMessage<byte[]> message) {
    awaitingFirstRow
        .entrySet()
        .removeIf(it ->
            it.getKey().topic().equals(topic)
                && it.getValue().accepts(message)
                && recordFirstRow(it.getKey(), it.getValue(), message));
  }

  private boolean recordFirstRow(
      TableDefinition table, MessageReader reader, InputMessage<byte[]> message) {
    try {
      long timeMs = reader.read(message).getLong(table.timeColumn());
      omittedUntilMs = Math.max(omittedUntilMs, timeMs + table.graceMs());
      return true;
    } catch (RowException reportedByTheTrial) {
      return false;
    }
  }

  /**
   * Returns whether a result may lack input from before the sample. If the sample is truncated,
   * that applies to every updating result, such as a GROUP BY without a window, and to a window
   * that starts early enough to contain omitted rows.
   */
  boolean mayLackInput(Relation result, Row row, long timeMs) {
    WindowSpec window = result.window();
    if (!truncated || window == null || !window.closed()) {
      return truncated && result.updateKey() != null;
    }
    if (window.kind() != WindowSpec.Kind.SESSION) {
      // The row's event time is the last millisecond of its window. Of all windows that contain
      // this time, the row's own window therefore starts first.
      return window.containing(timeMs).stream().anyMatch(it -> it.getLong(0) <= omittedUntilMs);
    }
    int start = result.indexOf(RelationColumn.Role.WINDOW_START);
    return start < 0 || row.getLong(start) - window.gapMs() <= omittedUntilMs;
  }
}
