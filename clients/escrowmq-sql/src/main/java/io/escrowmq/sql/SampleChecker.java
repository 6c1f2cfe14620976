package io.escrowmq.sql;

import io.escrowmq.sql.operator.TranslationContext;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.sql.script.TagFilter;
import io.escrowmq.sql.table.JsonShape;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.calcite.rel.type.RelDataType;

/**
 * Checks a script against a sample of recent input messages, and warns about likely mistakes: a
 * column that no message has, or messages whose order is undefined.
 */
final class SampleChecker {
  private final TranslationContext translation;
  private final List<SqlMessage> sample;
  private final List<String> warnings = new ArrayList<>();

  SampleChecker(TranslationContext translation, List<SqlMessage> sample) {
    this.translation = translation;
    this.sample = sample;
  }

  /**
   * Checks the inputs of the queries, and the given tables whose topics are delivered without a
   * query.
   */
  List<String> warnings(List<TableDefinition> delivered) {
    delivered.forEach(this::checkColumns);
    for (TableDefinition table : translation.sources().tables()) {
      checkColumns(table);
      if (!translation.sources().isLookedUp(table)
          && table.timeColumn() >= 0
          && translation.state().hasKind("pattern", "lag", "row-number")) {
        checkOrder(table);
      }
    }
    return warnings.stream().distinct().toList();
  }

  private List<SqlMessage> messagesOf(TableDefinition table) {
    TagFilter tags = TagFilter.of(table.options().getOrDefault("tags", "#"));
    return sample.stream()
        .filter(it -> it.topic().equals(table.topic()) && tags.matches(it.tag()))
        .toList();
  }

  private void checkColumns(TableDefinition table) {
    JsonShape shape =
        JsonShape.ofObjects(messagesOf(table).stream().map(SqlMessage::body).toList());
    if (!table.isRaw()) {
      for (ColumnDefinition column : table.columns()) {
        if (column.isInBody()) {
          checkMember(table, column.position().line(), shape, "", column.name(), column.type());
        }
      }
      shape
          .caseMismatches(table.rowType(ColumnDefinition::isInBody))
          .forEach(it ->
              warnings.add(
                  "line %s: in recent messages of %s, %s"
                      .formatted(table.position().line(), table.topic(), it)));
    }
  }

  private void checkMember(
      TableDefinition table,
      int line,
      JsonShape parent,
      String prefix,
      String name,
      RelDataType type) {
    JsonShape member = parent.members().get(name);
    if (member == null && parent.count() > 0 && !parent.isTruncated()) {
      warnings.add(
          "line %s: no recent message of %s has the member %s; the messages have %s"
              .formatted(
                  line,
                  table.topic(),
                  prefix + name,
                  prefix + String.join(", " + prefix, parent.members().keySet())));
    } else if (member != null && type.isStruct() && !member.members().isEmpty()) {
      type.getFieldList()
          .forEach(it ->
              checkMember(table, line, member, prefix + name + ".", it.getName(), it.getType()));
    }
  }

  private void checkOrder(TableDefinition table) {
    List<Instant> arrivals =
        messagesOf(table).stream()
            .filter(it -> it.orderingKey().isEmpty())
            .map(SqlMessage::arrived)
            .toList();
    if (table.columns().get(table.timeColumn()).source() instanceof ColumnDefinition.Metadata
        && arrivals.stream().distinct().count() < arrivals.size()) {
      warnings.add(
          ("line %s: messages of %s without an ordering key arrived in the same millisecond, so their order is undefined;"
                  + " send the PARTITION BY value as the ordering key, or add a sequence column to ORDER BY")
              .formatted(table.position().line(), table.topic()));
    }
  }
}
