package io.escrowmq.sql.plan;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.AggregateOperators;
import io.escrowmq.sql.pattern.PatternTerm;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlLiteral;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNumericLiteral;
import org.apache.calcite.sql.util.SqlShuttle;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the column references, navigation calls (FIRST, LAST, PREV) and aggregates of DEFINE and
 * MEASURES by {@link PatternTerm}s.
 */
final class PatternTermExtractor extends SqlShuttle {
  /**
   * Passed instead of a variable's index when the expression belongs to MEASURES rather than
   * DEFINE.
   */
  static final int MEASURES = -2;

  private static final int MAX_OFFSET = 100;

  private final QueryPlanner planner;
  private final RelDataType inputType;
  private final List<String> variables;
  private final List<PatternTerm> terms = new ArrayList<>();
  private final List<RexNode> arguments = new ArrayList<>();
  private int defined;

  PatternTermExtractor(QueryPlanner planner, RelDataType inputType, List<String> variables) {
    this.planner = planner;
    this.inputType = inputType;
    this.variables = variables;
  }

  List<PatternTerm> terms() {
    return List.copyOf(terms);
  }

  List<RexNode> arguments() {
    return List.copyOf(arguments);
  }

  /**
   * Plans a DEFINE condition or a MEASURES expression. The column references in the result are
   * indexes of the extracted terms.
   */
  RexNode plan(SqlNode expression, int variable) {
    defined = variable;
    SqlNode overTerms = requireNonNull(expression.accept(this));
    return planner.expression(
        overTerms,
        SqlTypes.row(
            IntStream.range(0, terms.size()).mapToObj(i -> "$" + i).toList(),
            terms.stream().map(PatternTerm::type).toList()));
  }

  @Override
  public SqlNode visit(SqlIdentifier column) {
    return term(PatternTerm.Kind.LAST, column, 0, 0);
  }

  @Override
  public @Nullable SqlNode visit(SqlCall call) {
    String name = call.getOperator().getName().toUpperCase(Locale.ROOT);
    return switch (name) {
      case "FIRST", "LAST" -> navigation(call, 0);
      case "PREV" -> navigation(call.operand(0), offset(call));
      case "COUNT", "SUM", "AVG", "MIN", "MAX" -> aggregate(call, PatternTerm.Kind.valueOf(name));
      case "DOT" -> term(PatternTerm.Kind.LAST, call, 0, 0);
      case "RUNNING" -> call.operand(0).accept(this);
      case "FINAL" -> inMeasures(call).operand(0).accept(this);
      case "MATCH_ROWTIME" ->
          reference(
              new PatternTerm(
                  PatternTerm.Kind.MATCH_TIME,
                  PatternTerm.ANY_VARIABLE,
                  0,
                  0,
                  0,
                  SqlTypes.TIMESTAMP),
              withoutArguments(inMeasures(call)));
      case "FILTER", "OVER" ->
          throw ScriptPosition.of(call)
              .refuse(
                  "an aggregate in a pattern takes no "
                      + name
                      + "; write SUM(CASE WHEN condition THEN A.amount END)");
      case "NEXT" ->
          throw ScriptPosition.of(call)
              .refuse(
                  "NEXT is not supported; add a variable for the next row, and use PREV in its condition");
      default -> super.visit(call);
    };
  }

  private static SqlCall withoutArguments(SqlCall call) {
    if (call.operandCount() > 0) {
      throw ScriptPosition.of(call)
          .refuse(call.getOperator().getName() + " takes no argument; remove the argument");
    }
    return call;
  }

  private SqlCall inMeasures(SqlCall call) {
    if (defined != MEASURES) {
      throw ScriptPosition.of(call)
          .refuse(call.getOperator().getName() + " needs the complete match; use it in MEASURES");
    }
    return call;
  }

  private SqlNode navigation(SqlNode node, int lag) {
    if (node instanceof SqlCall call
        && (call.getKind() == SqlKind.FIRST || call.getKind() == SqlKind.LAST)) {
      return term(
          PatternTerm.Kind.valueOf(call.getKind().name()), call.operand(0), offset(call), lag);
    }
    return term(PatternTerm.Kind.LAST, node, 0, lag);
  }

  private SqlNode aggregate(SqlCall call, PatternTerm.Kind kind) {
    if (call.operandCount() != 1 || call.getFunctionQuantifier() != null) {
      throw ScriptPosition.of(call)
          .refuse("an aggregate in a pattern takes one argument, without DISTINCT");
    }
    return term(kind, call.operand(0), 0, 0);
  }

  private static int offset(SqlCall call) {
    String offset =
        call.operandCount() == 2 && call.operand(1) instanceof SqlNumericLiteral number
            ? number.toValue()
            : "";
    if (!offset.matches("\\d{1,3}") || Integer.parseInt(offset) > MAX_OFFSET) {
      throw ScriptPosition.of(call)
          .refuse("the offset must be a whole number from 0 to " + MAX_OFFSET);
    }
    return Integer.parseInt(offset);
  }

  private SqlNode term(PatternTerm.Kind kind, SqlNode operand, int offset, int lag) {
    VariableRemover remover = new VariableRemover(kind == PatternTerm.Kind.COUNT);
    RexNode argument = planner.expression(requireNonNull(operand.accept(remover)), inputType);
    if (remover.found.size() > 1) {
      throw ScriptPosition.of(operand)
          .refuse(
              "the argument refers to several variables; apply the function to each variable separately");
    }
    int variable = remover.found.stream().findFirst().orElse(PatternTerm.ANY_VARIABLE);
    boolean isCurrent =
        kind == PatternTerm.Kind.LAST
            && offset == 0
            && defined != MEASURES
            && (variable == defined || variable == PatternTerm.ANY_VARIABLE);
    return reference(
        new PatternTerm(
            isCurrent ? PatternTerm.Kind.CURRENT : kind,
            variable,
            indexIn(arguments, argument),
            offset,
            lag,
            type(kind, argument.getType(), operand)),
        operand);
  }

  private static RelDataType type(PatternTerm.Kind kind, RelDataType argument, SqlNode operand) {
    boolean accepted =
        switch (kind) {
          case SUM, AVG -> ValueKind.of(argument).isNumber();
          case MIN, MAX -> !ValueKind.of(argument).isNested();
          default -> true;
        };
    if (!accepted) {
      throw ScriptPosition.of(operand)
          .refuse(
              kind
                  + " cannot be applied to "
                  + SqlTypes.name(argument)
                  + "; convert the value with CAST");
    }
    return AggregateOperators.resultType(SqlKind.valueOf(kind.name()), argument);
  }

  private SqlNode reference(PatternTerm term, SqlNode replaced) {
    return new SqlIdentifier("$" + indexIn(terms, term), replaced.getParserPosition());
  }

  private static <T> int indexIn(List<T> list, T element) {
    if (!list.contains(element)) {
      list.add(element);
    }
    return list.indexOf(element);
  }

  /** Turns {@code A.price} into {@code price}, and collects the variables. */
  private final class VariableRemover extends SqlShuttle {
    private final Set<Integer> found = new HashSet<>();
    private final boolean acceptsStar;

    VariableRemover(boolean acceptsStar) {
      this.acceptsStar = acceptsStar;
    }

    @Override
    public @Nullable SqlNode visit(SqlCall call) {
      return call.getKind() == SqlKind.DOT
          ? call.getOperator()
              .createCall(call.getParserPosition(), call.operand(0).accept(this), call.operand(1))
          : super.visit(call);
    }

    @Override
    public SqlNode visit(SqlIdentifier name) {
      int variable =
          name.names.size() > 1 ? variables.indexOf(name.names.get(0)) : PatternTerm.ANY_VARIABLE;
      found.add(variable);
      SqlIdentifier column = variable < 0 ? name : name.getComponent(1, name.names.size());
      if (acceptsStar && column.isStar() && column.names.size() == 1) {
        return SqlLiteral.createBoolean(true, name.getParserPosition());
      }
      if (!inputType.getFieldNames().contains(column.names.get(0))) {
        throw ScriptPosition.of(name)
            .refuse(
                name
                    + " is unknown; the variables are "
                    + String.join(", ", variables)
                    + ", and the columns "
                    + String.join(", ", inputType.getFieldNames()));
      }
      return column;
    }
  }
}
