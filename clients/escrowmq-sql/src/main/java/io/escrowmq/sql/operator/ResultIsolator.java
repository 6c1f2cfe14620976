package io.escrowmq.sql.operator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.sql.row.JsonRowReader;
import io.escrowmq.sql.row.JsonValueWriter;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.streams.Format;
import java.util.List;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.validate.SqlValidatorUtil;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Applies 'on-error' to each result of a step, so that a failing result changes neither the step's
 * state nor its other results. Must not be used for results that update earlier rows, because a
 * resent dead letter would then overwrite a newer row.
 */
final class ResultIsolator {
  private ResultIsolator() {}

  static Relation isolate(String store, Relation results) {
    return isolate(store, results, ImmutableBitSet.range(results.columns().size()));
  }

  /**
   * Isolates the results of an OVER step, each of which consists of the stored input columns and
   * the values that the step appended.
   */
  static Relation isolate(String store, Relation results, StoredColumns input) {
    return isolate(
        store,
        results,
        ImmutableBitSet.of(input.indexes())
            .union(
                ImmutableBitSet.range(
                    input.relation().columns().size(), results.columns().size())));
  }

  /** Isolates the results of a join, each of which consists of the stored columns of both sides. */
  static Relation isolate(String store, Relation results, StoredColumns left, StoredColumns right) {
    return isolate(
        store,
        results,
        ImmutableBitSet.of(left.indexes())
            .union(ImmutableBitSet.of(right.indexes()).shift(left.relation().columns().size())));
  }

  private static Relation isolate(String store, Relation results, ImmutableBitSet withValues) {
    StoredColumns stored = StoredColumns.of(results, withValues);
    String step = StateRegistry.withDigest(store, stored.signature());
    return results.with(
        results.rows().isolateFailures(step, deadLetterFormat(stored)), results.columns());
  }

  /**
   * Returns the JSON format of dead letters. Each JSON member is named by the expression that
   * defines its column instead of the column's name, because a dead letter may be resent to a
   * corrected script with other aliases.
   */
  static Format<Row> deadLetterFormat(StoredColumns stored) {
    List<RelationColumn> columns = stored.relation().select(stored.indexes());
    RelDataType type =
        SqlTypes.row(
            SqlValidatorUtil.uniquify(columns.stream().map(RelationColumn::origin).toList(), true),
            columns.stream()
                .map(it -> ValueKind.of(it.type()).isInterval() ? SqlTypes.BIGINT : it.type())
                .toList());
    JsonValueWriter writer = new JsonValueWriter(type, ScalarText.ISO);
    JsonRowReader reader = new JsonRowReader(type, ScalarText.ISO);
    return Format.of(
        row -> writer.toJson(stored.pack(row)).getBytes(UTF_8),
        body -> stored.unpack(reader.read(body)));
  }
}
