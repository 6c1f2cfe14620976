package io.escrowmq.sql.operator;

import io.escrowmq.sql.plan.CatalogTable;
import io.escrowmq.sql.script.TableDefinition;
import java.util.Optional;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.util.ImmutableBitSet;

/** Translates a reference to a table or a view. */
final class ScanTranslator implements OperatorTranslator {
  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    return CatalogTable.scannedBy(node, CatalogTable.View.class)
        .map(context::translateView)
        .or(() -> context.table(node).map(table -> scan(table, node, context)));
  }

  private static Relation scan(TableDefinition table, RelNode node, TranslationContext context) {
    if (!table.primaryKey().isEmpty()) {
      throw context.refuse(
          node,
          table.name()
              + " has a PRIMARY KEY, so its rows are replaced and deleted; write JOIN "
              + table.name()
              + " FOR SYSTEM_TIME AS OF ..., or remove the key to read each message as a new row");
    }
    context.addToLineage(table.name());
    return Relation.of(
        context.sources().rows(table), context.sources().columns(table), table.graceMs());
  }
}
