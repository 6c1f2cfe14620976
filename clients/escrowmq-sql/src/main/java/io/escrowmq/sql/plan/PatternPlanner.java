package io.escrowmq.sql.plan;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.pattern.PatternCompiler;
import io.escrowmq.sql.pattern.PatternDefinition;
import io.escrowmq.sql.pattern.PatternProgram;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.IntervalLiterals;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.calcite.rel.RelFieldCollation;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlLiteral;
import org.apache.calcite.sql.SqlMatchRecognize;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlUtil;
import org.apache.calcite.sql.type.SqlTypeUtil;

/**
 * Plans one MATCH_RECOGNIZE clause. Calcite is used only to validate the expressions, because its
 * own planning of this clause turns PREV of another variable into LAST, and loses the variable of a
 * nested field.
 */
final class PatternPlanner {
  private final SqlMatchRecognize clause;
  private final PlannedQuery input;
  private final ScriptPosition position;
  private final PatternProgram program;
  private final PatternTermExtractor terms;

  PatternPlanner(QueryPlanner planner, SqlMatchRecognize clause, PlannedQuery input) {
    this.clause = clause;
    this.input = input;
    this.position = ScriptPosition.of(clause);
    this.program = PatternCompiler.compile(clause.getPattern());
    this.terms = new PatternTermExtractor(planner, input.root().getRowType(), program.variables());
  }

  PatternMatch plan() {
    checkClauses();
    long withinMs = IntervalLiterals.millis(requireNonNull(clause.getInterval()), 1);
    List<RexNode> conditions = conditions();
    int conditionTerms = terms.terms().size();
    List<Integer> key = clause.getPartitionList().stream().map(input::column).toList();
    RelDataTypeFactory.Builder type = SqlTypes.FACTORY.builder();
    key.forEach(it -> type.add(input.names().get(it), input.types().get(it)));
    List<RexNode> measures = new ArrayList<>();
    for (SqlNode measure : clause.getMeasureList()) {
      String name = ((SqlCall) measure).operand(1).toString();
      if (type.nameExists(name)) {
        throw ScriptPosition.of(measure)
            .refuse(
                "the result already has a column "
                    + name
                    + " from PARTITION BY or MEASURES; use another name");
      }
      RexNode value = terms.plan(SqlUtil.stripAs(measure), PatternTermExtractor.MEASURES);
      measures.add(value);
      type.add(name, SqlTypes.nullable(value.getType()));
    }
    PatternDefinition.Skip skip = skip();
    PatternDefinition pattern =
        new PatternDefinition(program, terms.terms(), conditionTerms, skip, withinMs, position);
    return new PatternMatch(
        input.root(),
        type.build(),
        new PatternMatch.Clause(
            key,
            clause.getOrderList().stream().map(this::order).toList(),
            pattern,
            terms.arguments(),
            conditions,
            measures));
  }

  private void checkClauses() {
    SqlLiteral rows = clause.getRowsPerMatch();
    require(
        rows == null || SqlMatchRecognize.RowsPerMatchOption.ONE_ROW.equals(rows.getValue()),
        "ALL ROWS PER MATCH is not supported; use ONE ROW PER MATCH, with FIRST, LAST and aggregates in MEASURES");
    require(
        clause.getSubsetList().isEmpty(),
        "SUBSET is not supported; an aggregate without a variable covers all rows of the match");
    require(
        !clause.getStrictStart().booleanValue() && !clause.getStrictEnd().booleanValue(),
        "a stream has no first or last row; remove ^ and $ from the pattern");
    require(
        !clause.getOrderList().isEmpty(),
        "a pattern needs an order; add ORDER BY with the WATERMARK column");
    require(
        !clause.getMeasureList().isEmpty(),
        "a pattern needs a result; add MEASURES, such as MEASURES COUNT(*) AS events");
    require(
        clause.getInterval() != null,
        "a pattern needs a time limit; add WITHIN INTERVAL '10' MINUTE after PATTERN (...)");
    require(
        clause.getAfter() != null,
        "SQL engines differ on whether matches overlap; before PATTERN, add AFTER MATCH SKIP PAST LAST ROW, or AFTER MATCH SKIP TO NEXT ROW");
  }

  private void require(boolean condition, String reason) {
    if (!condition) {
      throw position.refuse(reason);
    }
  }

  private RelFieldCollation order(SqlNode item) {
    return item.getKind() == SqlKind.DESCENDING
        ? new RelFieldCollation(
            input.column(((SqlCall) item).operand(0)), RelFieldCollation.Direction.DESCENDING)
        : new RelFieldCollation(input.column(item));
  }

  private List<RexNode> conditions() {
    Map<Integer, SqlNode> defined = new HashMap<>();
    for (SqlNode definition : clause.getPatternDefList()) {
      if (defined.put(variable(((SqlCall) definition).operand(1)), SqlUtil.stripAs(definition))
          != null) {
        throw ScriptPosition.of(definition)
            .refuse("the variable is defined twice; combine the conditions with AND");
      }
    }
    List<RexNode> conditions = new ArrayList<>();
    for (int i = 0; i < program.variables().size(); i++) {
      SqlNode condition =
          defined.getOrDefault(i, SqlLiteral.createBoolean(true, clause.getParserPosition()));
      conditions.add(terms.plan(condition, i));
      if (!SqlTypeUtil.isBoolean(conditions.get(i).getType())) {
        throw ScriptPosition.of(condition).refuse("DEFINE needs a condition, such as A.amount > 0");
      }
    }
    return conditions;
  }

  private int variable(SqlNode name) {
    int index = program.variables().indexOf(name.toString());
    if (index < 0) {
      throw ScriptPosition.of(name)
          .refuse(
              "the pattern has no variable "
                  + name
                  + ", only "
                  + String.join(", ", program.variables()));
    }
    return index;
  }

  private PatternDefinition.Skip skip() {
    SqlNode after = requireNonNull(clause.getAfter());
    if (after instanceof SqlLiteral option) {
      return new PatternDefinition.Skip(
          SqlMatchRecognize.AfterOption.SKIP_TO_NEXT_ROW.equals(option.getValue())
              ? PatternDefinition.SkipKind.TO_NEXT_ROW
              : PatternDefinition.SkipKind.PAST_LAST_ROW,
          -1);
    }
    int variable = variable(((SqlCall) after).operand(0));
    boolean toFirst = after.getKind() == SqlKind.SKIP_TO_FIRST;
    if (!program.requiresAfterFirstRow(variable) || (toFirst && program.canStartWith(variable))) {
      throw ScriptPosition.of(after)
          .refuse(
              "the row to skip to could be missing, or be the first row of the match; name a later variable that every match has, or use SKIP TO NEXT ROW");
    }
    return new PatternDefinition.Skip(
        toFirst ? PatternDefinition.SkipKind.TO_FIRST : PatternDefinition.SkipKind.TO_LAST,
        variable);
  }
}
