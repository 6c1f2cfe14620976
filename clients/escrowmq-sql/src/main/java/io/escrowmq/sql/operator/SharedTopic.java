package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.script.ScriptDefects;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.sql.script.TagFilter;
import io.escrowmq.sql.table.MessageReader;
import io.escrowmq.streams.InputMessage;
import io.escrowmq.streams.Stream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Reads a topic once, with the metadata of its messages, and produces the rows of all tables that
 * are declared on the topic. The tables must share this step, because the streams library allows
 * only one source and one timestamp step per topic.
 */
final class SharedTopic {
  private final List<Member> members = new ArrayList<>();
  private final LongAdder filtered;

  /**
   * The rows of all tables. Each element holds the table's index in {@code members}, the event
   * time, and the table's row.
   */
  private final Stream<Row> tagged;

  private record Member(MessageReader reader, int timeColumn) {}

  SharedTopic(Stream<InputMessage<byte[]>> messages, LongAdder filtered) {
    this.filtered = filtered;
    this.tagged =
        messages
            .flatMap(this::read, RowFormat.INSTANCE)
            .timestamps(it -> Instant.ofEpochMilli(it.getLong(1)));
  }

  /** Adds a table, before the topology starts, and returns its rows. */
  Stream<Row> add(MessageReader reader, int timeColumn) {
    if (members.stream().anyMatch(it -> (it.timeColumn() < 0) != (timeColumn < 0))) {
      // A table without a WATERMARK uses send times as event times, which would close the windows
      // of a table that has a WATERMARK.
      throw ScriptPosition.UNKNOWN.refuse(
          "tables of one topic share their watermark; give all of them a WATERMARK, or none");
    }
    int index = members.size();
    members.add(new Member(reader, timeColumn));
    return tagged.filter(it -> it.getLong(0) == index).map(it -> it.getRow(2), RowFormat.INSTANCE);
  }

  /**
   * Reports tables that give one message two event times. Their topic has one watermark, so the
   * later time would make the rows of the other table late.
   */
  static void checkEventTimes(TableSources sources, ScriptDefects defects) {
    List<TableDefinition> tables =
        sources.tables().stream().filter(it -> it.timeColumn() >= 0).toList();
    for (TableDefinition table : tables) {
      for (TableDefinition earlier : tables.subList(0, tables.indexOf(table))) {
        if (earlier.topic().equals(table.topic())
            && overlap(tagLevels(earlier), tagLevels(table))
            && !eventTime(earlier, sources).equals(eventTime(table, sources))) {
          defects.add(
              table.position(),
              "%s and %s share the watermark of the topic %s, but have different WATERMARK columns, so the later time would make rows late; use the same column, or a second job"
                  .formatted(earlier.name(), table.name(), table.topic()));
        }
      }
    }
  }

  private static String eventTime(TableDefinition table, TableSources sources) {
    return sources.columns(table).get(table.timeColumn()).origin();
  }

  private static List<String> tagLevels(TableDefinition table) {
    return TagFilter.of(table.options().getOrDefault("tags", "#")).levels();
  }

  /** Whether a tag can match both filters. */
  private static boolean overlap(List<String> one, List<String> other) {
    if (one.equals(other) || one.indexOf("#") == 0 || other.indexOf("#") == 0) {
      return true;
    }
    return !one.isEmpty()
        && !other.isEmpty()
        && (one.get(0).equals(other.get(0)) || List.of(one.get(0), other.get(0)).contains("+"))
        && overlap(one.subList(1, one.size()), other.subList(1, other.size()));
  }

  private List<Row> read(InputMessage<byte[]> message) {
    List<Row> rows = new ArrayList<>(1);
    for (int i = 0; i < members.size(); i++) {
      Member member = members.get(i);
      if (member.reader().accepts(message)) {
        Row row = member.reader().read(message);
        rows.add(
            Row.of(
                (long) i,
                member.timeColumn() < 0
                    ? message.sent().toEpochMilli()
                    : row.getLong(member.timeColumn()),
                row));
      }
    }
    if (rows.isEmpty()) {
      filtered.increment();
    }
    return rows;
  }
}
