package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.script.ScriptPosition;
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
