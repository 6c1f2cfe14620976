package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Stream;
import java.util.Comparator;
import java.util.List;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.util.ImmutableBitSet;
import org.jspecify.annotations.Nullable;

/**
 * The columns of a relation that a step repartitions and stores. {@link #of} sorts the columns by
 * their {@linkplain RelationColumn#origin origin}, so that a script may reorder the columns of a
 * table without changing the stored rows.
 */
record StoredColumns(Relation relation, List<Integer> indexes) {

  static StoredColumns of(Relation relation, ImmutableBitSet kept) {
    return new StoredColumns(
        relation.keeping(kept),
        kept.asList().stream()
            .sorted(Comparator.comparing(it -> relation.signature(List.of(it))))
            .toList());
  }

  String signature() {
    return relation.signature(indexes);
  }

  /** Returns the signature of each column. */
  List<String> signatures() {
    return indexes.stream()
        .map(it -> relation.signature(List.of(it)))
        .map(it -> it.substring(1, it.length() - 1))
        .toList();
  }

  Row pack(Row row) {
    return row.select(indexes);
  }

  /**
   * Returns a row of the relation, with NULL in the columns that are not stored, followed by any
   * values that a step has appended.
   */
  Row unpack(Row stored) {
    int width = relation.columns().size();
    @Nullable Object[] values = new Object[width + stored.size() - indexes.size()];
    for (int i = 0; i < stored.size(); i++) {
      values[i < indexes.size() ? indexes.get(i) : width + i - indexes.size()] = stored.get(i);
    }
    return Row.of(values);
  }

  /** Like {@link #unpack}, but returns a row of NULLs for the missing side of an outer join. */
  Row unpackOrNulls(@Nullable Row stored) {
    return stored == null ? Row.nulls(relation.columns().size()) : unpack(stored);
  }

  Stream<Row> rows() {
    return relation.rows().map(this::pack, RowFormat.INSTANCE);
  }

  /**
   * Compiles an expression that refers to the relation's columns, so that it can be evaluated on a
   * row that has only the stored columns.
   */
  Expression compile(RexNode expression, TranslationContext context) {
    relation.requireValues(RelOptUtil.InputFinder.bits(expression), ScriptPosition.of(expression));
    return context
        .expressions()
        .compile(
            expression.accept(
                new RexShuttle() {
                  @Override
                  public RexNode visitInputRef(RexInputRef column) {
                    return new RexInputRef(indexes.indexOf(column.getIndex()), column.getType());
                  }
                }));
  }

  Format<Row> lateFormat(String store, TranslationContext context) {
    return context.lateFormat(store, relation.select(indexes));
  }
}
