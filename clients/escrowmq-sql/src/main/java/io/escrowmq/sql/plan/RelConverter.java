package io.escrowmq.sql.plan;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import java.util.Map;
import org.apache.calcite.plan.RelOptCluster;
import org.apache.calcite.plan.hep.HepPlanner;
import org.apache.calcite.plan.hep.HepProgram;
import org.apache.calcite.prepare.CalciteCatalogReader;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.RelRoot;
import org.apache.calcite.rel.metadata.DefaultRelMetadataProvider;
import org.apache.calcite.rel.metadata.ProxyingMetadataHandlerProvider;
import org.apache.calcite.rel.metadata.RelMetadataQuery;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.validate.SqlValidator;
import org.apache.calcite.sql2rel.SqlToRelConverter;
import org.jspecify.annotations.Nullable;

/**
 * Converts a validated query to a tree of relational operators without simplifying it, and records
 * the line and column of each node in the script.
 */
final class RelConverter extends SqlToRelConverter {
  private static final SqlToRelConverter.Config LITERAL_CONVERSION =
      config()
          .withExpand(false)
          .withTrimUnusedFields(false)
          .withDecorrelationEnabled(false)
          .withRelBuilderConfigTransform(it ->
              it.withSimplify(false)
                  .withSimplifyValues(false)
                  .withBloat(-1)
                  .withPushJoinCondition(false)
                  .withPruneInputOfAggregate(false)
                  .withAggregateUnique(true));

  private final Map<Integer, ScriptPosition> positions;

  RelConverter(
      SqlValidator validator,
      CalciteCatalogReader catalog,
      RelOptCluster cluster,
      Map<Integer, ScriptPosition> positions) {
    super(null, validator, catalog, cluster, new CallConverter(), LITERAL_CONVERSION);
    this.positions = positions;
  }

  static RelOptCluster newCluster() {
    RelOptCluster cluster =
        RelOptCluster.create(
            new HepPlanner(HepProgram.builder().build()), new RexBuilder(SqlTypes.FACTORY));
    // Use proxy-based metadata handlers, because Calcite compiles its default handlers at run time
    // with Janino, which is not on the class path.
    cluster.setMetadataQuerySupplier(() ->
        new RelMetadataQuery(
            new ProxyingMetadataHandlerProvider(DefaultRelMetadataProvider.INSTANCE)));
    return cluster;
  }

  RelNode convert(SqlNode query) {
    return convertQueryRecursive(query, false, null).rel;
  }

  @Override
  protected RelRoot convertQueryRecursive(
      SqlNode query, boolean top, @Nullable RelDataType target) {
    RelRoot root = super.convertQueryRecursive(query, top, target);
    locate(root.rel, query);
    return root;
  }

  @Override
  protected void convertFrom(
      Blackboard scope, @Nullable SqlNode from, @Nullable List<String> names) {
    super.convertFrom(scope, from, names);
    if (from != null) {
      locate(scope.root(), from);
    }
  }

  private void locate(RelNode node, SqlNode clause) {
    if (positions.putIfAbsent(node.getId(), ScriptPosition.of(clause)) == null) {
      node.getInputs().forEach(it -> locate(it, clause));
    }
  }
}
