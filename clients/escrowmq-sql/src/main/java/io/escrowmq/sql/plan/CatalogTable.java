package io.escrowmq.sql.plan;

import java.util.List;
import java.util.Optional;
import org.apache.calcite.plan.RelOptTable;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.TableScan;
import org.apache.calcite.rel.logical.LogicalTableScan;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.schema.TemporalTable;
import org.apache.calcite.schema.TranslatableTable;
import org.apache.calcite.schema.impl.AbstractTable;

/**
 * A name that a query can read: a declared table, a view, or a part of the query that is already
 * planned.
 */
public final class CatalogTable extends AbstractTable implements TranslatableTable, TemporalTable {
  private final RelDataType rowType;
  private final Object content;

  /**
   * A view or a WITH query. It is translated once, and all queries that read it share the resulting
   * steps.
   */
  public record View(String name, RelNode query) {}

  /**
   * Creates a table for a {@link TableDefinition}, a {@link View}, or a {@link RelNode} that
   * replaces the scan.
   */
  CatalogTable(RelDataType rowType, Object content) {
    this.rowType = rowType;
    this.content = content;
  }

  /**
   * Returns the {@link TableDefinition} or {@link View} that a node scans, or empty if the node
   * does not scan an object of the class {@code type}.
   */
  public static <T> Optional<T> scannedBy(RelNode node, Class<T> type) {
    return node instanceof TableScan scan
        ? scan.getTable()
            .maybeUnwrap(CatalogTable.class)
            .map(it -> it.content)
            .filter(type::isInstance)
            .map(type::cast)
        : Optional.empty();
  }

  @Override
  public RelDataType getRowType(RelDataTypeFactory factory) {
    return rowType;
  }

  @Override
  public RelNode toRel(RelOptTable.ToRelContext context, RelOptTable table) {
    return content instanceof RelNode planned
        ? planned
        : LogicalTableScan.create(context.getCluster(), table, List.of());
  }

  // Calcite accepts FOR SYSTEM_TIME only on a TemporalTable, but never uses the field names that
  // the two methods below return.
  @Override
  public String getSysStartFieldName() {
    return "";
  }

  @Override
  public String getSysEndFieldName() {
    return "";
  }
}
