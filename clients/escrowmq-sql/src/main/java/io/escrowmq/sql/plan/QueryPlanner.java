package io.escrowmq.sql.plan;

import io.escrowmq.sql.expression.FunctionRegistry;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.sql.script.ScriptStatement;
import io.escrowmq.sql.script.TableDefinition;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.calcite.jdbc.CalciteSchema;
import org.apache.calcite.plan.RelOptCluster;
import org.apache.calcite.prepare.CalciteCatalogReader;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rel.core.Values;
import org.apache.calcite.rel.logical.LogicalValues;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;
import org.apache.calcite.sql.SqlSelect;
import org.apache.calcite.sql.parser.SqlParserPos;
import org.apache.calcite.sql.validate.SqlValidatorUtil;

/** Plans the queries of one script against its tables and views. Not thread-safe. */
public final class QueryPlanner {
  private final FunctionRegistry functions;
  private final ScriptSettings settings;
  private final CalciteSchema schema = CalciteSchema.createRootSchema(false, false);
  private final Map<String, List<String>> declaredColumns = new LinkedHashMap<>();
  private final Map<Integer, ScriptPosition> positions = new HashMap<>();
  private final RelOptCluster cluster = RelConverter.newCluster();
  private final CalciteCatalogReader catalog = QueryValidator.catalog(schema);
  private int anonymousTables;

  public QueryPlanner(FunctionRegistry functions, ScriptSettings settings) {
    this.functions = functions;
    this.settings = settings;
  }

  FunctionRegistry functions() {
    return functions;
  }

  ScriptSettings settings() {
    return settings;
  }

  /** Declares a table, and returns it with its computed columns resolved. */
  public TableDefinition addTable(TableDefinition parsed) {
    List<String> storedNames =
        parsed.columns().stream()
            .map(it -> (it.source() instanceof ColumnDefinition.Unresolved ? "$" : "") + it.name())
            .toList();
    RelDataType stored =
        SqlTypes.row(storedNames, parsed.columns().stream().map(ColumnDefinition::type).toList());
    TableDefinition table =
        parsed.withColumns(parsed.columns().stream().map(it -> resolve(it, stored)).toList());
    if (table.timeColumn() >= 0) {
      ColumnDefinition time = table.columns().get(table.timeColumn());
      if (ValueKind.of(time.type()) != ValueKind.TIMESTAMP) {
        throw time.position()
            .refuse(
                "the WATERMARK column "
                    + time.name()
                    + " must be a TIMESTAMP(3); to read numbers as times, add 'epoch' = 'millis' to the table's options");
      }
    }
    schema.add(table.name(), new CatalogTable(table.rowType(it -> true), table));
    declaredColumns.put(table.name(), table.columnNames());
    return table;
  }

  private ColumnDefinition resolve(ColumnDefinition column, RelDataType stored) {
    if (!(column.source() instanceof ColumnDefinition.Unresolved parsed)) {
      return column;
    }
    RexNode expression = expression(parsed.expression(), stored);
    return new ColumnDefinition(
        column.name(),
        column.position(),
        SqlTypes.nullable(expression.getType()),
        false,
        new ColumnDefinition.Computed(expression));
  }

  public void addView(ScriptStatement.CreateView view) {
    PlannedQuery query = plan(view.query()).named(view.columns(), view.position());
    schema.add(view.name(), view(view.name(), query));
    declaredColumns.put(view.name(), query.names());
  }

  static CatalogTable view(String name, PlannedQuery query) {
    return new CatalogTable(
        SqlTypes.row(query.names(), query.types()), new CatalogTable.View(name, query.root()));
  }

  /** Adds a table under a generated name, and returns a reference to it. */
  SqlIdentifier addAnonymousTable(CatalogTable table, SqlParserPos position) {
    anonymousTables++;
    schema.add("$" + anonymousTables, table);
    return new SqlIdentifier("$" + anonymousTables, position);
  }

  void requireDeclared(SqlIdentifier name) {
    if (!name.isSimple() || !declaredColumns.containsKey(name.getSimple())) {
      throw ScriptPosition.of(name)
          .refuse(
              "the table "
                  + name
                  + " is not declared"
                  + (declaredColumns.isEmpty()
                      ? ""
                      : ", only " + String.join(", ", declaredColumns.keySet()))
                  + "; add its CREATE TABLE, which ./mq sql schema prints");
    }
  }

  public PlannedQuery plan(SqlNode query) {
    return convert(new QueryRewriter(this, Map.of()).query(query));
  }

  /** Returns the line and column of the clause from which a plan node was created. */
  public ScriptPosition position(RelNode node) {
    return positions.getOrDefault(node.getId(), ScriptPosition.UNKNOWN);
  }

  /** Plans a scalar expression over the columns of a row type. */
  RexNode expression(SqlNode expression, RelDataType rowType) {
    SqlParserPos position = expression.getParserPosition();
    SqlNode row =
        addAnonymousTable(
            new CatalogTable(rowType, LogicalValues.createEmpty(cluster, rowType)), position);
    SqlNode named =
        SqlValidatorUtil.addAlias(new ExpressionRewriter(functions).rewrite(expression), "$value");
    if (convert(select(named, row)).root() instanceof Project project
        && project.getInput() instanceof Values
        && !project.containsOver()) {
      return project.getProjects().get(0);
    }
    throw ScriptPosition.of(position)
        .refuse("an aggregate or OVER is not allowed here; compute it in a view");
  }

  static SqlSelect select(SqlNode column, SqlNode from) {
    return new SqlSelect(
        from.getParserPosition(),
        null,
        SqlNodeList.of(column),
        from,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  /** Validates and converts a query that {@link QueryRewriter} has prepared. */
  PlannedQuery convert(SqlNode query) {
    try {
      QueryValidator validator = new QueryValidator(functions, catalog, settings.defects());
      SqlNode validated = validator.validate(query);
      return new PlannedQuery(
          new RelConverter(validator, catalog, cluster, positions).convert(validated),
          validator.getValidatedNodeType(validated).getFieldNames());
    } catch (RuntimeException | AssertionError e) {
      throw ValidationErrors.explain(e, declaredColumns).orAt(ScriptPosition.of(query));
    }
  }
}
