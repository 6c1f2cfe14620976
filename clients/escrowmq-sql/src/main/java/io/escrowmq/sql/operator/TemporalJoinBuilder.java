package io.escrowmq.sql.operator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.operator.RelationColumn.Role;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Stream;
import io.escrowmq.streams.internal.TableJoinHooks.ContextFunction;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.type.SqlTypeUtil;
import org.apache.calcite.util.ImmutableBitSet;

/** Adds the steps of one join with a table that has a primary key. */
record TemporalJoinBuilder(
    TableDefinition table, boolean outer, JoinCondition condition, TranslationContext context) {

  /**
   * The lookup key for an event whose key is NULL or too long. It matches no row, because the key
   * of a table row is never empty.
   */
  private static final String NO_KEY = "";

  private static final int MAX_KEY_BYTES = 512;

  /** Matches the beginning of the signature of a temporal join or a lookup join. */
  static final Pattern SIGNATURE = Pattern.compile("keys \\[[^;]* = [^;]*; (time|columns) \\[");

  Relation build(RelNode leftNode, RexNode time, ImmutableBitSet needed) {
    ImmutableBitSet kept = condition.leftColumns(needed.union(RelOptUtil.InputFinder.bits(time)));
    Relation left = context.appendOnly(leftNode, kept, "a join");
    if (left.roleOf(time) == Role.PROCESSING_TIME) {
      return lookup(StoredColumns.of(left, kept));
    }
    if (!(time instanceof RexInputRef column)) {
      throw context.refuse(
          time,
          "FOR SYSTEM_TIME AS OF takes no expression; use the WATERMARK column of the left side, or PROCTIME()");
    }
    if (table.timeColumn() < 0) {
      throw ScriptPosition.UNKNOWN.refuse(
          "the versions of "
              + table.name()
              + " have no time; add a WATERMARK to the table, or use AS OF PROCTIME() for its newest rows");
    }
    EventTimePrecision.requireMillis(
        table.columns().get(table.timeColumn()).type(), "a temporal join with " + table.name());
    return versioned(
        StoredColumns.of(
            left.atEventTime(column.getIndex(), ScriptPosition.UNKNOWN, "FOR SYSTEM_TIME AS OF"),
            kept),
        column.getIndex(),
        needed);
  }

  private Relation lookup(StoredColumns left) {
    TableSources.LookupTable rows = context.sources().lookup(table);
    Function<Row, String> key = key(left);
    // The step has no store but needs a signature, because the events in its repartition queues are
    // encoded with these columns.
    String step =
        context.repartition(
            "lookup", "keys " + keySignature(left) + "; columns " + left.signature());
    int lastKeyColumn = table.primaryKey().get(table.primaryKey().size() - 1);
    context
        .state()
        .report()
        .addLookupJoin(table.topic(), context.sources().columns(table).get(lastKeyColumn).origin());
    Stream<Row> pairs =
        left.rows()
            .keyBy(step, row -> key.apply(row), Format.text())
            .leftJoin(
                rows.table(),
                (event, message) ->
                    Row.of(left.unpack(event), message == null ? null : rows.row().apply(message)),
                RowFormat.INSTANCE);
    return results(left.relation(), pairs, left.relation().graceMs());
  }

  private Relation versioned(StoredColumns left, int timeColumn, ImmutableBitSet needed) {
    Stream<Row> changes = context.sources().changelog(table);
    StoredColumns used =
        StoredColumns.of(
            Relation.of(changes, context.sources().columns(table), table.graceMs()),
            condition.rightColumns(needed).set(table.timeColumn()));
    Duration grace = Duration.ofMillis(Math.max(left.relation().graceMs(), table.graceMs()));
    String store =
        context.store(
            "versions",
            String.join(
                "; ",
                "keys " + keySignature(left),
                "time "
                    + left.relation().signature(List.of(timeColumn))
                    + " to "
                    + used.relation().signature(List.of(table.timeColumn())),
                "left columns " + left.signature(),
                "right columns " + used.signature(),
                "grace " + grace));
    StoredColumns right = load(store, used);
    Function<Row, String> key = key(left);
    Stream<Row> events =
        left.rows().map(row -> Row.of(key.apply(row), row, null), RowFormat.INSTANCE);

    Stream<Row> pairs =
        events
            .merge(versions(store, right))
            .keyBy(
                context.state().stepName(store, "key"),
                it -> (String) it.get(VersionedTableProcessor.KEY),
                Format.text())
            .inOrder(grace)
            .late(context.lateTopic(), lateFormat(store, left, right))
            .process(store, RowFormat.INSTANCE, new VersionedTableProcessor(), RowFormat.INSTANCE)
            .map(
                it ->
                    Row.of(
                        left.unpack(it.getRow(0)),
                        it.get(1) instanceof Row version ? unpack(version, right) : null),
                RowFormat.INSTANCE);
    return ResultIsolator.isolate(store, results(left.relation(), pairs, 0), left, right);
  }

  /**
   * Arranges for the store to get the table's rows, and returns the columns that the store keeps:
   * those of earlier versions of the script, followed by the newly used ones.
   */
  private StoredColumns load(String store, StoredColumns used) {
    List<Integer> all = new ArrayList<>(used.indexes());
    all.addAll(
        ImmutableBitSet.range(table.columns().size()).except(ImmutableBitSet.of(all)).asList());
    StateRegistry.Layout layout =
        context
            .state()
            .extend(
                store,
                "right columns",
                new StoredColumns(used.relation(), all).signatures(),
                used.indexes().size());
    int width = layout.order().size();
    context.sources().loadInto(store, table, width - layout.original());
    context.state().report().addTemporalJoin(store, table.topic(), width > layout.inherited());
    return new StoredColumns(used.relation(), layout.order().stream().map(all::get).toList());
  }

  private static Stream<Row> versions(String store, StoredColumns right) {
    return right
        .relation()
        .rows()
        .flatMap(
            new ContextFunction<Row, List<Row>>((change, message) -> {
              if (message.isKnownTo(store)) {
                return List.of();
              }
              Row version =
                  Row.of(
                      change.get(0),
                      null,
                      change.get(1) instanceof Row row ? right.pack(row) : null);
              return List.of(message.isReloaded() ? version.concat(Row.of(true)) : version);
            }),
            RowFormat.INSTANCE);
  }

  private Row unpack(Row version, StoredColumns right) {
    if (version.size() < right.indexes().size()) {
      throw new RowException(
          "the stored row of table %s lacks the column %s, and could not be read from the topic again; send the row again"
              .formatted(
                  table.name(), table.columnNames().get(right.indexes().get(version.size()))));
    }
    return right.unpack(version);
  }

  private Format<Row> lateFormat(String store, StoredColumns left, StoredColumns right) {
    Format<Row> events = left.lateFormat(store, context);
    Format<Row> versions = right.lateFormat(store, context);
    Format<Row> deletions =
        context.lateFormat(
            store, List.of(new RelationColumn("deleted_key", SqlTypes.STRING, "", Role.VALUE)));
    return Format.of(
        input -> {
          if (input.get(VersionedTableProcessor.EVENT) instanceof Row event) {
            return events.encode(event);
          }
          return input.get(VersionedTableProcessor.VERSION) instanceof Row version
              ? versions.encode(version)
              : deletions.encode(Row.of(input.get(VersionedTableProcessor.KEY)));
        },
        events::decode);
  }

  /**
   * Evaluates the complete ON condition for each pair. A pair has a left row and the table row that
   * was found for it, or null if none was found. Returns the joined rows.
   */
  private Relation results(Relation left, Stream<Row> pairs, long graceMs) {
    List<RelationColumn> columns =
        RelationColumn.joined(
            left.columns(),
            left.with(pairs, context.sources().columns(table))
                .withRoles(role -> Role.VALUE)
                .columns());
    Predicate<Row> matches = condition.compile(left.with(pairs, columns), context);
    Row nulls = Row.nulls(table.columns().size());
    Stream<Row> rows =
        pairs.flatMap(
            new ContextFunction<Row, List<Row>>((pair, event) -> {
              if (pair.get(1) == null) {
                event.countUnmatched();
              }
              Row joined =
                  pair.get(1) instanceof Row partner ? pair.getRow(0).concat(partner) : null;
              if (joined != null && matches.test(joined)) {
                return List.of(joined);
              }
              if (outer) {
                return List.of(pair.getRow(0).concat(nulls));
              }
              context.filtered().increment();
              return List.of();
            }),
            RowFormat.INSTANCE);
    return new Relation(rows, columns, graceMs, left.window(), null, left.ties());
  }

  private JoinCondition.Equality equalityOf(int keyColumn) {
    return condition.equalities().stream()
        .filter(it -> it.right() instanceof RexInputRef column && column.getIndex() == keyColumn)
        .findFirst()
        .orElseThrow(() ->
            ScriptPosition.UNKNOWN.refuse(
                "the join must name the whole PRIMARY KEY of %s; add an equality with the unchanged column %s to ON"
                    .formatted(table.name(), table.columnNames().get(keyColumn))));
  }

  private String keySignature(StoredColumns left) {
    return table.primaryKey().stream()
        .map(it ->
            context.origin(equalityOf(it).left(), left.relation().columns())
                + " = "
                + context.sources().columns(table).get(it).origin())
        .toList()
        .toString();
  }

  private Function<Row, String> key(StoredColumns left) {
    Function<Row, Row> values =
        ExpressionCompiler.rowOf(
            table.primaryKey().stream().map(it -> keyPart(equalityOf(it), left)).toList());
    return row -> {
      String key = context.sources().keyText(table, values.apply(row));
      return key == null || key.getBytes(UTF_8).length > MAX_KEY_BYTES ? NO_KEY : key;
    };
  }

  /**
   * Compiles the left side's value for one column of the primary key. A number is converted to the
   * scale of that column. If the conversion changes the number, the lookup may find a row, but the
   * ON condition then rejects the pair.
   */
  private Expression keyPart(JoinCondition.Equality equality, StoredColumns left) {
    Expression value = left.compile(equality.left(), context);
    RelDataType type = equality.right().getType();
    if (equality.kind() == ValueKind.DECIMAL) {
      Function<BigDecimal, Object> convert =
          SqlTypeUtil.isDecimal(type)
              ? it -> it.setScale(type.getScale(), RoundingMode.DOWN)
              : BigDecimal::longValue;
      return row ->
          value.evaluate(row) instanceof Number it ? convert.apply(SqlValues.toDecimal(it)) : null;
    }
    if (ValueKind.of(equality.left().getType()) != ValueKind.of(type)) {
      throw context.refuse(
          equality.left(),
          "the key of "
              + table.name()
              + " is "
              + SqlTypes.name(type)
              + "; convert the left value to that type with CAST");
    }
    return value;
  }
}
