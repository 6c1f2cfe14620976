package io.escrowmq.sql.row;

import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.type.SqlTypeUtil;

/** The groups of SQL types whose values have the same Java class and meaning. */
public enum ValueKind {
  BOOLEAN,
  /** A {@code Long}, for all integer types. */
  INTEGER,
  /**
   * A {@code BigDecimal} that has exactly the scale of its type, so equal numbers are equal keys.
   */
  DECIMAL,
  /** A finite {@code Double}, never negative zero. */
  DOUBLE,
  STRING,
  /** Avatica's {@code ByteString}. */
  BYTES,
  /**
   * A {@code Long} with the milliseconds since 1970, or an {@code Instant} if the time is not a
   * whole millisecond. Equal times are therefore equal keys, whatever the precisions of their
   * types.
   */
  TIMESTAMP,
  /** A {@code Long}: days since 1970. */
  DATE,
  /** A {@code Long}: milliseconds. */
  INTERVAL,
  /** A {@code Long}: an interval in months. */
  MONTHS,
  /** A {@code List}. */
  ARRAY,
  /** A sorted {@code Map} with string keys. */
  MAP,
  /** A {@link Row}. */
  ROW,
  /** The type of the literal NULL. */
  NULL,
  UNSUPPORTED;

  public static ValueKind of(RelDataType type) {
    return switch (type.getSqlTypeName()) {
      case BOOLEAN -> BOOLEAN;
      case TINYINT, SMALLINT, INTEGER, BIGINT -> INTEGER;
      case DECIMAL -> DECIMAL;
      case REAL, FLOAT, DOUBLE -> DOUBLE;
      case CHAR, VARCHAR -> STRING;
      case BINARY, VARBINARY -> BYTES;
      case TIMESTAMP -> TIMESTAMP;
      case DATE -> DATE;
      case INTERVAL_YEAR, INTERVAL_YEAR_MONTH, INTERVAL_MONTH -> MONTHS;
      case ARRAY -> ARRAY;
      case MAP -> MAP;
      case ROW -> ROW;
      case NULL -> NULL;
      default -> SqlTypeUtil.isInterval(type) ? INTERVAL : UNSUPPORTED;
    };
  }

  public boolean isNumber() {
    return this == INTEGER || this == DECIMAL || this == DOUBLE;
  }

  public boolean isNested() {
    return this == ARRAY || this == MAP || this == ROW;
  }

  public boolean isTime() {
    return this == TIMESTAMP || this == DATE;
  }

  public boolean isInterval() {
    return this == INTERVAL || this == MONTHS;
  }
}
