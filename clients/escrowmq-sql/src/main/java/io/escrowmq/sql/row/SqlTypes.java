package io.escrowmq.sql.row;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import java.util.List;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rel.type.StructKind;
import org.apache.calcite.sql.type.SqlTypeName;

/**
 * Creates and names types. All created types are nullable: NOT NULL is checked when a message is
 * read or written, so that Calcite never removes a test for NULL.
 */
public final class SqlTypes {
  public static final int MAX_PRECISION = 38;
  public static final int MIN_QUOTIENT_SCALE = 6;
  public static final int MILLIS_PRECISION = 3;
  public static final int MAX_TIME_PRECISION = 9;
  public static final RelDataTypeFactory FACTORY = new ExactTypeFactory();
  public static final RelDataType BOOLEAN = of(SqlTypeName.BOOLEAN);
  public static final RelDataType INT = of(SqlTypeName.INTEGER);
  public static final RelDataType BIGINT = of(SqlTypeName.BIGINT);
  public static final RelDataType DOUBLE = of(SqlTypeName.DOUBLE);
  public static final RelDataType STRING = of(SqlTypeName.VARCHAR);
  public static final RelDataType BYTES = of(SqlTypeName.VARBINARY);
  public static final RelDataType DATE = of(SqlTypeName.DATE);
  public static final RelDataType TIMESTAMP = timestamp(MILLIS_PRECISION);

  private SqlTypes() {}

  public static RelDataType of(SqlTypeName name) {
    return nullable(FACTORY.createSqlType(name));
  }

  public static RelDataType nullable(RelDataType type) {
    return FACTORY.createTypeWithNullability(type, true);
  }

  /** Returns a decimal type, with precision and scale limited to {@link #MAX_PRECISION}. */
  public static RelDataType decimal(int precision, int scale) {
    return nullable(
        FACTORY.createSqlType(
            SqlTypeName.DECIMAL,
            Math.min(precision, MAX_PRECISION),
            Math.min(scale, MAX_PRECISION)));
  }

  public static RelDataType timestamp(int precision) {
    return nullable(FACTORY.createSqlType(SqlTypeName.TIMESTAMP, precision));
  }

  /** Whether the type is a TIMESTAMP with digits after the millisecond. */
  public static boolean isFinerThanMillis(RelDataType type) {
    return ValueKind.of(type) == ValueKind.TIMESTAMP && type.getPrecision() > MILLIS_PRECISION;
  }

  public static RelDataType array(RelDataType element) {
    return nullable(FACTORY.createArrayType(element, -1));
  }

  public static RelDataType map(RelDataType value) {
    return nullable(FACTORY.createMapType(STRING, value));
  }

  /** Returns the type of a table's rows. */
  public static RelDataType row(List<String> names, List<RelDataType> types) {
    return FACTORY.createStructType(types, names);
  }

  /**
   * Returns the type of a ROW column, whose fields a query can read as {@code column.field},
   * without the table's name in front.
   */
  public static RelDataType nestedRow(List<String> names, List<RelDataType> types) {
    return nullable(FACTORY.createStructType(StructKind.PEEK_FIELDS_NO_EXPAND, types, names));
  }

  /**
   * Returns the type as a script declares it. State signatures contain this text, so it must not
   * change.
   */
  public static String name(RelDataType type) {
    return switch (ValueKind.of(type)) {
      case INTEGER ->
          type.getSqlTypeName() == SqlTypeName.INTEGER ? "INT" : type.getSqlTypeName().name();
      case DECIMAL -> "DECIMAL(" + type.getPrecision() + "," + type.getScale() + ")";
      case TIMESTAMP -> "TIMESTAMP(" + type.getPrecision() + ")";
      case ARRAY -> "ARRAY<" + name(requireNonNull(type.getComponentType())) + ">";
      case MAP -> "MAP<STRING, " + name(requireNonNull(type.getValueType())) + ">";
      case ROW ->
          type.getFieldList().stream()
              .map(it -> it.getName() + " " + name(it.getType()))
              .collect(joining(", ", "ROW<", ">"));
      case MONTHS -> "INTERVAL MONTH";
      case UNSUPPORTED -> type.getSqlTypeName().getSpaceName();
      case BOOLEAN, DOUBLE, STRING, BYTES, DATE, INTERVAL, NULL -> ValueKind.of(type).name();
    };
  }
}
