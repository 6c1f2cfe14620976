package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.sql.row.ValueKind;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.time.temporal.TemporalUnit;
import java.util.List;
import java.util.function.ToLongFunction;
import org.apache.calcite.rel.type.RelDataType;

/**
 * Functions of times and dates. Calendar fields use the script's time zone; no function reads a
 * clock.
 */
final class TimeFunctions {
  /** Converts between the values of a TIMESTAMP or DATE operand and calendar times. */
  record Calendar(boolean isDate, ZoneId zone) {
    static Calendar of(BoundCall call, int operand, boolean needsZone) {
      if (!call.kind(operand).isTime()) {
        throw call.refuseTypes();
      }
      boolean isDate = call.kind(operand) == ValueKind.DATE;
      return new Calendar(isDate, needsZone && !isDate ? call.zone() : ZoneOffset.UTC);
    }

    ZonedDateTime time(Object value) {
      return isDate
          ? LocalDate.ofEpochDay((Long) value).atStartOfDay(zone)
          : Timestamps.inZone(value, zone);
    }

    Object value(ZonedDateTime time, RelDataType type) {
      if (isDate) {
        if (!time.toLocalTime().equals(LocalTime.MIDNIGHT)) {
          throw new IllegalArgumentException(
              "a DATE changes only by whole days; CAST it to TIMESTAMP(3)");
        }
        return Timestamps.checkedDate(time.toLocalDate().toEpochDay());
      }
      Object value = Timestamps.value(time.toInstant(), type);
      if (!Timestamps.instant(value).equals(time.toInstant())) {
        throw new IllegalArgumentException(
            "the result has more decimal places than "
                + SqlTypes.name(type)
                + "; CAST the time to a higher precision first");
      }
      return value;
    }
  }

  private TimeFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("EXTRACT", call -> extract(call, call.constant(0), 1));
    for (String field :
        List.of(
            "YEAR",
            "QUARTER",
            "MONTH",
            "WEEK",
            "DAYOFYEAR",
            "DAYOFMONTH",
            "DAYOFWEEK",
            "HOUR",
            "MINUTE",
            "SECOND")) {
      functions.define(field, "TIMESTAMP|DATE", SqlTypes.BIGINT, call -> extract(call, field, 0));
    }
    functions.implement("TIMESTAMPADD", call -> add(call, 2, 1, unit(call.constant(0)), 1));
    functions.implement("TIMESTAMPDIFF", TimeFunctions::difference);

    functions.define(
        "PROCTIME",
        "",
        SqlTypes.TIMESTAMP,
        call -> {
          throw call.refuse(
              "PROCTIME() has no value, and is only for FOR SYSTEM_TIME AS OF; use a column with METADATA FROM 'arrived'");
        });
  }

  private static Expression extract(BoundCall call, String name, int operand) {
    ToLongFunction<ZonedDateTime> field =
        switch (name) {
          case "YEAR" -> ZonedDateTime::getYear;
          case "QUARTER" -> it -> it.get(IsoFields.QUARTER_OF_YEAR);
          case "MONTH" -> ZonedDateTime::getMonthValue;
          case "WEEK" -> it -> it.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR);
          case "DOY", "DAYOFYEAR" -> ZonedDateTime::getDayOfYear;
          case "DAY", "DAYOFMONTH" -> ZonedDateTime::getDayOfMonth;
          case "DOW", "DAYOFWEEK" -> it -> it.getDayOfWeek().plus(1).getValue();
          case "ISODOW" -> it -> it.getDayOfWeek().getValue();
          case "HOUR" -> ZonedDateTime::getHour;
          case "MINUTE" -> ZonedDateTime::getMinute;
          case "SECOND" -> ZonedDateTime::getSecond;
          case "EPOCH" -> ZonedDateTime::toEpochSecond;
          default ->
              throw call.refuse(
                  "the field "
                      + name
                      + " is not supported; use YEAR, QUARTER, MONTH, WEEK, DAY, DOY, DOW, ISODOW, HOUR, MINUTE, SECOND or EPOCH");
        };
    Calendar calendar = Calendar.of(call, operand, !name.equals("EPOCH") && !name.equals("SECOND"));
    return BoundCall.map(call.operand(operand), value -> field.applyAsLong(calendar.time(value)));
  }

  private static TemporalUnit unit(String name) {
    return switch (name) {
      case "YEAR", "MONTH", "WEEK", "DAY", "HOUR", "MINUTE", "SECOND" ->
          ChronoUnit.valueOf(name + "S");
      case "QUARTER" -> IsoFields.QUARTER_YEARS;
      case "MILLISECOND" -> ChronoUnit.MILLIS;
      case "MICROSECOND" -> ChronoUnit.MICROS;
      case "NANOSECOND" -> ChronoUnit.NANOS;
      default ->
          throw new IllegalArgumentException(
              "the unit "
                  + name
                  + " is not supported; use YEAR, QUARTER, MONTH, WEEK, DAY, HOUR, MINUTE, SECOND, MILLISECOND, MICROSECOND or NANOSECOND");
    };
  }

  /** Implements a time plus or minus an interval. */
  static Expression addInterval(BoundCall call, int sign) {
    int time = call.kind(0).isTime() ? 0 : 1;
    return add(
        call,
        time,
        1 - time,
        call.kind(1 - time) == ValueKind.MONTHS ? ChronoUnit.MONTHS : ChronoUnit.MILLIS,
        sign);
  }

  private static Expression add(BoundCall call, int time, int amount, TemporalUnit unit, int sign) {
    if (call.kind(time) != ValueKind.of(call.resultType())) {
      throw call.refuseTypes();
    }
    Calendar calendar = Calendar.of(call, time, unit.isDateBased());
    long unitMs = unit.getDuration().toMillis() * sign;
    if (!calendar.isDate() && unit.equals(ChronoUnit.MILLIS) && call.isConstant(amount)) {
      // Refuses a fraction of a second that would fail every row.
      calendar.value(
          calendar.time(Long.parseLong(call.constant(amount)) % 1_000), call.resultType());
    }
    if (!calendar.isDate()
        && unit.isTimeBased()
        && unitMs != 0
        && call.type(time).getPrecision() == SqlTypes.MILLIS_PRECISION) {
      return BoundCall.combine(
          call.operand(time),
          call.operand(amount),
          (Long value, Long count) ->
              Timestamps.checked(Math.addExact(value, Math.multiplyExact(count, unitMs))));
    }
    return BoundCall.combine(
        call.operand(time),
        call.operand(amount),
        (Object value, Long count) ->
            calendar.value(calendar.time(value).plus(count * sign, unit), call.resultType()));
  }

  private static Expression difference(BoundCall call) {
    if (call.kind(1) != call.kind(2)) {
      throw call.refuseTypes();
    }
    TemporalUnit unit = unit(call.constant(0));
    Calendar calendar = Calendar.of(call, 1, unit.isDateBased());
    return BoundCall.combine(
        call.operand(1),
        call.operand(2),
        (from, to) ->
            SqlValues.integer(
                unit.between(calendar.time(from), calendar.time(to)), call.resultType()));
  }

  /** Implements FLOOR and CEIL of a time TO a unit. */
  static Expression truncate(BoundCall call, boolean up) {
    String name = call.constant(1);
    TemporalUnit unit = unit(name);
    Calendar calendar = Calendar.of(call, 0, unit.getDuration().toHours() > 0);
    return call.unary(value -> {
      ZonedDateTime time = calendar.time(value);
      ZonedDateTime start = startOf(time, name, unit);
      return calendar.value(
          up && start.isBefore(time) ? startOf(start.plus(1, unit), name, unit) : start,
          call.resultType());
    });
  }

  private static ZonedDateTime startOf(ZonedDateTime time, String name, TemporalUnit unit) {
    if (unit.isTimeBased()) {
      return time.truncatedTo(unit);
    }
    LocalDate day = time.toLocalDate();
    LocalDate first =
        switch (name) {
          case "YEAR" -> day.withDayOfYear(1);
          case "QUARTER" -> day.with(IsoFields.DAY_OF_QUARTER, 1);
          case "MONTH" -> day.withDayOfMonth(1);
          case "WEEK" -> day.with(DayOfWeek.MONDAY);
          default -> day;
        };
    return first.atStartOfDay(time.getZone());
  }
}
