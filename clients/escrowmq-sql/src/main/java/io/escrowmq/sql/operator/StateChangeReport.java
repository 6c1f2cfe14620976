package io.escrowmq.sql.operator;

import io.escrowmq.sql.plan.CatalogTable;
import io.escrowmq.sql.script.TableDefinition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;

/**
 * Collects what a version of a script needs beyond the state of the previous version. Not
 * thread-safe.
 */
public final class StateChangeReport {
  private final Map<String, StoredSignature> stored;

  /** The view or output table of each step. */
  private final Map<String, String> owners = new LinkedHashMap<>();

  private final Set<String> tableJoins = new LinkedHashSet<>();
  private final Set<String> loadedTopics = new LinkedHashSet<>();
  private final Set<String> versionedTopics = new LinkedHashSet<>();
  private final Set<Flow> flows = new LinkedHashSet<>();
  private final List<String> warnings = new ArrayList<>();

  /**
   * The step of each added aggregate that the current query can read, by the aggregate's origin.
   */
  private final Map<String, String> addedAggregates = new LinkedHashMap<>();

  private final Set<String> partialOperands = new LinkedHashSet<>();

  /** The rows of an input topic reach an output topic through the named view, table or step. */
  public record Flow(String name, String input, String output) {}

  StateChangeReport(Map<String, StoredSignature> stored) {
    this.stored = stored;
  }

  void addStep(String name, String owner, String signature) {
    owners.put(name, owner);
    addedAggregates.keySet().stream()
        .filter(it -> signature.contains("(" + it + ")"))
        .forEach(partialOperands::add);
  }

  /**
   * Records the added aggregates whose NULL an expression would hide, or spread to other values.
   */
  void addExpression(RexNode expression, List<RelationColumn> columns) {
    if (expression instanceof RexCall call) {
      if (Set.of("CAST", "ROUND").contains(call.getOperator().getName())) {
        addExpression(call.getOperands().get(0), columns);
      } else {
        for (String aggregate : addedAggregates.keySet()) {
          if (RelOptUtil.InputFinder.bits(call).asList().stream()
              .anyMatch(it -> columns.get(it).origin().contains(aggregate))) {
            partialOperands.add(aggregate);
          }
        }
      }
    }
  }

  void addTemporalJoin(String step, String topic, boolean hasNewColumns) {
    tableJoins.add(step);
    versionedTopics.add(topic);
    if (hasNewColumns || !stored.containsKey(step)) {
      loadedTopics.add(topic);
    }
  }

  /**
   * Marks the last step as a lookup join. All lookup joins with a table share its rows.
   *
   * @param keyOrigin the origin of the last column of the table's key
   */
  void addLookupJoin(String topic, String keyOrigin) {
    tableJoins.add(List.copyOf(owners.keySet()).get(owners.size() - 1));
    if (stored.values().stream()
        .noneMatch(it -> it.current().contains(" = " + keyOrigin + "]; columns ["))) {
      loadedTopics.add(topic);
    }
  }

  /** Records an aggregate that this version ({@code isNew}) or an earlier one has added. */
  void addAggregate(String step, String aggregate, boolean isNew) {
    addedAggregates.put(aggregate, step);
    if (isNew) {
      warnings.add(
          "the added aggregate %s of step %s is NULL in the groups and open windows that exist already, because their earlier rows are not stored; only a reset computes the aggregate for all groups, or removes it again"
              .formatted(aggregate, step));
    }
  }

  /** Records an INSERT. */
  public void addQuery(TableDefinition output, RelNode query) {
    trace(output.name(), query, output.topic(), new LinkedHashMap<>());
    addedAggregates.values().removeIf(step -> output.name().equals(owners.get(step)));
  }

  private Set<String> trace(
      String owner, RelNode node, String output, Map<CatalogTable.View, Set<String>> views) {
    Set<String> inputs = new LinkedHashSet<>();
    CatalogTable.scannedBy(node, TableDefinition.class)
        .filter(it -> it.primaryKey().isEmpty())
        .ifPresent(it -> inputs.add(it.topic()));
    CatalogTable.scannedBy(node, CatalogTable.View.class)
        .ifPresent(view -> {
          Set<String> known = views.get(view);
          inputs.addAll(known != null ? known : trace(view.name(), view.query(), output, views));
          views.put(view, inputs);
        });
    node.getInputs().forEach(it -> inputs.addAll(trace(owner, it, output, views)));
    inputs.forEach(it -> flows.add(new Flow(owner, it, output)));
    return inputs;
  }

  /** Returns the flows through the new steps whose results depend on earlier events. */
  public List<Flow> emptySteps() {
    return owners.keySet().stream()
        .filter(step -> !stored.containsKey(step) && !tableJoins.contains(step))
        .flatMap(step ->
            flows.stream()
                .filter(it -> it.name().equals(owners.get(step)))
                .map(it -> new Flow(step, it.input(), it.output())))
        .toList();
  }

  /** Returns the removed joins with tables, if this version also adds such a join. */
  public List<String> replacedJoins() {
    return stored.keySet().containsAll(tableJoins)
        ? List.of()
        : stored.entrySet().stream()
            .filter(it ->
                !owners.containsKey(it.getKey())
                    && TemporalJoinBuilder.SIGNATURE.matcher(it.getValue().current()).lookingAt())
            .map(Map.Entry::getKey)
            .toList();
  }

  public List<String> loadedTopics() {
    return List.copyOf(loadedTopics);
  }

  public List<String> versionedTopics() {
    return List.copyOf(versionedTopics);
  }

  public List<String> partialOperands() {
    return List.copyOf(partialOperands);
  }

  public List<String> warnings() {
    return List.copyOf(warnings);
  }
}
