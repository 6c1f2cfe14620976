package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.TypeConverter;
import io.escrowmq.sql.row.RowFormat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Union;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Translates UNION ALL. A result column is the event time, or a window bound, only if it has that
 * role in all inputs.
 */
final class UnionTranslator implements OperatorTranslator {
  private static final Predicate<String> IS_CONSTANT =
      Pattern.compile("'.*|-?\\d+|true|false").asMatchPredicate();

  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (!(node instanceof Union union)) {
      return Optional.empty();
    }
    List<Relation> inputs = new ArrayList<>();
    for (RelNode branch : union.getInputs()) {
      Relation input = context.appendOnly(branch, needed, "UNION ALL");
      input.requireValues(needed, context.position(branch));
      inputs.add(
          input.with(
              input
                  .rows()
                  .map(
                      TypeConverter.row(branch.getRowType(), union.getRowType()),
                      RowFormat.INSTANCE),
              input.columns()));
    }
    return inputs.stream().reduce((left, right) -> merge(left, right, union.getRowType()));
  }

  private static Relation merge(Relation left, Relation right, RelDataType type) {
    boolean sameWindows = Objects.equals(left.window(), right.window());
    List<RelationColumn> columns = new ArrayList<>();
    for (RelDataTypeField field : type.getFieldList()) {
      RelationColumn first = left.columns().get(field.getIndex());
      RelationColumn second = right.columns().get(field.getIndex());
      RelationColumn column =
          new RelationColumn(
              field.getName(),
              field.getType(),
              first.origin() + " | " + second.origin(),
              RelationColumn.Role.VALUE,
              RelationColumn.commonWindowSource(List.of(first, second)));
      columns.add(
          first.role() == second.role() && (sameWindows || !first.isOfWindow())
              ? column.withRole(first.role())
              : ofDifferentRoles(column, first, second));
    }
    return new Relation(
        left.rows().merge(right.rows()),
        columns,
        Math.max(left.graceMs(), right.graceMs()),
        sameWindows ? left.window() : null,
        null,
        ties(left, right, columns));
  }

  /** The results of two windowed inputs share their times, unless a constant tells them apart. */
  private static TimeTies ties(Relation left, Relation right, List<RelationColumn> columns) {
    TimeTies ties =
        left.ties()
            .renamed(left.columns(), columns)
            .and(right.ties().renamed(right.columns(), columns));
    if (!left.ties().atWindowEnds() && !right.ties().atWindowEnds()) {
      return ties;
    }
    List<List<String>> labels = new ArrayList<>();
    for (int i = 0; i < columns.size(); i++) {
      if (areDifferentConstants(left.columns().get(i), right.columns().get(i))) {
        labels.add(List.of(columns.get(i).origin()));
      }
    }
    return ties.and(new TimeTies(labels, true, ties.emission()));
  }

  /** The origin of a column lists its expression in each input of an earlier union. */
  private static boolean areDifferentConstants(RelationColumn left, RelationColumn right) {
    List<String> first = List.of(left.origin().split(" \\| ", -1));
    List<String> second = List.of(right.origin().split(" \\| ", -1));
    return Collections.disjoint(first, second)
        && first.stream().allMatch(IS_CONSTANT)
        && second.stream().allMatch(IS_CONSTANT);
  }

  private static RelationColumn ofDifferentRoles(
      RelationColumn column, RelationColumn first, RelationColumn second) {
    return first.isEventTime() && second.isEventTime()
        ? column.withRole(RelationColumn.Role.JOINED_TIME)
        : column;
  }
}
