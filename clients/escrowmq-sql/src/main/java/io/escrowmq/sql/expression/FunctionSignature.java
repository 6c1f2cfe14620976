package io.escrowmq.sql.expression;

import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlCallBinding;
import org.apache.calcite.sql.type.SqlReturnTypeInference;

/**
 * The parameters of a function, such as {@code STRING, INTEGER?}. A parameter is a {@link
 * ValueKind}, NUMBER, ANY, or several of these separated by {@code |}. The suffix {@code ?} makes a
 * parameter optional, and {@code ...} repeats the last parameter.
 */
record FunctionSignature(String name, List<String> parameters) {
  static FunctionSignature of(String name, String parameters) {
    return new FunctionSignature(
        name, parameters.isEmpty() ? List.of() : List.of(parameters.split(", ", -1)));
  }

  /**
   * Wraps Calcite's inference of the result type, so that a call whose argument types do not fit
   * this signature is rejected first.
   */
  SqlReturnTypeInference checking(SqlReturnTypeInference result) {
    return binding -> {
      List<RelDataType> types = binding.collectOperandTypes();
      ScriptPosition position =
          binding instanceof SqlCallBinding parsed
              ? ScriptPosition.of(parsed.getCall())
              : ScriptPosition.UNKNOWN;
      boolean accepted = accepts(types);
      RelDataType type = accepted ? result.inferReturnType(binding) : null;
      if (type == null) {
        String expected =
            accepted
                ? "values of one type"
                : "("
                    + String.join(", ", parameters)
                        .replace("|", " or ")
                        .replaceAll("(\\w+)\\?", "[$1]")
                    + ")";
        throw position.refuse(
            name
                + " takes "
                + expected
                + ", not "
                + types.stream().map(SqlTypes::name).collect(joining(", ", "(", ")"))
                + "; check the arguments, or convert one with CAST");
      }
      return SqlTypes.nullable(type);
    };
  }

  private boolean accepts(List<RelDataType> types) {
    long required = parameters.stream().filter(it -> !it.endsWith("?")).count();
    boolean repeats = parameters.stream().anyMatch(it -> it.endsWith("..."));
    return types.size() >= required
        && (repeats || types.size() <= parameters.size())
        && IntStream.range(0, types.size())
            .allMatch(i ->
                accepts(
                    parameters.get(Math.min(i, parameters.size() - 1)),
                    ValueKind.of(types.get(i))));
  }

  private static boolean accepts(String parameter, ValueKind kind) {
    return kind == ValueKind.NULL
        || parameter.startsWith("ANY")
        || parameter.contains(kind.name())
        || (parameter.contains("NUMBER") && kind.isNumber());
  }
}
