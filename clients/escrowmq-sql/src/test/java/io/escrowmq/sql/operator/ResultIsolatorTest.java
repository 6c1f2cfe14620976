package io.escrowmq.sql.operator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.sql.operator.RelationColumn.Role;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Topology;
import java.math.BigDecimal;
import java.util.List;
import org.apache.calcite.util.ImmutableBitSet;
import org.junit.jupiter.api.Test;

class ResultIsolatorTest {
  @Test
  void aDeadLetterKeepsItsBytesAndItsStep() {
    Relation results =
        Relation.of(
            Topology.of("job").stream("t", RowFormat.INSTANCE),
            List.of(
                new RelationColumn("since", SqlTypes.TIMESTAMP, "t.ts", Role.VALUE),
                new RelationColumn("unused", SqlTypes.STRING, "t.k", Role.VALUE),
                new RelationColumn("total", SqlTypes.decimal(38, 2), "SUM(t.d)", Role.VALUE)),
            0);
    StoredColumns stored = StoredColumns.of(results, ImmutableBitSet.of(0, 2));
    Format<Row> format = ResultIsolator.deadLetterFormat(stored);
    Row row = Row.of(1L, null, new BigDecimal("1.50"));
    byte[] body = "{\"SUM(t.d)\":1.50,\"t.ts\":\"1970-01-01T00:00:00.001Z\"}".getBytes(UTF_8);
    assertThat(format.encode(row)).isEqualTo(body);
    assertThat(format.decode(body)).isEqualTo(row);
    assertThat(StateRegistry.withDigest("o-window", stored.signature()))
        .isEqualTo("o-window-842686e");
  }
}
