package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * JSON_VALUE. The planner turns its clauses into six operands: the document, the path, and for ON
 * EMPTY and ON ERROR each a keyword (NULL, ERROR, DEFAULT, or empty without the clause) and a value
 * of the result's type.
 */
final class JsonFunctions {
  private static final int ON_EMPTY = 2;
  private static final int ON_ERROR = 4;

  private JsonFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("JSON_VALUE", JsonFunctions::value);
  }

  private static Expression value(BoundCall call) {
    if (!Set.of(ValueKind.STRING, ValueKind.NULL).contains(call.kind(0))) {
      throw call.refuse(
          "JSON_VALUE reads a STRING, not "
              + SqlTypes.name(call.type(0))
              + "; declare the column as STRING");
    }
    ValueKind result = ValueKind.of(call.resultType());
    if (result.isNested() || result == ValueKind.BYTES) {
      throw call.refuse(
          "JSON_VALUE cannot return "
              + result
              + "; declare the JSON as a ROW with a field of that type");
    }
    Extractor extractor =
        new Extractor(
            JsonPath.parse(call.constant(1)),
            CastFunctions.parser(call),
            Clause.of(call, ON_EMPTY),
            Clause.of(call, ON_ERROR));
    return row ->
        call.operand(0).evaluate(row) instanceof String json ? extractor.extract(json, row) : null;
  }

  private record Clause(String keyword, Expression value) {
    static Clause of(BoundCall call, int operand) {
      return new Clause(call.constant(operand), call.operandAs(operand + 1, call.resultType()));
    }

    @Nullable Object handle(@Nullable String cause, Row row) {
      if (keyword.equals("ERROR")) {
        throw new IllegalArgumentException(cause);
      }
      return value.evaluate(row);
    }
  }

  private record Extractor(
      JsonPath path, BoundCall.Unary<Object> conversion, Clause onEmpty, Clause onError) {
    @Nullable Object extract(String json, Row row) {
      List<@Nullable String> found;
      try {
        found = path.find(json);
      } catch (IllegalArgumentException e) {
        return onError.handle(e.getMessage(), row);
      }
      return found.isEmpty()
          ? onEmpty.handle(
              "the JSON path finds no value; to accept that, remove ERROR ON EMPTY", row)
          : convert(found, row);
    }

    /**
     * A value that is present but unusable, such as the amount "1,50", becomes NULL only if the
     * script says so.
     */
    private @Nullable Object convert(List<@Nullable String> found, Row row) {
      try {
        if (found.size() > 1) {
          throw new IllegalArgumentException(
              "the JSON path finds " + found.size() + " values instead of one");
        }
        String text = found.get(0);
        return text == null ? null : conversion.apply(text);
      } catch (IllegalArgumentException e) {
        if (onError.keyword().isEmpty()) {
          throw new IllegalArgumentException(
              e.getMessage() + "; to get NULL instead, add NULL ON ERROR", e);
        }
        return onError.handle(e.getMessage(), row);
      }
    }
  }
}
