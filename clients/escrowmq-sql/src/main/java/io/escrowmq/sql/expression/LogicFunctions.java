package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlTypes;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.calcite.sql.type.ReturnTypes;
import org.jspecify.annotations.Nullable;

/**
 * Three-valued logic and conditional expressions. Operands are evaluated from the left, and only as
 * far as needed.
 */
final class LogicFunctions {
  private LogicFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("AND", call -> connective(call.operands(), false));
    functions.implement("OR", call -> connective(call.operands(), true));
    functions.implement("NOT", call -> not(call.operand(0)));
    registerTest(functions, "NULL", null);
    registerTest(functions, "UNKNOWN", null);
    registerTest(functions, "TRUE", true);
    registerTest(functions, "FALSE", false);
    functions.implement("CASE", LogicFunctions::caseWhen);
    functions.define(
        "IF",
        "BOOLEAN, ANY, ANY",
        binding -> SqlTypes.FACTORY.leastRestrictive(binding.collectOperandTypes().subList(1, 3)),
        LogicFunctions::caseWhen);
    functions.define("COALESCE", "ANY...", ReturnTypes.LEAST_RESTRICTIVE, LogicFunctions::coalesce);
    functions.define("IFNULL", "ANY, ANY", ReturnTypes.LEAST_RESTRICTIVE, LogicFunctions::coalesce);
  }

  static Expression not(Expression operand) {
    return BoundCall.map(operand, (Boolean value) -> !value);
  }

  private static void registerTest(
      FunctionRegistry functions, String name, @Nullable Object expected) {
    functions.implement(
        "IS " + name, call -> row -> Objects.equals(call.operand(0).evaluate(row), expected));
    functions.implement(
        "IS NOT " + name, call -> row -> !Objects.equals(call.operand(0).evaluate(row), expected));
  }

  /**
   * Returns the OR of the operands if {@code deciding} is true, and otherwise their AND. The first
   * operand that equals {@code deciding} determines the result.
   */
  static Expression connective(List<Expression> operands, boolean deciding) {
    return row -> {
      boolean unknown = false;
      for (int i = 0; i < operands.size(); i++) {
        Object value = operands.get(i).evaluate(row);
        if (value == null) {
          unknown = true;
        } else if ((Boolean) value == deciding) {
          return deciding;
        }
      }
      return unknown ? null : Boolean.valueOf(!deciding);
    };
  }

  /**
   * Implements CASE and IF. The operands are pairs of a condition and a result, followed by the
   * ELSE result.
   */
  private static Expression caseWhen(BoundCall call) {
    int last = call.size() - 1;
    List<Expression> parts =
        IntStream.rangeClosed(0, last)
            .mapToObj(i ->
                i % 2 == 0 && i < last ? call.operand(i) : call.operandAs(i, call.resultType()))
            .toList();
    return row -> {
      for (int i = 0; i < last; i += 2) {
        if (parts.get(i).isTrue(row)) {
          return parts.get(i + 1).evaluate(row);
        }
      }
      return parts.get(last).evaluate(row);
    };
  }

  private static Expression coalesce(BoundCall call) {
    List<Expression> operands = call.operandsAs(call.resultType());
    return row -> {
      Object value = null;
      for (int i = 0; value == null && i < operands.size(); i++) {
        value = operands.get(i).evaluate(row);
      }
      return value;
    };
  }
}
