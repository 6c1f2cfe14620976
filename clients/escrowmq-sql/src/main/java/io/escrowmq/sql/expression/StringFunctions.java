package io.escrowmq.sql.expression;

import static io.escrowmq.sql.row.SqlTypes.STRING;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Functions of strings. Positions count code points from 1. */
final class StringFunctions {
  private StringFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("||", call -> concat(requireText(call, 0)));
    functions.define("CONCAT", "STRING...", STRING, StringFunctions::concat);
    functions.define(
        "CONCAT_WS", "STRING, STRING...", STRING, StringFunctions::concatWithSeparator);
    functions.define(
        "UPPER", "STRING", STRING, call -> call.unary((String it) -> it.toUpperCase(Locale.ROOT)));
    functions.define(
        "LOWER", "STRING", STRING, call -> call.unary((String it) -> it.toLowerCase(Locale.ROOT)));
    for (String name : List.of("CHAR_LENGTH", "CHARACTER_LENGTH", "LENGTH")) {
      functions.define(name, "STRING", SqlTypes.INT, call -> call.unary(StringFunctions::length));
    }
    functions.implement(
        "TRIM",
        call -> requireText(call, 2).strict(it -> trim(it.text(2), it.text(1), it.text(0))));
    define(functions, "LTRIM", "STRING", it -> trim(it.text(0), " ", "LEADING"));
    define(functions, "RTRIM", "STRING", it -> trim(it.text(0), " ", "TRAILING"));
    define(
        functions,
        "REPLACE",
        "STRING, STRING, STRING",
        it -> join(it.text(2), split(it.text(0), it.text(1))));
    define(
        functions, "REVERSE", "STRING", it -> new StringBuilder(it.text(0)).reverse().toString());
    define(functions, "REPEAT", "STRING, INTEGER", it -> repeat(it.text(0), it.integer(1)));
    define(
        functions,
        "LPAD",
        "STRING, INTEGER, STRING",
        it -> padding(it) + slice(it.text(0), 0, it.integer(1)));
    define(
        functions,
        "RPAD",
        "STRING, INTEGER, STRING",
        it -> slice(it.text(0), 0, it.integer(1)) + padding(it));
    define(functions, "MD5", "STRING", it -> StringHasher.hex("MD5", it.text(0)));
    define(functions, "SHA256", "STRING", it -> StringHasher.hex("SHA-256", it.text(0)));
    registerSubstrings(functions);
  }

  private static void registerSubstrings(FunctionRegistry functions) {
    define(functions, "SUBSTRING", "STRING, INTEGER, INTEGER?", StringFunctions::substring);
    define(functions, "SUBSTR", "STRING, INTEGER, INTEGER?", StringFunctions::substring);
    define(functions, "LEFT", "STRING, INTEGER", it -> slice(it.text(0), 0, it.integer(1)));
    define(
        functions,
        "RIGHT",
        "STRING, INTEGER",
        it -> slice(it.text(0), length(it.text(0)) - Math.max(0, it.integer(1)), Long.MAX_VALUE));
    define(
        functions,
        "SPLIT_INDEX",
        "STRING, STRING, INTEGER",
        it -> CollectionFunctions.element(split(it.text(0), it.text(1)), it.integer(2)));
    functions.define(
        "SPLIT",
        "STRING, STRING",
        SqlTypes.array(STRING),
        call -> call.binary(StringFunctions::split));
    functions.define(
        "STARTSWITH",
        "STRING, STRING",
        SqlTypes.BOOLEAN,
        call -> call.binary((String text, String part) -> text.startsWith(part)));
    functions.define(
        "ENDSWITH",
        "STRING, STRING",
        SqlTypes.BOOLEAN,
        call -> call.binary((String text, String part) -> text.endsWith(part)));
    functions.implement(
        "POSITION",
        call -> {
          if (call.size() > 2) {
            throw call.refuse("POSITION takes no start; apply it to a SUBSTRING");
          }
          return requireText(call, 0)
              .binary((String part, String text) ->
                  length(text.substring(0, Math.max(0, text.indexOf(part))))
                      + (text.contains(part) ? 1 : 0));
        });
  }

  private static void define(
      FunctionRegistry functions,
      String name,
      String parameters,
      BoundCall.Unary<BoundCall.Arguments> function) {
    functions.define(name, parameters, STRING, call -> call.strict(function));
  }

  /**
   * Rejects an operand that is not a string. Calcite's own type check also accepts bytes or arrays.
   */
  static BoundCall requireText(BoundCall call, int index) {
    if (call.kind(index) != ValueKind.STRING) {
      throw call.refuseTypes();
    }
    return call;
  }

  private static long length(String text) {
    return text.codePointCount(0, text.length());
  }

  /**
   * Returns the code points from index {@code from}, inclusive, to {@code to}, exclusive, counted
   * from 0. Both indexes are clamped to the string.
   */
  static String slice(String text, long from, long to) {
    long start = Math.max(0, from);
    long end = Math.min(length(text), to);
    return start >= end
        ? ""
        : text.substring(
            text.offsetByCodePoints(0, (int) start), text.offsetByCodePoints(0, (int) end));
  }

  /**
   * Implements SUBSTRING. As in Flink, the start position 0 is treated as 1, and a negative
   * position counts from the end.
   */
  private static String substring(BoundCall.Arguments arguments) {
    long position = arguments.integer(1);
    long from = position < 0 ? length(arguments.text(0)) + position : Math.max(0, position - 1);
    if (arguments.has(2) && arguments.integer(2) < 0) {
      throw new IllegalArgumentException("the length of a substring is negative");
    }
    return from < 0
        ? ""
        : slice(
            arguments.text(0),
            from,
            arguments.has(2) ? Math.addExact(from, arguments.integer(2)) : Long.MAX_VALUE);
  }

  private static Expression concat(BoundCall call) {
    return call.strict(it -> join("", it.values().asList()));
  }

  private static Expression concatWithSeparator(BoundCall call) {
    Function<Row, Row> parts = ExpressionCompiler.rowOf(call.operands().subList(1, call.size()));
    return row ->
        call.operand(0).evaluate(row) instanceof String separator
            ? join(separator, parts.apply(row).asList())
            : null;
  }

  private static String join(String separator, List<? extends @Nullable Object> parts) {
    StringJoiner joined = new StringJoiner(separator);
    for (Object part : parts) {
      if (part != null) {
        SqlValues.checkTextLength(joined.add((String) part).length());
      }
    }
    return joined.toString();
  }

  private static List<String> split(String text, String separator) {
    List<String> parts = new ArrayList<>();
    int start = 0;
    for (int end = text.indexOf(separator);
        end >= 0 && !separator.isEmpty();
        end = text.indexOf(separator, start)) {
      parts.add(text.substring(start, end));
      start = end + separator.length();
    }
    parts.add(text.substring(start));
    return parts;
  }

  private static String trim(String text, String characters, String side) {
    int start = 0;
    int end = text.length();
    while (!side.equals("TRAILING")
        && start < end
        && characters.indexOf(text.codePointAt(start)) >= 0) {
      start = text.offsetByCodePoints(start, 1);
    }
    while (!side.equals("LEADING")
        && start < end
        && characters.indexOf(text.codePointBefore(end)) >= 0) {
      end = text.offsetByCodePoints(end, -1);
    }
    return text.substring(start, end);
  }

  private static String repeat(String text, long times) {
    int count = (int) Math.max(0, Math.min(times, Integer.MAX_VALUE));
    SqlValues.checkTextLength((long) text.length() * count);
    return text.repeat(count);
  }

  private static String padding(BoundCall.Arguments arguments) {
    SqlValues.checkTextLength(arguments.integer(1));
    long missing = Math.max(0, arguments.integer(1)) - length(arguments.text(0));
    String fill = arguments.text(2);
    return fill.isEmpty()
        ? ""
        : repeat(fill, missing / length(fill)) + slice(fill, 0, missing % length(fill));
  }
}
