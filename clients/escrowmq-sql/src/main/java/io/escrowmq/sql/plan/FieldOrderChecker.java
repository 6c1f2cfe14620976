package io.escrowmq.sql.plan;

import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rel.core.Union;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexFieldAccess;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexOver;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.sql.SqlKind;

/**
 * Detects a column or a field of a ROW whose name the target has at another position. That is
 * usually a mistake, because SQL matches columns and fields by position.
 */
public final class FieldOrderChecker {
  private final ScriptPosition position;
  private final BiConsumer<ScriptPosition, String> reports;

  public FieldOrderChecker(ScriptPosition position, BiConsumer<ScriptPosition, String> reports) {
    this.position = position;
    this.reports = reports;
  }

  public void checkColumns(List<String> selected, List<String> targets, String table) {
    checkNames(
        selected,
        targets,
        table,
        "columns are assigned by position, so %s goes into the column %s of %s; reorder the columns, or write AS %2$s");
  }

  /** Checks the nested fields of a query whose columns have the names of their target columns. */
  public void checkInsert(PlannedQuery query, RelDataType table) {
    for (int i = 0; i < query.names().size(); i++) {
      RelDataTypeField target = table.getField(query.names().get(i), true, false);
      if (target != null) {
        checkValue(
            RexInputRef.of(i, query.root().getRowType()),
            query.root(),
            target.getType(),
            target.getName());
      }
    }
  }

  /** Checks each UNION ALL of a query, and the expressions that combine or convert ROW values. */
  public void checkQuery(RelNode node) {
    for (RelNode input : node.getInputs()) {
      checkQuery(input);
      if (node instanceof Union) {
        List<String> names = node.getRowType().getFieldNames();
        checkColumns(input.getRowType().getFieldNames(), names, "UNION ALL");
        checkInsert(new PlannedQuery(input, names), node.getRowType());
      }
    }
    node.accept(
        new RexShuttle() {
          @Override
          public RexNode visitCall(RexCall call) {
            checkCall(call);
            return super.visitCall(call);
          }

          @Override
          public RexNode visitOver(RexOver call) {
            checkCall(call);
            return super.visitOver(call);
          }
        });
  }

  private void checkCall(RexCall call) {
    if (call.isA(SqlKind.ROW)) {
      return;
    }
    RelDataType target = element(call.getType());
    for (RexNode operand : call.getOperands()) {
      target = target.isStruct() ? target : element(operand.getType());
      checkType(operand.getType(), target, call.getOperator().getName());
    }
  }

  /** The fields of a ROW constructor have no names, so the names of its arguments are compared. */
  private void checkValue(RexNode value, RelNode input, RelDataType target, String path) {
    if (value instanceof RexInputRef column && input instanceof Project project) {
      checkValue(project.getProjects().get(column.getIndex()), project.getInput(), target, path);
    } else if (value.isA(SqlKind.ARRAY_VALUE_CONSTRUCTOR)) {
      ((RexCall) value).getOperands().forEach(it -> checkValue(it, input, element(target), path));
    } else if (value.isA(SqlKind.ROW) && haveEqualWidth(value.getType(), target)) {
      List<RexNode> arguments = ((RexCall) value).getOperands();
      checkFields(arguments.stream().map(it -> name(it, input)).toList(), target, path);
      target
          .getFieldList()
          .forEach(it ->
              checkValue(
                  arguments.get(it.getIndex()), input, it.getType(), path + "." + it.getName()));
    } else {
      checkType(value.getType(), target, path);
    }
  }

  private static String name(RexNode value, RelNode input) {
    if (value instanceof RexInputRef column) {
      return input.getRowType().getFieldNames().get(column.getIndex());
    }
    return value instanceof RexFieldAccess access ? access.getField().getName() : "";
  }

  private void checkType(RelDataType source, RelDataType target, String path) {
    RelDataType from = element(source);
    RelDataType to = element(target);
    if (haveEqualWidth(from, to)) {
      checkFields(from.getFieldNames(), to, path);
      to.getFieldList()
          .forEach(it ->
              checkType(
                  from.getFieldList().get(it.getIndex()).getType(),
                  it.getType(),
                  path + "." + it.getName()));
    }
  }

  private static boolean haveEqualWidth(RelDataType from, RelDataType to) {
    return from.isStruct() && to.isStruct() && from.getFieldCount() == to.getFieldCount();
  }

  /** Returns the type inside any arrays and maps. */
  private static RelDataType element(RelDataType type) {
    RelDataType inner =
        type.getComponentType() != null ? type.getComponentType() : type.getValueType();
    return inner == null ? type : element(inner);
  }

  private void checkFields(List<String> fields, RelDataType target, String path) {
    checkNames(
        fields,
        target.getFieldNames(),
        path,
        "the fields of a ROW are assigned by position, so %s goes into the field %s of %s; give the fields the same order on both sides");
  }

  private void checkNames(List<String> names, List<String> targets, String path, String message) {
    for (int i = 0; names.size() == targets.size() && i < names.size(); i++) {
      int namesake = targets.indexOf(names.get(i));
      if (namesake >= 0 && !names.get(namesake).equals(names.get(i))) {
        reports.accept(position, message.formatted(names.get(i), targets.get(i), path));
      }
    }
  }
}
