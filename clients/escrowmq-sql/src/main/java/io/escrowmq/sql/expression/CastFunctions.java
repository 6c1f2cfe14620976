package io.escrowmq.sql.expression;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.InvalidScriptException;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.Function;
import org.apache.calcite.avatica.util.ByteString;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.type.SqlTypeName;

/** CAST and TRY_CAST. */
final class CastFunctions {

  private CastFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("CAST", call -> call.unary(conversion(call)));
    functions.implement(
        "TRY_CAST",
        call -> {
          BoundCall.Unary<Object> conversion = conversion(call);
          return call.unary(value -> {
            try {
              return conversion.apply(value);
            } catch (IllegalArgumentException e) {
              return null;
            }
          });
        });
  }

  private static BoundCall.Unary<Object> conversion(BoundCall call) {
    RelDataType target = call.resultType();
    ValueKind to = ValueKind.of(target);
    if (call.kind(0) == ValueKind.NULL) {
      return value -> value;
    } else if (to == ValueKind.STRING) {
      return toText(call);
    } else if (call.kind(0) == ValueKind.STRING) {
      return parser(call);
    } else if (to.isNumber()) {
      return toNumber(call);
    } else if (to == call.kind(0) && to != ValueKind.TIMESTAMP) {
      Expression assigned = TypeConverter.assign(row -> row.get(0), call.type(0), target);
      return value -> assigned.evaluate(Row.of(value));
    }
    return betweenTimes(call);
  }

  private static BoundCall.Unary<Object> toText(BoundCall call) {
    RelDataType target = call.resultType();
    Function<Object, String> printer = printer(call);
    boolean truncates = target.getPrecision() >= 0 && !call.kind(0).isNumber();
    return value ->
        fit(
            truncates
                ? StringFunctions.slice(printer.apply(value), 0, target.getPrecision())
                : printer.apply(value),
            target);
  }

  /** Checks the length of a string, and pads a CHAR(n) with spaces. */
  private static String fit(String text, RelDataType type) {
    SqlValues.varchar(text, type);
    return type.getSqlTypeName() == SqlTypeName.CHAR
        ? text + " ".repeat(type.getPrecision() - text.codePointCount(0, text.length()))
        : text;
  }

  private static Function<Object, String> printer(BoundCall call) {
    RelDataType type = call.type(0);
    return switch (call.kind(0)) {
      case BOOLEAN -> value -> (Boolean) value ? "TRUE" : "FALSE";
      case BYTES -> value -> ScalarText.decode(((ByteString) value).getBytes());
      case TIMESTAMP -> {
        ZoneId zone = call.zone();
        DateTimeFormatter format =
            DateTimeFormatter.ofPattern(
                "uuuu-MM-dd HH:mm:ss"
                    + (type.getPrecision() == 0 ? "" : "." + "S".repeat(type.getPrecision())),
                Locale.ROOT);
        yield value -> format.format(Timestamps.inZone(value, zone));
      }
      case INTEGER, DECIMAL, DOUBLE, STRING, DATE -> value -> ScalarText.ISO.print(value, type);
      default -> throw unsupported(call);
    };
  }

  /** Returns the conversion of a string to the type of the call. */
  static BoundCall.Unary<Object> parser(BoundCall call) {
    RelDataType target = call.resultType();
    ScalarText scalars = call.scalarText();
    return switch (ValueKind.of(target)) {
      case STRING -> value -> fit((String) value, target);
      case DECIMAL -> value -> SqlValues.rounded(ScalarText.parseNumber((String) value), target);
      case BYTES -> value -> new ByteString(((String) value).getBytes(UTF_8));
      case TIMESTAMP -> value -> Timestamps.parse(((String) value).strip(), scalars.zone(), target);
      case BOOLEAN, INTEGER, DOUBLE, DATE -> value -> scalars.parse((String) value, target);
      default -> throw unsupported(call);
    };
  }

  private static BoundCall.Unary<Object> toNumber(BoundCall call) {
    RelDataType target = call.resultType();
    if (!call.kind(0).isNumber()) {
      throw unsupported(call);
    }
    if (ValueKind.of(target) == ValueKind.DOUBLE) {
      return value -> ((Number) value).doubleValue();
    }
    return value -> SqlValues.rounded(SqlValues.toDecimal(value), target);
  }

  private static BoundCall.Unary<Object> betweenTimes(BoundCall call) {
    if (!call.kind(0).isTime() || !ValueKind.of(call.resultType()).isTime()) {
      throw unsupported(call);
    }
    if (call.kind(0) == ValueKind.of(call.resultType())) {
      return value -> Timestamps.value(Timestamps.instant(value), call.resultType());
    }
    ZoneId zone = call.zone();
    if (call.kind(0) == ValueKind.DATE) {
      return value ->
          Timestamps.value(
              LocalDate.ofEpochDay((Long) value).atStartOfDay(zone).toInstant(), call.resultType());
    }
    return value -> Timestamps.inZone(value, zone).toLocalDate().toEpochDay();
  }

  private static InvalidScriptException unsupported(BoundCall call) {
    return call.refuse(
        SqlTypes.name(call.type(0))
            + " cannot be cast to "
            + SqlTypes.name(call.resultType())
            + "; use CASE, or for times TO_TIMESTAMP_LTZ, EXTRACT or DATE_FORMAT");
  }
}
