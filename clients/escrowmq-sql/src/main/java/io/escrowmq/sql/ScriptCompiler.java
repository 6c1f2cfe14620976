package io.escrowmq.sql;

import io.escrowmq.sql.expression.FunctionRegistry;
import io.escrowmq.sql.expression.JavaFunction;
import io.escrowmq.sql.operator.SampleBoundary;
import io.escrowmq.sql.operator.TableSink;
import io.escrowmq.sql.operator.TranslationContext;
import io.escrowmq.sql.plan.FieldOrderChecker;
import io.escrowmq.sql.plan.PlannedQuery;
import io.escrowmq.sql.plan.QueryPlanner;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ParsedScript;
import io.escrowmq.sql.script.QueryParser;
import io.escrowmq.sql.script.ScriptDefects;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptStatement;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.sql.script.TypeParser;
import io.escrowmq.sql.table.RequiredColumns;
import io.escrowmq.streams.Topology;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.calcite.rel.type.RelDataType;

/** Plans and translates the statements of one script. */
final class ScriptCompiler {
  /** The topic to which a trial run sends the name of the table and the JSON of each result. */
  static final String TRIAL_TOPIC = "%trial-results";

  private final ParsedScript script;
  private final boolean isTrial;
  private final Topology topology;
  private final SampleBoundary boundary = new SampleBoundary();
  private final QueryPlanner planner;
  private final TranslationContext context;
  private final Map<String, TableDefinition> tables = new LinkedHashMap<>();
  private final Map<String, SqlOutput> outputs = new LinkedHashMap<>();
  private final List<TableSink> sinks = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final ScriptDefects defects;

  ScriptCompiler(
      String job, ParsedScript script, List<SqlFunction> javaFunctions, boolean isTrial) {
    FunctionRegistry functions = new FunctionRegistry(script.timePrecision());
    javaFunctions.forEach(it -> functions.add(declaration(it)));
    this.script = script;
    this.defects = script.settings().defects();
    this.isTrial = isTrial;
    this.topology = Topology.of(job);
    this.planner = new QueryPlanner(functions, script.settings());
    this.context = new TranslationContext(topology, planner, script, functions, this::warn);
  }

  private static JavaFunction declaration(SqlFunction function) {
    if (!QueryParser.quoteName(function.name()).equals(function.name())) {
      throw new IllegalArgumentException(
          "the name of the Java function '"
              + function.name()
              + "' must consist of letters, digits and _, and must not be a reserved word");
    }
    return new JavaFunction(
        function.name(),
        function.parameterTypes().stream().map(it -> scalarType(it, function)).toList(),
        scalarType(function.resultType(), function),
        function::apply);
  }

  private static RelDataType scalarType(String text, SqlFunction function) {
    try {
      RelDataType type = TypeParser.parse(text);
      if (ValueKind.of(type).isNested()) {
        throw ScriptPosition.UNKNOWN.refuse("only scalar types are supported");
      }
      return type;
    } catch (InvalidScriptException e) {
      throw new IllegalArgumentException(
          "the Java function "
              + function.name()
              + " declares the type '"
              + text
              + "': "
              + e.reason(),
          e);
    }
  }

  ScriptCompiler continuing(Map<String, String> signatures) {
    context.state().continueFrom(signatures);
    return this;
  }

  CompiledScript compile() {
    script.tables().forEach(it -> tables.put(it.name(), planner.addTable(it)));
    for (ScriptStatement statement : script.statements()) {
      defects.beginStatement(statement.position());
      try {
        translate(statement);
      } catch (InvalidScriptException e) {
        throw e.orAt(statement.position());
      }
    }
    tables.values().stream()
        .filter(TableDefinition::isDelivered)
        .forEach(it -> outputs.computeIfAbsent(it.name(), name -> deliveredTopic(it)));
    if (outputs.isEmpty()) {
      throw ScriptPosition.START.refuse(
          "the script has no result; add INSERT INTO a_topic SELECT ...");
    }
    for (TableDefinition input : context.sources().tables()) {
      if (context.outputTopics().contains(input.topic())) {
        throw input
            .position()
            .refuse(
                "the script both reads and writes the topic "
                    + input.topic()
                    + "; write to another topic, and use CREATE VIEW for intermediate results");
      }
    }
    context.finish();
    warnOfUnusedParts();
    warnings.addAll(context.state().report().warnings());
    defects.warnings().forEach(it -> warn(it.position(), it.reason()));
    return new CompiledScript(
        topology,
        context,
        tables,
        sinks,
        List.copyOf(outputs.values()),
        List.copyOf(warnings),
        defects.list());
  }

  /**
   * Returns the object that marks the results of a trial run as incomplete. Must be called after
   * {@link #compile}.
   *
   * @param truncatedTopics the topics that have messages that are older than the sample
   */
  SampleBoundary boundary(Set<String> truncatedTopics) {
    boundary.truncate(truncatedTopics, context);
    return boundary;
  }

  private void translate(ScriptStatement statement) {
    if (statement instanceof ScriptStatement.CreateView view) {
      planner.addView(view);
    } else if (statement instanceof ScriptStatement.Insert insert) {
      insert(insert, false);
    } else if (statement instanceof ScriptStatement.Select select) {
      if (!isTrial) {
        throw select
            .position()
            .refuse("a job needs a topic for its results; write INSERT INTO a_topic before SELECT");
      }
      String name = "result";
      for (int i = 2; tables.containsKey(name) || isView(name); i++) {
        name = "result-" + i;
      }
      insert(new ScriptStatement.Insert(name, select.position(), List.of(), select.query()), true);
    }
  }

  /**
   * Returns the output for a table that has {@code 'deliver-to'} but no INSERT. The bodies of all
   * messages in its topic go to the destination unchanged, so tag filters and columns outside the
   * body are rejected.
   */
  private SqlOutput deliveredTopic(TableDefinition table) {
    String remedy =
        "; read the topic through another table, and INSERT the wanted rows into the delivered table";
    if (table.options().containsKey("tags")) {
      throw table.position().refuse("'tags' cannot filter a delivery" + remedy);
    }
    for (ColumnDefinition column : table.columns()) {
      if (!column.isInBody() && !context.sources().tables().contains(table)) {
        throw column
            .position()
            .refuse(
                "the column "
                    + column.name()
                    + " would not be delivered, because it is not in the body"
                    + remedy);
      }
    }
    return output(table, false, false);
  }

  private boolean isView(String name) {
    return script.statements().stream()
        .anyMatch(it -> it instanceof ScriptStatement.CreateView view && view.name().equals(name));
  }

  private void insert(ScriptStatement.Insert insert, boolean isBareSelect) {
    if (isView(insert.table())) {
      throw insert
          .position()
          .refuse(
              insert.table() + " is a view; insert into a table, or give the view another name");
    }
    PlannedQuery query = planner.plan(insert.query());
    TableDefinition table = tables.get(insert.table());
    if (table == null) {
      table = impliedTable(insert, query.named(insert.columns(), insert.position()), isBareSelect);
      tables.put(table.name(), table);
    }
    List<String> columns =
        insert.columns().isEmpty()
            ? table.rowType(ColumnDefinition::isWritable).getFieldNames()
            : insert.columns();
    checkColumnOrder(insert, query, table, columns);
    TableSink sink =
        new TableSink(context, table, query.named(columns, insert.position()), insert.position());
    if (isTrial) {
      sink.preview(boundary).to(TRIAL_TOPIC);
    } else {
      sink.write();
    }
    context.state().report().addQuery(table, query.root());
    sinks.add(sink);
    outputs.merge(
        table.name(),
        output(table, true, sink.isUpdating()),
        (earlier, later) -> earlier.updating() ? earlier : later);
  }

  private TableDefinition impliedTable(
      ScriptStatement.Insert insert, PlannedQuery query, boolean isBareSelect) {
    ScriptPosition position = insert.position();
    for (String declared : tables.keySet()) {
      if (declared.equalsIgnoreCase(insert.table())) {
        throw position.refuse(
            "the table is declared as "
                + declared
                + ", not "
                + insert.table()
                + "; names are case-sensitive");
      }
    }
    List<ColumnDefinition> columns = new ArrayList<>();
    for (RelDataType type : query.types()) {
      String name = query.names().get(columns.size());
      if (name.startsWith("EXPR$") && !isBareSelect) {
        throw position.refuse(
            "column " + (columns.size() + 1) + " of the query has no name; add AS and a name");
      }
      if (ValueKind.of(type).isInterval()) {
        throw position.refuse(
            "the column "
                + name
                + " is an interval, which a message cannot hold; use TIMESTAMPDIFF");
      }
      columns.add(new ColumnDefinition(name, position, type, false, new ColumnDefinition.Body()));
    }
    return new TableDefinition(insert.table(), position, columns, List.of(), -1, 0, Map.of());
  }

  private SqlOutput output(TableDefinition table, boolean written, boolean updating) {
    List<SqlColumn> columns =
        table.indexesOf(it -> isTrial ? it.isWritable() : it.isInBody()).stream()
            .map(i ->
                new SqlColumn(
                    table.columns().get(i).name(),
                    SqlTypes.name(table.columns().get(i).type()),
                    !RequiredColumns.isRequired(table, i)))
            .toList();
    return new SqlOutput(
        table.name(),
        table.topic(),
        table.isRaw() ? "raw" : "json",
        columns,
        table.primaryKey().stream().map(table.columnNames()::get).toList(),
        table.options(),
        written,
        updating,
        table.position().line(),
        table.position().column());
  }

  /**
   * Warns of columns and fields that are probably swapped, or refuses the script if neither a
   * column list nor a CREATE TABLE defines the order of the columns.
   */
  private void checkColumnOrder(
      ScriptStatement.Insert insert,
      PlannedQuery query,
      TableDefinition table,
      List<String> targets) {
    boolean isDeclared = script.tables().stream().anyMatch(it -> it.name().equals(table.name()));
    new FieldOrderChecker(
            insert.position(),
            (position, reason) -> {
              if (!isDeclared && insert.columns().isEmpty()) {
                throw position.refuse(reason);
              }
              warn(position, reason);
            })
        .checkColumns(query.names(), targets, table.name());
    new FieldOrderChecker(insert.position(), isDeclared ? this::warn : defects::add)
        .checkInsert(query.named(targets, insert.position()), table.rowType(it -> true));
  }

  /**
   * Warns about tables, columns and options that have no effect. They are not errors, because the
   * writer and the readers of a topic often share one declaration.
   */
  private void warnOfUnusedParts() {
    for (TableDefinition table : tables.values()) {
      SqlOutput output = outputs.get(table.name());
      if (output != null && output.written()) {
        table.columns().forEach(it -> warnIfOmitted(table, it));
      } else if (output == null && !context.sources().tables().contains(table)) {
        warn(table.position(), "the table " + table.name() + " is neither read nor written");
      } else if (table.options().containsKey("ordering-key")) {
        warn(
            table.position(),
            "'ordering-key' has no effect, because the script does not write "
                + table.name()
                + "; the producer must set the ordering key");
      }
    }
    if (script.settings().forgetAfter().isPresent() && !context.state().expiresKeys()) {
      warn(
          script.settings().position("forget-after"),
          "'forget-after' has no effect on this script; it applies to GROUP BY, DISTINCT, OVER and rankings that have no time bound");
    }
  }

  private void warnIfOmitted(TableDefinition output, ColumnDefinition column) {
    if (column.source() instanceof ColumnDefinition.Computed) {
      warn(
          column.position(),
          "the computed column "
              + column.name()
              + " is not written; to write it, give it a type and compute it in the query");
    } else if (!column.isInBody() && output.options().containsKey("deliver-to")) {
      warn(
          column.position(),
          "the METADATA column "
              + column.name()
              + " is not delivered, because a destination receives only the body; add a column without METADATA");
    }
  }

  private void warn(ScriptPosition position, String text) {
    warnings.add("line " + position.line() + ": " + text);
  }
}
