package io.escrowmq.sql.operator;

import io.escrowmq.sql.pattern.PatternDefinition;
import io.escrowmq.sql.pattern.PatternMatcher;
import io.escrowmq.sql.pattern.PatternTerm;
import io.escrowmq.sql.plan.PatternMatch;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.streams.Stream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelCollations;
import org.apache.calcite.rel.RelFieldCollation;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.util.ImmutableBitSet;
import org.jspecify.annotations.Nullable;

/**
 * Translates MATCH_RECOGNIZE: a {@link PatternMatcher} receives the rows of each PARTITION BY key
 * in event-time order.
 */
final class PatternTranslator implements OperatorTranslator {
  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (!(node instanceof PatternMatch match)) {
      return Optional.empty();
    }
    PatternMatch.Clause clause = match.clause();
    if (clause.order().get(0).direction.isDescending()) {
      throw context.refuse(node, "a pattern reads rows in ascending time; remove DESC");
    }
    List<Integer> kept = keptColumns(clause);
    Relation input =
        context
            .appendOnly(match.getInput(), ImmutableBitSet.of(kept), "MATCH_RECOGNIZE")
            .atEventTime(kept.get(0), context.position(node), "ORDER BY of a pattern");
    EventTimePrecision.requireMillis(input.columns().get(kept.get(0)).type(), "a pattern");
    input.requireValues(kept, context.position(node));
    if (clause.order().size() == 1) {
      new TimePropertyChecker(input, context.position(node), context)
          .checkOrderBy("a pattern", RelationColumn.origins(input.select(clause.partitionKey())));
    }
    StoredColumns stored = new StoredColumns(input, kept);
    List<RelationColumn> terms =
        clause.pattern().terms().stream().map(it -> column(it, clause, input, context)).toList();
    String store =
        context.store(
            "pattern",
            signature(clause, input, terms, context) + "; columns " + stored.signature());
    List<Integer> key = clause.partitionKey().stream().map(kept::indexOf).toList();
    Stream<Row> matches =
        stored
            .rows()
            .keyBy(
                context.state().stepName(store, "key"), row -> row.select(key), RowFormat.INSTANCE)
            .inOrder(input.grace(), tieOrder(clause, kept, input))
            .late(context.lateTopic(), stored.lateFormat(store, context))
            .process(
                store, RowFormat.INSTANCE, matcher(clause, stored, context), RowFormat.INSTANCE);
    List<RelationColumn> columns = new ArrayList<>(terms);
    List<RexNode> results = new ArrayList<>();
    for (RelationColumn column : input.select(clause.partitionKey())) {
      results.add(new RexInputRef(columns.size(), column.type()));
      columns.add(column.withRole(RelationColumn.Role.VALUE));
    }
    results.addAll(clause.measures());
    return Optional.of(
        ProjectTranslator.apply(
            ResultIsolator.isolate(store, Relation.of(matches, columns, 0).withTies(input.ties())),
            results,
            match.getRowType().getFieldNames(),
            needed,
            context));
  }

  /** Returns the input columns that the pattern reads, beginning with the event time. */
  private static List<Integer> keptColumns(PatternMatch.Clause clause) {
    Set<Integer> kept = new LinkedHashSet<>(RelCollations.ordinals(clause.order()));
    kept.addAll(clause.partitionKey());
    clause.arguments().forEach(it -> kept.addAll(RelOptUtil.InputFinder.bits(it).asList()));
    return List.copyOf(kept);
  }

  private static PatternMatcher matcher(
      PatternMatch.Clause clause, StoredColumns stored, TranslationContext context) {
    return new PatternMatcher(
        clause.pattern(),
        clause.arguments().stream().map(it -> stored.compile(it, context)).toList(),
        clause.conditions().stream().map(context.expressions()::compile).toList());
  }

  private static Comparator<Row> tieOrder(
      PatternMatch.Clause clause, List<Integer> kept, Relation input) {
    Comparator<@Nullable Object> values = Comparator.nullsFirst(SqlValues::compare);
    Comparator<Row> order = Comparator.comparingInt(row -> 0);
    for (RelFieldCollation column : clause.order()) {
      if (ValueKind.of(input.columns().get(column.getFieldIndex()).type()).isNested()) {
        throw ScriptPosition.UNKNOWN.refuse(
            "ARRAY, MAP and ROW values have no order; order by a scalar column");
      }
      int index = kept.indexOf(column.getFieldIndex());
      Comparator<Row> ascending =
          (left, right) -> values.compare(left.get(index), right.get(index));
      order =
          order.thenComparing(column.direction.isDescending() ? ascending.reversed() : ascending);
    }
    return order;
  }

  private static RelationColumn column(
      PatternTerm term, PatternMatch.Clause clause, Relation input, TranslationContext context) {
    if (term.kind() == PatternTerm.Kind.MATCH_TIME) {
      return new RelationColumn("", term.type(), "MATCH_ROWTIME()", RelationColumn.Role.EVENT_TIME);
    }
    String origin =
        term.kind()
            + "("
            + variable(clause, term.variable())
            + ": "
            + context.origin(clause.arguments().get(term.argument()), input.columns())
            + (term.offset() == 0 ? ")" : ", " + term.offset() + ")");
    return new RelationColumn(
        "",
        term.type(),
        term.lag() == 0 ? origin : "PREV(" + origin + ", " + term.lag() + ")",
        RelationColumn.Role.VALUE,
        input.windowSource(clause.arguments().get(term.argument())));
  }

  private static String variable(PatternMatch.Clause clause, int index) {
    return index < 0 ? "*" : clause.pattern().program().variables().get(index);
  }

  private static String signature(
      PatternMatch.Clause clause,
      Relation input,
      List<RelationColumn> terms,
      TranslationContext context) {
    PatternDefinition pattern = clause.pattern();
    return String.join(
        "; ",
        "keys " + input.signature(clause.partitionKey()),
        "pattern " + pattern.program().text(),
        "within " + Duration.ofMillis(pattern.withinMs()),
        "skip " + pattern.skip().kind() + " " + variable(clause, pattern.skip().variable()),
        "conditions " + clause.conditions().stream().map(it -> context.origin(it, terms)).toList(),
        "values " + terms.stream().map(RelationColumn::origin).toList(),
        "grace " + input.grace());
  }
}
