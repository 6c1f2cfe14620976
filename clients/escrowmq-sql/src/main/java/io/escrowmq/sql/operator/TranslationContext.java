package io.escrowmq.sql.operator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.expression.FunctionRegistry;
import io.escrowmq.sql.plan.CatalogTable;
import io.escrowmq.sql.plan.FieldOrderChecker;
import io.escrowmq.sql.plan.QueryPlanner;
import io.escrowmq.sql.row.JsonValueWriter;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ParsedScript;
import io.escrowmq.sql.script.ScriptDefects;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.stream.coordinator.LateEvents;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.internal.StoreHints;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.validate.SqlValidatorUtil;
import org.apache.calcite.util.ImmutableBitSet;

/** Translates the queries of one script into a topology. Not thread-safe. */
public final class TranslationContext {
  /** The first translator that accepts a node translates it. */
  private static final List<OperatorTranslator> TRANSLATORS =
      List.of(
          new ScanTranslator(),
          new UnnestTranslator(),
          new TemporalJoinTranslator(),
          new StreamJoinTranslator(),
          new OverTranslator(),
          new UnionTranslator(),
          new WindowTranslator(),
          new AggregateTranslator(),
          new PatternTranslator(),
          new FilterTranslator(),
          new ProjectTranslator());

  private final Topology topology;
  private final QueryPlanner planner;
  private final ScriptSettings settings;
  private final ExpressionCompiler expressions;
  private final KeyScales keyScales;
  private final TableSources sources;
  private final BiConsumer<ScriptPosition, String> warnings;
  private final StateRegistry state = new StateRegistry();
  private final Map<CatalogTable.View, Relation> views = new HashMap<>();
  private final Set<String> outputTopics = new LinkedHashSet<>();
  private final List<String> stores = new ArrayList<>();
  private final LongAdder filtered = new LongAdder();

  /**
   * The name of the view or output table whose query is being translated. New stores are named
   * after it.
   */
  private String owner = "";

  /** The position of the query that is being translated. */
  private ScriptPosition query = ScriptPosition.START;

  /**
   * The tables, views and conditions that select the rows of the node being translated. They
   * distinguish stores with equal signatures; see {@code StateRegistry.signatures}.
   */
  private List<String> lineage = new ArrayList<>();

  public TranslationContext(
      Topology topology,
      QueryPlanner planner,
      ParsedScript script,
      FunctionRegistry functions,
      BiConsumer<ScriptPosition, String> warnings) {
    this.topology = topology;
    this.planner = planner;
    this.warnings = warnings;
    this.settings = script.settings();
    this.expressions = new ExpressionCompiler(functions, settings);
    this.keyScales = new KeyScales(expressions);
    this.sources = new TableSources(topology, script, expressions, keyScales, filtered);
  }

  public TableSources sources() {
    return sources;
  }

  public KeyScales keyScales() {
    return keyScales;
  }

  public StateRegistry state() {
    return state;
  }

  public List<String> outputTopics() {
    return List.copyOf(outputTopics);
  }

  public ScriptSettings settings() {
    return settings;
  }

  /**
   * Returns the counter of rows that a WHERE, a HAVING, a tag filter or a join with a table has
   * rejected.
   */
  public LongAdder filtered() {
    return filtered;
  }

  ScriptDefects defects() {
    return settings.defects();
  }

  void warn(ScriptPosition position, String text) {
    warnings.accept(position.or(query), text);
  }

  ExpressionCompiler expressions() {
    return expressions;
  }

  /**
   * Translates a whole query, and derives the names of its stores from {@code name}, which is the
   * query's view or output table.
   */
  Relation translateQuery(String name, RelNode root) {
    String outer = owner;
    ScriptPosition outerQuery = query;
    owner = name;
    query = position(root).or(query);
    new FieldOrderChecker(query, warnings).checkQuery(root);
    Relation relation = translate(root, ImmutableBitSet.range(root.getRowType().getFieldCount()));
    owner = outer;
    query = outerQuery;
    return relation;
  }

  Relation translateView(CatalogTable.View view) {
    Relation relation = views.get(view);
    if (relation == null) {
      List<String> outer = new ArrayList<>(lineage);
      relation = translateQuery(view.name(), view.query());
      lineage = outer;
      views.put(view, relation);
    }
    addToLineage(view.name());
    return relation;
  }

  void addToLineage(String sourceOrCondition) {
    lineage.add(sourceOrCondition);
  }

  Relation translate(RelNode node, ImmutableBitSet needed) {
    List<String> outer = lineage;
    lineage = new ArrayList<>();
    Relation relation = state.withCurrentScales(dispatch(node, needed));
    outer.addAll(lineage);
    lineage = outer;
    return relation;
  }

  private Relation dispatch(RelNode node, ImmutableBitSet needed) {
    try {
      for (OperatorTranslator translator : TRANSLATORS) {
        Optional<Relation> relation = translator.translate(node, needed, this);
        if (relation.isPresent()) {
          return relation.get();
        }
      }
    } catch (InvalidScriptException e) {
      throw e.orAt(position(node));
    } catch (IllegalArgumentException e) {
      throw refuse(node, String.valueOf(e.getMessage()));
    }
    throw refuse(
        node,
        "this form of query ("
            + node.getRelTypeName().replace("Logical", "")
            + ") is not supported; docs/reference/sql-reference.md lists the supported forms");
  }

  /**
   * Translates the input of an operation that cannot retract a row, and refuses the script if that
   * input's rows replace earlier rows, as those of a GROUP BY without a window do.
   */
  Relation appendOnly(RelNode input, ImmutableBitSet needed, String operation) {
    Relation relation = translate(input, needed);
    if (relation.updateKey() != null) {
      throw ScriptPosition.UNKNOWN.refuse(
          operation
              + " cannot follow a result whose rows are updated, such as a GROUP BY without a window; group by window_start and window_end of a window, or use OVER for a running total");
    }
    return relation;
  }

  RelNode expandView(RelNode node) {
    return CatalogTable.scannedBy(node, CatalogTable.View.class)
        .map(it -> expandView(it.query()))
        .orElse(node);
  }

  Optional<TableDefinition> table(RelNode node) {
    return CatalogTable.scannedBy(node, TableDefinition.class);
  }

  String origin(RexNode expression, List<RelationColumn> columns) {
    state.report().addExpression(expression, columns);
    return keyScales.addExpression(expression, columns);
  }

  /**
   * Registers a store, and returns its name. The script's time zone is added to the signature,
   * because any stored expression may depend on the zone.
   */
  String store(String kind, String signature) {
    String complete = signature + (settings.zone() == null ? "" : "; zone " + settings.zone());
    String name = state.add(owner, kind, complete, lineage);
    stores.add(name);
    keyScales.addStore(name, signature);
    StoreHints.of(topology).changelogStores().add(name);
    return name;
  }

  /**
   * Sets the state signature of each store in the topology. Must be called after the last statement
   * has been translated.
   */
  public void finish() {
    SharedTopic.checkEventTimes(sources, defects());
    Map<String, String> signatures = state.signatures();
    stores.forEach(it -> topology.stateSignature(it, requireNonNull(signatures.get(it))));
  }

  /** Registers a step that repartitions rows without storing them, and returns the step's name. */
  String repartition(String kind, String signature) {
    String name = state.add(owner, kind, signature, List.of());
    keyScales.addStore(name, signature);
    return state.stepName(name, "key");
  }

  /**
   * Returns the script's {@code 'forget-after'} setting for a store whose keys have no time bound.
   * Without that setting, the store is recorded as unbounded if {@code hasKeys} is true, which
   * means that the query groups or partitions by a column.
   */
  Optional<Duration> keyLifetime(String store, boolean hasKeys) {
    if (settings.forgetAfter().isPresent()) {
      state.markExpiring();
      StoreHints.of(topology).arrivalExpiryStores().add(store);
    } else if (hasKeys) {
      state.markUnbounded(store);
    }
    return settings.forgetAfter();
  }

  String output(String topic) {
    outputTopics.add(topic);
    return topic;
  }

  String lateTopic() {
    return output(LateEvents.topicOf(topology.application()));
  }

  /**
   * Returns the JSON format in which a step sends late rows to the job's topic for late rows. The
   * format cannot decode. A row that an earlier version has queued gets NULL in the added columns.
   */
  Format<Row> lateFormat(String store, List<RelationColumn> columns) {
    List<String> names =
        SqlValidatorUtil.uniquify(
            columns.stream().map(it -> it.name().contains("$") ? it.origin() : it.name()).toList(),
            true);
    RelDataType rowType = SqlTypes.row(names, columns.stream().map(RelationColumn::type).toList());
    JsonValueWriter writer =
        new JsonValueWriter(
            SqlTypes.row(List.of("step", "row"), List.of(SqlTypes.STRING, rowType)),
            ScalarText.ISO);
    return Format.of(
        row ->
            writer
                .toJson(
                    Row.of(store, row.concat(Row.nulls(Math.max(0, columns.size() - row.size())))))
                .getBytes(UTF_8),
        bytes -> {
          throw new UnsupportedOperationException("a job does not read its late rows");
        });
  }

  ScriptPosition position(RelNode node) {
    return planner.position(node);
  }

  InvalidScriptException refuse(RelNode node, String reason) {
    return position(node).refuse(reason);
  }

  InvalidScriptException refuse(RexNode node, String reason) {
    return ScriptPosition.of(node).refuse(reason);
  }

  /** Declares that the results of a store do not depend on the order of its rows. */
  void markCommutative(String store) {
    StoreHints.of(topology).commutativeStores().add(store);
  }
}
