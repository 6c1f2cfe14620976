package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlFunction;
import org.apache.calcite.sql.SqlFunctionCategory;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlOperator;
import org.apache.calcite.sql.SqlOperatorTable;
import org.apache.calcite.sql.SqlSyntax;
import org.apache.calcite.sql.fun.SqlLibraryOperators;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
import org.apache.calcite.sql.type.OperandTypes;
import org.apache.calcite.sql.type.ReturnTypes;
import org.apache.calcite.sql.type.SqlReturnTypeInference;
import org.apache.calcite.sql.validate.SqlNameMatcher;
import org.jspecify.annotations.Nullable;

/**
 * The functions and operators that a script may use. Any other function is rejected at compile
 * time, so a script cannot call arbitrary Java code.
 */
public final class FunctionRegistry implements SqlOperatorTable {
  /**
   * Replaces {@code x IN (a, b)}, because Calcite's own IN operator casts the list to the type of
   * x.
   */
  public static final SqlOperator IN_LIST = operator("IN LIST", "ANY...", ReturnTypes.BOOLEAN);

  /**
   * TIMESTAMPDIFF with its unit as a string and a BIGINT result. Calcite's own function returns an
   * INT, which holds only 24 days in milliseconds.
   */
  public static final SqlOperator TIMESTAMP_DIFF =
      operator("TIMESTAMPDIFF", "STRING, TIMESTAMP|DATE, TIMESTAMP|DATE", ReturnTypes.BIGINT);

  /** JSON_VALUE with all its clauses as operands; see {@link JsonFunctions}. */
  public static final SqlOperator JSON_VALUE =
      operator("JSON_VALUE", "ANY, ANY, ANY, ANY, ANY, ANY", binding -> binding.getOperandType(3));

  /**
   * The built-in functions that a Java function of the same name replaces, because a release
   * allowed these names. Every further built-in function belongs here, unless its name is a
   * reserved word.
   */
  private static final Set<String> REPLACEABLE =
      Set.of("TO_DATE", "CONVERT_TZ", "LISTAGG", "STDDEV", "VARIANCE");

  private static final Set<String> NONDETERMINISTIC =
      Set.of(
          "NOW",
          "CURRENT_TIMESTAMP",
          "CURRENT_DATE",
          "CURRENT_TIME",
          "LOCALTIME",
          "LOCALTIMESTAMP",
          "CURRENT_ROW_TIMESTAMP",
          "RAND",
          "RAND_INTEGER",
          "RANDOM",
          "UUID");

  private final Map<String, Function<BoundCall, Expression>> implementations = new HashMap<>();
  private final Map<String, SqlOperator> operators = new HashMap<>();

  private final Set<String> javaNames = new HashSet<>();
  private final int timePrecision;

  public FunctionRegistry(int timePrecision) {
    this.timePrecision = timePrecision;
    LogicFunctions.register(this);
    ComparisonFunctions.register(this);
    NumberFunctions.register(this);
    StringFunctions.register(this);
    RegexFunctions.register(this);
    TimeFunctions.register(this);
    TimeConversionFunctions.register(this);
    JsonFunctions.register(this);
    CollectionFunctions.register(this);
    CastFunctions.register(this);
    AggregateOperators.ALL.forEach(this::declare);
    declare(IN_LIST);
    declare(JSON_VALUE);
    declare(TIMESTAMP_DIFF);
    declare(SqlLibraryOperators.TRY_CAST);
    declare(SqlLibraryOperators.ILIKE);
    declare(SqlLibraryOperators.NOT_ILIKE);
  }

  /**
   * Returns the type of a time that is converted from text or a number with the given decimal
   * places of a second. The type is finer than TIMESTAMP(3) only if the script names a finer type,
   * so that the results and state signatures of a script in milliseconds stay in milliseconds.
   */
  public RelDataType timeType(int digits) {
    return SqlTypes.timestamp(Math.max(SqlTypes.MILLIS_PRECISION, Math.min(digits, timePrecision)));
  }

  private void declare(SqlOperator operator) {
    operators.put(operator.getName(), operator);
  }

  /**
   * Registers the implementation of an operator, or of a function with special syntax, that Calcite
   * already declares and type-checks.
   */
  void implement(String name, Function<BoundCall, Expression> implementation) {
    implementations.put(name, implementation);
  }

  void define(
      String name,
      String parameters,
      RelDataType result,
      Function<BoundCall, Expression> implementation) {
    define(name, parameters, binding -> result, implementation);
  }

  /**
   * Declares a function to Calcite and registers its implementation. {@code parameters} has the
   * syntax of {@link FunctionSignature}.
   */
  void define(
      String name,
      String parameters,
      SqlReturnTypeInference result,
      Function<BoundCall, Expression> implementation) {
    declare(operator(name, parameters, result));
    implement(name, implementation);
  }

  private static SqlOperator operator(
      String name, String parameters, SqlReturnTypeInference result) {
    return new SqlFunction(
        name,
        SqlKind.OTHER_FUNCTION,
        FunctionSignature.of(name, parameters).checking(result),
        null,
        OperandTypes.VARIADIC,
        SqlFunctionCategory.SYSTEM);
  }

  /**
   * Adds an application's function. Throws {@link IllegalArgumentException} if its name is taken.
   */
  public void add(JavaFunction function) {
    String name = function.name().toUpperCase(Locale.ROOT);
    if (!javaNames.add(name) || (isKnown(name) && !REPLACEABLE.contains(name))) {
      throw new IllegalArgumentException(
          "there already is a function " + name + "; give the Java function another name");
    }
    define(name, function.signature(), function.resultType(), function::bind);
  }

  /** Returns whether the name, in upper case, is that of a supported function. */
  public boolean isKnown(String name) {
    return implementations.containsKey(name)
        || operators.containsKey(name)
        || AggregateOperators.STANDARD_NAMES.contains(name);
  }

  /** Returns the names of all scalar functions and operators. */
  public Set<String> scalarNames() {
    return Set.copyOf(implementations.keySet());
  }

  Function<BoundCall, Expression> implementation(String name, ScriptPosition position) {
    Function<BoundCall, Expression> implementation = implementations.get(name);
    if (implementation == null) {
      throw refuseUnknown(name, position);
    }
    return implementation;
  }

  public static InvalidScriptException refuseUnknown(String name, ScriptPosition position) {
    if (NONDETERMINISTIC.contains(name)) {
      return position.refuse(
          name
              + " would give another result when an event is processed again; use a column with METADATA FROM 'arrived' or 'id'");
    } else if (name.matches("\\$?(TUMBLE|HOP|SESSION)(_\\w+)?")) {
      return position.refuse(
          "group window functions are not supported; write FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end");
    }
    return position.refuse(
        switch (name) {
          case "USER" -> "user is a reserved word, so as a name it needs backticks: `user`";
          case "INTERVAL" ->
              "an interval needs quotes; write INTERVAL '5' MINUTE, or n * INTERVAL '1' MINUTE";
          case "RANK", "DENSE_RANK" -> name + " is not supported; use ROW_NUMBER";
          case "UNIX_TIMESTAMP", "FROM_UNIXTIME" ->
              name
                  + " is not supported; use EXTRACT(EPOCH FROM ts) or TO_TIMESTAMP_LTZ(seconds, 0)";
          case "LEAD" -> "LEAD is not supported; use LAG or MATCH_RECOGNIZE";
          case "WITHIN GROUP" ->
              "WITHIN GROUP is not supported; remove it, because LISTAGG orders its values by event time";
          case "STRING_AGG", "GROUP_CONCAT" -> name + " is not supported; use LISTAGG";
          case "JSON_QUERY", "JSON_OBJECT" ->
              name
                  + " is not supported; use JSON_VALUE, or declare nested JSON as ROW, ARRAY or MAP";
          default ->
              name
                  + " is not a supported function here; see docs/reference/sql-reference.md for the list, or add a Java function";
        });
  }

  @Override
  public void lookupOperatorOverloads(
      SqlIdentifier name,
      @Nullable SqlFunctionCategory category,
      SqlSyntax syntax,
      List<SqlOperator> found,
      SqlNameMatcher matcher) {
    SqlOperator own =
        name.isSimple() ? operators.get(name.getSimple().toUpperCase(Locale.ROOT)) : null;
    if (own == null) {
      SqlStdOperatorTable.instance()
          .lookupOperatorOverloads(name, category, syntax, found, matcher);
    } else {
      found.add(own);
    }
  }

  @Override
  public List<SqlOperator> getOperatorList() {
    return List.copyOf(operators.values());
  }
}
