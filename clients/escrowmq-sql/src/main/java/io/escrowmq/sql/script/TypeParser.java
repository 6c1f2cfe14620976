package io.escrowmq.sql.script;

import io.escrowmq.sql.row.SqlTypes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.type.SqlTypeName;

/** Parses the type of a column or of a Java function's parameter. */
public final class TypeParser {
  private TypeParser() {}

  public static RelDataType parse(String text) {
    TokenCursor in = new TokenCursor(text);
    RelDataType type = parse(in, 0);
    if (!in.atEnd()) {
      throw in.expected("the end of the type");
    }
    return type;
  }

  static RelDataType parse(TokenCursor in, int depth) {
    ScriptPosition position = in.position();
    if (depth > TokenCursor.MAX_NESTING) {
      throw position.refuse(
          "the type is nested more than "
              + TokenCursor.MAX_NESTING
              + " deep; read the inner part as STRING");
    }
    if (in.at(",") || in.at(")")) {
      throw in.expected("a type such as STRING");
    }
    String name = in.name().toUpperCase(Locale.ROOT);
    return switch (name) {
      case "STRING" -> SqlTypes.STRING;
      case "VARCHAR" -> text(in, RelDataType.PRECISION_NOT_SPECIFIED);
      case "CHAR", "CHARACTER" ->
          text(in, in.accept("VARYING") ? RelDataType.PRECISION_NOT_SPECIFIED : 1);
      case "BYTES" -> SqlTypes.BYTES;
      case "INT" -> SqlTypes.INT;
      case "BOOLEAN", "TINYINT", "SMALLINT", "INTEGER", "BIGINT", "DATE" ->
          SqlTypes.of(SqlTypeName.valueOf(name));
      case "DOUBLE", "FLOAT", "REAL" -> {
        in.accept("PRECISION");
        yield SqlTypes.DOUBLE;
      }
      case "DECIMAL", "DEC", "NUMERIC" -> decimal(in);
      case "TIMESTAMP", "TIMESTAMP_LTZ" -> timestamp(in);
      case "ARRAY" -> {
        in.expect("<");
        yield closed(in, ">", SqlTypes.array(parse(in, depth + 1)));
      }
      case "MAP" -> {
        in.expect("<", "STRING", ",");
        yield closed(in, ">", SqlTypes.map(parse(in, depth + 1)));
      }
      case "ROW" -> row(in, depth);
      default ->
          throw position.refuse(
              "the type "
                  + name
                  + " is not supported; use STRING, CHAR(n), BOOLEAN, INT, BIGINT, DECIMAL(p,s), DOUBLE, TIMESTAMP(p), DATE, BYTES, ARRAY, MAP or ROW");
    };
  }

  private static RelDataType closed(TokenCursor in, String closing, RelDataType type) {
    in.expect(closing);
    return type;
  }

  private static RelDataType decimal(TokenCursor in) {
    if (!in.accept("(")) {
      throw in.expected("the precision and scale, as in DECIMAL(12,2)");
    }
    int precision = in.integer(1, SqlTypes.MAX_PRECISION);
    return closed(
        in, ")", SqlTypes.decimal(precision, in.accept(",") ? in.integer(0, precision) : 0));
  }

  /** A CHAR(n) column is a VARCHAR(n), because its values are not padded. */
  private static RelDataType text(TokenCursor in, int defaultLength) {
    return SqlTypes.nullable(
        SqlTypes.FACTORY.createSqlType(
            SqlTypeName.VARCHAR, size(in, 1, Integer.MAX_VALUE, defaultLength)));
  }

  private static int size(TokenCursor in, int min, int max, int defaultSize) {
    if (!in.accept("(")) {
      return defaultSize;
    }
    int size = in.integer(min, max);
    in.expect(")");
    return size;
  }

  private static RelDataType timestamp(TokenCursor in) {
    int precision = size(in, 0, SqlTypes.MAX_TIME_PRECISION, SqlTypes.MILLIS_PRECISION);
    in.accept("WITH", "LOCAL", "TIME", "ZONE");
    return SqlTypes.timestamp(precision);
  }

  private static RelDataType row(TokenCursor in, int depth) {
    boolean parentheses = in.at("(");
    in.expect(parentheses ? "(" : "<");
    List<String> names = new ArrayList<>();
    List<RelDataType> types = new ArrayList<>();
    do {
      names.add(in.newName(names));
      types.add(parse(in, depth + 1));
    } while (in.accept(","));
    return closed(in, parentheses ? ")" : ">", SqlTypes.nestedRow(names, types));
  }
}
