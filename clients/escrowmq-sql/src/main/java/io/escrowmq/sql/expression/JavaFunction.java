package io.escrowmq.sql.expression;

import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.row.JavaValues;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.ValueKind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/** A scalar function that an application or a plug-in supplies. */
public record JavaFunction(
    String name,
    List<RelDataType> parameterTypes,
    RelDataType resultType,
    Function<List<@Nullable Object>, @Nullable Object> body) {
  String signature() {
    return parameterTypes.stream()
        .map(ValueKind::of)
        .map(it -> it.isNumber() ? "NUMBER" : it.name())
        .collect(joining(", "));
  }

  Expression bind(BoundCall call) {
    List<Expression> operands = new ArrayList<>();
    for (RelDataType type : parameterTypes) {
      operands.add(
          BoundCall.map(
              call.operandAs(operands.size(), type), value -> JavaValues.toJava(value, type)));
    }
    Function<Row, Row> arguments = ExpressionCompiler.rowOf(operands);
    return row -> invoke(arguments.apply(row));
  }

  private @Nullable Object invoke(Row arguments) {
    try {
      Object result = body.apply(arguments.asList());
      return result == null ? null : JavaValues.fromJava(result, resultType);
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("the function " + name + " failed: " + e, e);
    }
  }
}
