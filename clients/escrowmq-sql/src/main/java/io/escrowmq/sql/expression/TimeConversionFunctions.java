package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.IsoTime;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.TimeZones;
import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.sql.row.ValueKind;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlOperatorBinding;

/** The functions that convert times from and to text, and from numbers. */
final class TimeConversionFunctions {
  private static final DateTimeFormatter LOCAL_TIME =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd HH:mm:ss")
          .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
          .toFormatter(Locale.ROOT);

  private TimeConversionFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.define(
        "DATE_FORMAT", "TIMESTAMP|DATE, STRING", SqlTypes.STRING, TimeConversionFunctions::format);
    functions.define(
        "TO_TIMESTAMP",
        "STRING, STRING?",
        binding -> functions.timeType(patternDigits(binding)),
        TimeConversionFunctions::toTimestamp);
    functions.define("TO_DATE", "STRING, STRING?", SqlTypes.DATE, TimeConversionFunctions::toDate);
    functions.define(
        "TO_TIMESTAMP_LTZ",
        "NUMBER, INTEGER",
        binding -> epochType(binding, functions),
        TimeConversionFunctions::fromEpoch);
    functions.define(
        "CONVERT_TZ",
        "STRING|TIMESTAMP, STRING, STRING",
        SqlTypes.STRING,
        TimeConversionFunctions::convertZone);
  }

  private static <T> Optional<T> secondOperand(SqlOperatorBinding binding, Class<T> type) {
    return binding.getOperandCount() == 2
            && binding.isOperandLiteral(1, false)
            && !binding.isOperandNull(1, false)
        ? Optional.ofNullable(binding.getOperandLiteralValue(1, type))
        : Optional.empty();
  }

  private static int patternDigits(SqlOperatorBinding binding) {
    return secondOperand(binding, String.class)
        .map(TimePatternCompiler::fractionDigits)
        .orElse(SqlTypes.MAX_TIME_PRECISION);
  }

  private static Expression format(BoundCall call) {
    DateTimeFormatter format = TimePatternCompiler.printer(call.constant(1));
    TimeFunctions.Calendar calendar = TimeFunctions.Calendar.of(call, 0, true);
    TimePatternCompiler.falseUtcLabel(call.constant(1), calendar.zone()).ifPresent(call::addDefect);
    return call.unary(value -> format.format(calendar.time(value)));
  }

  private static Expression toTimestamp(BoundCall call) {
    ZoneId zone = call.zone();
    if (call.size() == 1) {
      return call.unary(CastFunctions.parser(call));
    }
    Function<String, Instant> parser = TimePatternCompiler.timeParser(call.constant(1), zone);
    TimePatternCompiler.falseUtcLabel(call.constant(1), zone).ifPresent(call::addDefect);
    TimePatternCompiler.ambiguousWeek(call.constant(1)).ifPresent(call::addWarning);
    return call.unary((String text) -> Timestamps.value(parser.apply(text), call.resultType()));
  }

  private static Expression toDate(BoundCall call) {
    Function<String, LocalDate> parser =
        call.size() == 1
            ? text -> Timestamps.parseDateAndTime(text.strip()).toLocalDate()
            : TimePatternCompiler.dateParser(call.constant(1));
    return call.unary((String text) -> Timestamps.checkedDate(parser.apply(text).toEpochDay()));
  }

  private static RelDataType epochType(SqlOperatorBinding binding, FunctionRegistry functions) {
    int unitDigits = secondOperand(binding, BigDecimal.class).map(BigDecimal::intValue).orElse(0);
    RelDataType number = binding.getOperandType(0);
    RelDataType type =
        functions.timeType(
            ValueKind.of(number) == ValueKind.DOUBLE
                ? SqlTypes.MAX_TIME_PRECISION
                : unitDigits + number.getScale());
    return unitDigits > type.getPrecision()
        ? SqlTypes.timestamp(Math.min(unitDigits, SqlTypes.MAX_TIME_PRECISION))
        : type;
  }

  private static Expression fromEpoch(BoundCall call) {
    if (!call.constant(1).matches("[0369]")) {
      throw call.refuse(
          "the precision must be 0 for seconds, 3 for milliseconds, 6 for microseconds or 9 for nanoseconds");
    }
    int shift = SqlTypes.MILLIS_PRECISION - Integer.parseInt(call.constant(1));
    return call.unary(number ->
        shift == 0 && number instanceof Long millis
            ? Timestamps.checked(millis)
            : Timestamps.ofEpoch(
                SqlValues.toDecimal(number).scaleByPowerOfTen(shift), call.resultType()));
  }

  private static Expression convertZone(BoundCall call) {
    Expression instant =
        call.kind(0) == ValueKind.TIMESTAMP
            ? instantInScriptZone(call)
            : BoundCall.combine(call.operand(0), zone(call, 1), TimeConversionFunctions::instantIn);
    return BoundCall.combine(
        instant, zone(call, 2), (Instant time, ZoneId to) -> LOCAL_TIME.format(time.atZone(to)));
  }

  /**
   * A TIMESTAMP is an instant already, so any source zone but the script's would shift it twice.
   */
  private static Expression instantInScriptZone(BoundCall call) {
    ZoneId own = Objects.requireNonNullElse(call.scalarText().zone(), ZoneId.of("UTC"));
    if (!call.isConstant(1)
        || !TimeZones.parse(call.constant(1)).normalized().equals(own.normalized())) {
      throw call.refuse(
          "a TIMESTAMP is an instant, whose local time is in "
              + own
              + "; write CONVERT_TZ(ts, '"
              + own
              + "', zone), or read the local time of another zone as STRING");
    }
    return call.unary(Timestamps::instant);
  }

  private static Instant instantIn(String text, ZoneId zone) {
    IsoTime time = IsoTime.parse(text.strip());
    ZonedDateTime written = time.local().atZone(Objects.requireNonNullElse(time.zone(), zone));
    TimeZones.requireOffset(written.toLocalDateTime(), written.getOffset(), zone);
    return written.toInstant();
  }

  private static Expression zone(BoundCall call, int operand) {
    if (!call.isConstant(operand)) {
      return BoundCall.map(call.operand(operand), TimeZones::parseValue);
    }
    ZoneId zone = TimeZones.parse(call.constant(operand));
    return row -> zone;
  }
}
