package io.escrowmq.job.worker.delivery;

import java.math.BigDecimal;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jdbi.v3.core.argument.Argument;
import org.jspecify.annotations.Nullable;

/**
 * A column of a destination's table, with the list of the script's types that the column stores
 * without loss.
 *
 * @param typeName the database's name of the type, in lower case
 */
record TargetColumn(String name, String typeName, Family family, int precision, int scale) {
  private static final Pattern DIGITS = Pattern.compile("\\w+\\((?:\\d+,)?(\\d+)\\)");
  private static final Pattern LONG_DECIMAL = Pattern.compile("DECIMAL\\((1[6-9]|[23]\\d),");

  /** PostgreSQL's driver reports a negative scale as a number above this maximum. */
  private static final int MAX_SCALE = 1_000;

  /** The scale of a MariaDB or MySQL {@code double} that is declared without decimal places. */
  private static final int UNLIMITED_DOUBLE_SCALE = 31;

  /**
   * The database types that convert values alike. They are recognized by name, because a JDBC type
   * also covers types that round or truncate, such as {@code money}, {@code name} and {@code year}.
   */
  enum Family {
    BOOLEAN("bool|boolean"),
    BITS("bit"),
    INTEGER("int[248]|(small|big)?serial|((tiny|small|medium|big)?int|integer)( unsigned)?"),
    DECIMAL("numeric|decimal( unsigned)?"),
    DOUBLE("float8|double( precision)?"),
    TEXT(
        "(tiny|medium|long|ci)?text|(var|bp)?char|character( varying| large object)?|varchar_ignorecase"),
    JSON("jsonb?"),
    /** Types that either store the meaning of a text or reject the text. */
    VALIDATED_TEXT("uuid|enum(\\(.*)?|xml|inet"),
    BYTES("bytea|varbinary|(tiny|medium|long)?blob|binary (varying|large object)"),
    DATE("date"),
    TIMESTAMP("timestamp|datetime"),
    ZONED_TIMESTAMP("timestamptz|timestamp with time zone"),
    OTHER(".*");

    private final Pattern names;

    Family(String names) {
      this.names = Pattern.compile(names);
    }
  }

  static TargetColumn of(ResultSetMetaData metadata, int index, DatabaseProduct product)
      throws SQLException {
    String typeName = metadata.getColumnTypeName(index).toLowerCase(Locale.ROOT);
    int jdbcType = metadata.getColumnType(index);
    int scale = metadata.getScale(index);
    Family named =
        Arrays.stream(Family.values())
            .filter(it -> it.names.matcher(typeName).matches())
            .findFirst()
            .orElse(Family.OTHER);
    Family family =
        switch (product) {
          case POSTGRESQL -> postgresFamily(named, typeName, jdbcType);
          case MARIADB ->
              named == Family.DOUBLE && scale < UNLIMITED_DOUBLE_SCALE ? Family.OTHER : named;
          // H2 would store JSON text as one JSON string.
          case H2 -> named == Family.JSON ? Family.OTHER : named;
        };
    return new TargetColumn(
        metadata.getColumnName(index), typeName, family, metadata.getPrecision(index), scale);
  }

  private static Family postgresFamily(Family named, String typeName, int jdbcType) {
    if (typeName.equals("name") || typeName.equals("char")) {
      return Family.OTHER;
    }
    // The driver reports an enum as VARCHAR, under the enum's own name.
    return named == Family.OTHER && jdbcType == Types.VARCHAR ? Family.VALIDATED_TEXT : named;
  }

  /**
   * Whether the database either stores each value of a script's type unchanged or rejects the
   * value, as it rejects a number that is too large.
   */
  boolean preserves(String type, DatabaseProduct product) {
    // MySQL stores the fractional numbers in a JSON column as doubles, which keep 15 digits.
    if (product == DatabaseProduct.MARIADB
        && family == Family.JSON
        && LONG_DECIMAL.matcher(type).find()) {
      return false;
    }
    String base = type.split("[(<]", 2)[0];
    Matcher matcher = DIGITS.matcher(type);
    int digits = matcher.matches() ? Integer.parseInt(matcher.group(1)) : 0;
    return safeFamilies(base, product).contains(family) && digits <= fractionDigits();
  }

  private static Set<Family> safeFamilies(String base, DatabaseProduct product) {
    return switch (base) {
      case "BOOLEAN" ->
          product == DatabaseProduct.MARIADB
              ? Set.of(Family.BOOLEAN, Family.BITS, Family.INTEGER)
              : Set.of(Family.BOOLEAN);
      case "TINYINT", "SMALLINT", "INT" ->
          Set.of(Family.INTEGER, Family.DECIMAL, Family.DOUBLE, Family.TEXT);
      case "BIGINT", "DECIMAL" -> Set.of(Family.INTEGER, Family.DECIMAL, Family.TEXT);
      case "DOUBLE" -> Set.of(Family.DOUBLE);
      case "STRING" -> Set.of(Family.TEXT, Family.JSON, Family.VALIDATED_TEXT);
      case "ARRAY", "MAP", "ROW" -> Set.of(Family.TEXT, Family.JSON);
      case "BYTES" -> Set.of(Family.BYTES);
      case "DATE" -> Set.of(Family.DATE, Family.TIMESTAMP);
      case "TIMESTAMP" -> Set.of(Family.TIMESTAMP, Family.ZONED_TIMESTAMP);
      default -> Set.of();
    };
  }

  private int fractionDigits() {
    return switch (family) {
      case INTEGER -> 0;
      case DECIMAL -> precision == 0 ? MAX_SCALE : scale > MAX_SCALE ? -1 : scale;
      case TIMESTAMP, ZONED_TIMESTAMP -> scale;
      default -> MAX_SCALE;
    };
  }

  /** Returns one text for all spellings that the column's type defines as the same value. */
  String normalizeKey(String text) {
    return switch (typeName) {
      case "uuid" -> text.replaceAll("[-{}]", "").toLowerCase(Locale.ROOT);
      case "citext", "varchar_ignorecase" -> text.toLowerCase(Locale.ROOT);
      case "bpchar", "char", "character" -> text.replaceFirst("(?<! ) +\\z", "");
      default -> text;
    };
  }

  String describeType() {
    return switch (family) {
      case DECIMAL -> precision == 0 ? typeName : typeName + "(" + precision + "," + scale + ")";
      case TIMESTAMP, ZONED_TIMESTAMP -> typeName + "(" + scale + ")";
      default -> typeName;
    };
  }

  /**
   * Converts a value to a statement argument. An {@link Instant} is written as UTC, also into a
   * column without a time zone.
   */
  Argument argument(@Nullable Object value) {
    Object bound =
        switch (value) {
          case Instant time when family == Family.ZONED_TIMESTAMP -> time.atOffset(ZoneOffset.UTC);
          case Instant time -> LocalDateTime.ofInstant(time, ZoneOffset.UTC);
          // MySQL would take a number as the index of an enum's value.
          case BigDecimal number when family == Family.TEXT -> number.toPlainString();
          case Long number when family == Family.TEXT -> number.toString();
          case null, default -> value;
        };
    return (position, statement, _) -> statement.setObject(position, bound);
  }
}
