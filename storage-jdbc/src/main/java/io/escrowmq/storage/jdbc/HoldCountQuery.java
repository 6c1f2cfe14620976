package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.storage.jdbc.writing.HoldCountCache;
import io.escrowmq.storage.jdbc.writing.HoldCountCache.TableCount;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.jdbi.v3.core.Handle;

/** Counts all rows of {@code mq_hold}, to fill the {@link HoldCountCache}. */
final class HoldCountQuery {
  /**
   * One statement, so that the counts and the number of the newest group (the row of kind 0) come
   * from the same snapshot. The condition lets PostgreSQL use an index, because sequential scans
   * are disabled.
   */
  private static final String COUNT =
      """
      select h.kind, (select q.topic from mq_queue q where q.queue_id = h.queue_id) as topic, h.total
      from (select kind, queue_id, count(*) as total from mq_hold where kind > 0
            group by kind, queue_id) h
      union all select 0, null, max(group_no) from mq_group\
      """;

  private HoldCountQuery() {}

  static TableCount run(Handle handle) {
    return handle
        .select(COUNT)
        .scanResultSet((rows, context) -> {
          try (context) {
            return read(rows.get());
          }
        });
  }

  private static TableCount read(ResultSet rows) throws SQLException {
    long group = 0;
    Map<HoldGroup, Long> holds = new HashMap<>();
    while (rows.next()) {
      int kind = rows.getInt("kind");
      String topic = rows.getString("topic");
      if (kind == 0) {
        group = rows.getLong("total");
      } else if (topic != null) {
        holds.merge(new HoldGroup(HoldKind.ofCode(kind), topic), rows.getLong("total"), Long::sum);
      }
    }
    return new TableCount(group, holds);
  }
}
