package io.escrowmq.sql.plan;

import io.escrowmq.sql.script.ScriptDefects;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;
import org.apache.calcite.sql.SqlSelect;
import org.apache.calcite.sql.SqlUtil;
import org.apache.calcite.sql.util.SqlShuttle;
import org.apache.calcite.sql.validate.SqlValidatorScope;
import org.apache.calcite.sql.validate.SqlValidatorUtil;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the names in QUALIFY that are both an input column and an alias of the SELECT list, for
 * which Calcite always takes the alias. A name that could mean either is a defect.
 */
final class QualifyNameResolver extends SqlShuttle {
  private final QueryValidator validator;
  private final SqlSelect select;
  private final SqlValidatorScope input;
  private final ScriptDefects defects;
  private boolean inAggregate;
  private @Nullable SqlNode overFunction;

  QualifyNameResolver(QueryValidator validator, SqlSelect select, ScriptDefects defects) {
    this.validator = validator;
    this.select = select;
    this.input = validator.getWhereScope(select);
    this.defects = defects;
  }

  @Override
  public @Nullable SqlNode visit(SqlCall call) {
    if (call.getKind() == SqlKind.OVER) {
      overFunction = call.operand(0);
    }
    boolean outer = inAggregate;
    inAggregate |=
        !call.equals(overFunction)
            && (call.getOperator().isAggregator() || call.getKind() == SqlKind.FILTER);
    SqlNode resolved = super.visit(call);
    inAggregate = outer;
    return resolved;
  }

  @Override
  public SqlNode visit(SqlIdentifier name) {
    SqlNode aliased = name.isSimple() ? hidingExpression(name) : null;
    if (aliased == null) {
      return name;
    }
    boolean isTotal = containsAggregate(aliased);
    if (isTotal && inAggregate) {
      return input.fullyQualify(name).identifier;
    }
    // After GROUP BY, an input column can be read only in an aggregate or as part of a key.
    SqlNodeList group = select.getGroup();
    if (group == null ? !isTotal : inAggregate || mentions(group, name)) {
      defects.add(
          ScriptPosition.of(name),
          "in QUALIFY, %s is ambiguous, because it is both an input column and an alias; write the table's name before the column, as in t.%1$s, or choose another alias"
              .formatted(name));
    }
    return name;
  }

  /** Returns the selected expression that has the name of a different input column, if any. */
  private @Nullable SqlNode hidingExpression(SqlIdentifier name) {
    var tables =
        input.findQualifyingTableNames(
            name.getSimple(), name, validator.getCatalogReader().nameMatcher());
    return select.getSelectList().stream()
        .filter(it -> !tables.isEmpty() && name.getSimple().equals(SqlValidatorUtil.alias(it)))
        .map(SqlUtil::stripAs)
        .filter(it ->
            !(hasName(it, name)
                && it instanceof SqlIdentifier column
                && (column.isSimple()
                    || (column.names.size() == 2 && tables.containsKey(column.names.get(0))))))
        .findFirst()
        .orElse(null);
  }

  private boolean containsAggregate(SqlNode expression) {
    if (expression instanceof SqlNodeList list) {
      return list.stream().anyMatch(this::containsAggregate);
    }
    return expression instanceof SqlCall call
        && call.getKind() != SqlKind.OVER
        && (call.getOperator().isAggregator()
            || call.getOperandList().stream().anyMatch(this::containsAggregate));
  }

  private static boolean mentions(List<SqlNode> expressions, SqlIdentifier name) {
    return expressions.stream()
        .anyMatch(it ->
            (it instanceof SqlIdentifier column && column.names.contains(name.getSimple()))
                || (it instanceof SqlNodeList list && mentions(list, name))
                || (it instanceof SqlCall call && mentions(call.getOperandList(), name)));
  }

  private static boolean hasName(SqlNode node, SqlIdentifier name) {
    return name.getSimple().equals(SqlValidatorUtil.alias(node));
  }
}
