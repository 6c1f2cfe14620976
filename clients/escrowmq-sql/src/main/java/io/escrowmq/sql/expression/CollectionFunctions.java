package io.escrowmq.sql.expression;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/** Constructors and accessors of ARRAY, MAP and ROW values. */
final class CollectionFunctions {
  private CollectionFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("ROW", call -> ExpressionCompiler.rowOf(call.operands())::apply);
    functions.implement(
        "ARRAY",
        call ->
            ExpressionCompiler.rowOf(
                        call.operandsAs(requireNonNull(call.resultType().getComponentType())))
                    .andThen(Row::asList)
                ::apply);
    functions.implement("ITEM", CollectionFunctions::item);
    functions.define(
        "CARDINALITY",
        "ARRAY|MAP",
        SqlTypes.INT,
        call ->
            call.unary(
                it -> (long) (it instanceof List<?> list ? list.size() : ((Map<?, ?>) it).size())));
    functions.define(
        "ARRAY_CONTAINS", "ARRAY, ANY", SqlTypes.BOOLEAN, CollectionFunctions::contains);
  }

  /** Returns the element at an index from 0, or null if there is none. */
  static @Nullable Object element(List<?> list, long index) {
    return index >= 0 && index < list.size() ? list.get((int) index) : null;
  }

  private static Expression item(BoundCall call) {
    if (call.kind(0) == ValueKind.MAP && call.kind(1) == ValueKind.STRING) {
      return call.binary((Map<?, ?> map, String key) -> map.get(key));
    }
    if (call.kind(0) != ValueKind.ARRAY || call.kind(1) != ValueKind.INTEGER) {
      throw call.refuse("write array[1], map['key'] or row.field");
    }
    if (call.isConstant(1) && Long.parseLong(call.constant(1)) < 1) {
      throw call.refuse("the first element of an array has the index 1");
    }
    return call.binary((List<?> list, Long index) -> element(list, index - 1));
  }

  private static Expression contains(BoundCall call) {
    RelDataType element = call.type(0).getComponentType();
    if (element == null) {
      throw call.refuseTypes();
    }
    RelDataType common =
        Objects.requireNonNullElse(
            SqlTypes.FACTORY.leastRestrictive(List.of(element, call.type(1))), element);
    return BoundCall.combine(
        call.operandAs(0, SqlTypes.array(common)),
        call.operandAs(1, common),
        (List<?> list, Object value) -> list.contains(value));
  }
}
