package io.escrowmq.sql.plan;

import io.escrowmq.sql.script.ScriptPosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.sql.SqlAsofJoin;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlJoin;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlMatchRecognize;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;
import org.apache.calcite.sql.SqlSelect;
import org.apache.calcite.sql.SqlSelectKeyword;
import org.apache.calcite.sql.SqlSetOperator;
import org.apache.calcite.sql.SqlSnapshot;
import org.apache.calcite.sql.SqlUtil;
import org.apache.calcite.sql.SqlWith;
import org.apache.calcite.sql.SqlWithItem;
import org.apache.calcite.sql.validate.SqlValidatorUtil;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a parsed query for validation, in place. Refuses clauses that have no meaning on a
 * stream, and plans WITH queries, window functions and patterns separately, so that Calcite sees
 * them as tables.
 */
final class QueryRewriter {
  private final QueryPlanner planner;
  private final Map<String, CatalogTable> withQueries;
  private final ExpressionRewriter expressions;

  QueryRewriter(QueryPlanner planner, Map<String, CatalogTable> withQueries) {
    this.planner = planner;
    this.withQueries = new HashMap<>(withQueries);
    this.expressions = new ExpressionRewriter(planner.functions());
  }

  SqlNode query(SqlNode node) {
    ScriptPosition position = ScriptPosition.of(node);
    return switch (node.getKind()) {
      case SELECT -> select((SqlSelect) node);
      case WITH -> new QueryRewriter(planner, withQueries).with((SqlWith) node);
      case UNION -> union((SqlCall) node);
      case EXPLICIT_TABLE -> selectAll(((SqlCall) node).operand(0));
      case ORDER_BY ->
          throw position.refuse(
              "a stream has no end, so ORDER BY and LIMIT are not supported; for the top N, filter on ROW_NUMBER() OVER (ORDER BY ...)");
      default ->
          throw position.refuse(
              node.getKind()
                  + " is not supported; a query reads declared tables with SELECT, JOIN and UNION ALL");
    };
  }

  private SqlNode with(SqlWith with) {
    for (SqlNode node : with.withList) {
      SqlWithItem item = (SqlWithItem) node;
      if (item.recursive.booleanValue()) {
        throw ScriptPosition.of(item)
            .refuse("recursive queries are not supported; remove RECURSIVE");
      }
      List<String> columns =
          item.columnList == null ? List.of() : SqlIdentifier.simpleNames(item.columnList);
      withQueries.put(
          item.name.getSimple(),
          QueryPlanner.view(
              item.name.getSimple(),
              planner.convert(query(item.query)).named(columns, ScriptPosition.of(item))));
    }
    return query(with.body);
  }

  private SqlNode union(SqlCall union) {
    if (!((SqlSetOperator) union.getOperator()).isAll()) {
      throw ScriptPosition.of(union)
          .refuse("UNION would have to keep every row to remove duplicates; use UNION ALL");
    }
    return union
        .getOperator()
        .createCall(
            union.getParserPosition(), union.getOperandList().stream().map(this::query).toList());
  }

  private SqlNode select(SqlSelect select) {
    SqlNode from = select.getFrom();
    if (from == null) {
      throw ScriptPosition.of(select).refuse("a query must read a table; add FROM");
    }
    if (select.isKeywordPresent(SqlSelectKeyword.STREAM)) {
      throw ScriptPosition.of(select).refuse("every query reads a stream; remove STREAM");
    }
    select.setFrom(from(from));
    select.setSelectList((SqlNodeList) expressions.rewrite(select.getSelectList()));
    select.setWhere(optional(select.getWhere()));
    select.setGroupBy((SqlNodeList) optional(select.getGroup()));
    select.setHaving(optional(select.getHaving()));
    select.setQualify(optional(select.getQualify()));
    SqlNodeList windows = select.getWindowList();
    for (int i = 0; i < windows.size(); i++) {
      windows.set(i, expressions.rewrite(windows.get(i)));
    }
    return select;
  }

  private @Nullable SqlNode optional(@Nullable SqlNode expression) {
    return expression == null ? null : expressions.rewrite(expression);
  }

  private SqlNode selectAll(SqlNode from) {
    return select(QueryPlanner.select(SqlIdentifier.star(from.getParserPosition()), from));
  }

  private PlannedQuery planInput(SqlNode from) {
    return planner.convert(selectAll(from));
  }

  private SqlNode from(SqlNode node) {
    return switch (node.getKind()) {
      case IDENTIFIER -> table((SqlIdentifier) node);
      case AS -> {
        SqlCall alias = (SqlCall) node;
        alias.setOperand(0, SqlUtil.stripAs(from(alias.operand(0))));
        yield alias;
      }
      case JOIN -> join((SqlJoin) node);
      case SNAPSHOT -> {
        if (((SqlSnapshot) node).getTableRef() instanceof SqlIdentifier name) {
          if (withQueries.containsKey(name.toString())) {
            throw ScriptPosition.of(name)
                .refuse(
                    "FOR SYSTEM_TIME AS OF cannot read a WITH query; name a table with a PRIMARY KEY");
          }
          planner.requireDeclared(name);
        }
        expressions.rewrite(((SqlSnapshot) node).getPeriod());
        yield node;
      }
      case UNNEST -> expressions.rewrite(node);
      case COLLECTION_TABLE ->
          planned(
              new WindowCallPlanner(((SqlCall) node).operand(0), planner.settings())
                  .plan(this::planInput),
              node);
      case MATCH_RECOGNIZE -> {
        SqlMatchRecognize match = (SqlMatchRecognize) node;
        yield planned(
            new PatternPlanner(planner, match, planInput(match.getTableRef())).plan(), node);
      }
      default -> query(node);
    };
  }

  private SqlNode table(SqlIdentifier name) {
    CatalogTable withQuery = withQueries.get(name.toString());
    if (withQuery != null) {
      return SqlValidatorUtil.addAlias(
          planner.addAnonymousTable(withQuery, name.getParserPosition()), name.toString());
    }
    planner.requireDeclared(name);
    return name;
  }

  private SqlNode join(SqlJoin join) {
    if (join.getJoinType().generatesNullsOnLeft()
        && SqlUtil.stripAs(join.getRight()) instanceof SqlSnapshot) {
      throw ScriptPosition.of(join)
          .refuse(
              "a " + join.getJoinType() + " join cannot look up a table; use JOIN or LEFT JOIN");
    }
    if (join.getJoinType().generatesNullsOnLeft()
        && SqlUtil.stripAs(join.getRight()).getKind() == SqlKind.UNNEST) {
      throw ScriptPosition.of(join)
          .refuse(
              "UNNEST cannot follow a "
                  + join.getJoinType()
                  + " join; use CROSS JOIN or LEFT JOIN");
    }
    if (join instanceof SqlAsofJoin) {
      throw ScriptPosition.of(join)
          .refuse("ASOF JOIN is not supported; use JOIN ... FOR SYSTEM_TIME AS OF");
    }
    return new SqlJoin(
        join.getParserPosition(),
        from(join.getLeft()),
        join.isNaturalNode(),
        join.getJoinTypeNode(),
        from(join.getRight()),
        join.getConditionTypeNode(),
        optional(join.getCondition()));
  }

  private SqlNode planned(RelNode node, SqlNode clause) {
    return planner.addAnonymousTable(
        new CatalogTable(node.getRowType(), node), clause.getParserPosition());
  }
}
