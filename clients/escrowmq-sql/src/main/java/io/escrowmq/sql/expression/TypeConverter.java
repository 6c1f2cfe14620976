package io.escrowmq.sql.expression;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.type.SqlTypeUtil;
import org.jspecify.annotations.Nullable;

/**
 * The implicit conversions of INSERT, UNION ALL, CASE and function arguments, which never round a
 * decimal or a time.
 */
public final class TypeConverter {
  private TypeConverter() {}

  /**
   * Returns an expression that converts {@code value} to the type {@code to}. Throws {@link
   * IllegalArgumentException} if the conversion needs an explicit CAST.
   */
  public static Expression assign(Expression value, RelDataType from, RelDataType to) {
    if (ValueKind.of(from) == ValueKind.NULL || SqlTypeUtil.equalSansNullability(from, to)) {
      return value;
    }
    if (ValueKind.of(from).isNumber() && ValueKind.of(to).isNumber()) {
      return number(value, from, to);
    }
    if (ValueKind.of(from) != ValueKind.of(to)) {
      throw mismatch(from, to);
    }
    return switch (ValueKind.of(to)) {
      case STRING -> BoundCall.map(value, (String text) -> SqlValues.varchar(text, to));
      case TIMESTAMP -> {
        if (from.getPrecision() > to.getPrecision()) {
          throw lossy(from, to, "truncate");
        }
        yield value;
      }
      case ARRAY -> array(value, element(from.getComponentType(), to.getComponentType()));
      case MAP -> map(value, element(from.getValueType(), to.getValueType()));
      case ROW -> BoundCall.<Row>map(value, row(from, to)::apply);
      default -> value;
    };
  }

  /**
   * Returns the conversion for the elements of an array or map. The returned expression expects the
   * element as the only value of a row.
   */
  private static Expression element(@Nullable RelDataType from, @Nullable RelDataType to) {
    return assign(row -> row.get(0), requireNonNull(from), requireNonNull(to));
  }

  private static Expression number(Expression value, RelDataType from, RelDataType to) {
    if (ValueKind.of(to) == ValueKind.DOUBLE) {
      return BoundCall.map(value, (Number number) -> number.doubleValue());
    }
    if (ValueKind.of(from) == ValueKind.DOUBLE || from.getScale() > to.getScale()) {
      throw lossy(from, to, "round");
    }
    return BoundCall.map(value, number -> SqlValues.exact(SqlValues.toDecimal(number), to));
  }

  private static Expression array(Expression value, Expression element) {
    return BoundCall.map(
        value,
        (List<?> list) -> {
          List<@Nullable Object> converted = new ArrayList<>();
          list.forEach(it -> converted.add(element.evaluate(Row.of(it))));
          return converted;
        });
  }

  private static Expression map(Expression value, Expression element) {
    return BoundCall.map(
        value,
        (Map<String, ?> map) -> {
          Map<String, @Nullable Object> converted = new TreeMap<>();
          map.forEach((key, it) -> converted.put(key, element.evaluate(Row.of(it))));
          return converted;
        });
  }

  /** Converts the fields of a row by position. */
  public static Function<Row, Row> row(RelDataType from, RelDataType to) {
    if (from.getFieldCount() != to.getFieldCount()) {
      throw mismatch(from, to);
    }
    return ExpressionCompiler.rowOf(
        from.getFieldList().stream()
            .map(it ->
                assign(
                    row -> row.get(it.getIndex()),
                    it.getType(),
                    to.getFieldList().get(it.getIndex()).getType()))
            .toList());
  }

  private static IllegalArgumentException lossy(RelDataType from, RelDataType to, String verb) {
    return new IllegalArgumentException(
        "%s would lose decimal places as %s; %s it with CAST(... AS %2$s)"
            .formatted(SqlTypes.name(from), SqlTypes.name(to), verb));
  }

  private static IllegalArgumentException mismatch(RelDataType from, RelDataType to) {
    return new IllegalArgumentException(
        "expected "
            + SqlTypes.name(to)
            + ", but found "
            + SqlTypes.name(from)
            + "; convert the value with CAST");
  }
}
