package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.script.TableDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexFieldAccess;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.type.SqlTypeUtil;

/**
 * The numbers of fractional digits on which a script's stored keys and DISTINCT values depend, and
 * which state signatures do not show: the key {@code CAST(n AS STRING)} is 1.5 or 1.500, depending
 * on the type of n. Not thread-safe.
 */
public final class KeyScales {
  /** The functions whose text does not depend on the scales of their operands. */
  private static final Set<String> SCALE_FREE = Set.of("DATE_FORMAT", "ITEM");

  private final ExpressionCompiler expressions;

  /** For each origin, the scales of the calls that the origin is computed with. */
  private final Map<String, Map<String, List<Integer>>> origins = new HashMap<>();

  /** The scales of each stored value, by the value's description. */
  private final Map<String, List<Integer>> stored = new TreeMap<>();

  KeyScales(ExpressionCompiler expressions) {
    this.expressions = expressions;
  }

  /** Records an expression, and returns its {@linkplain RelationColumn#origin origin}. */
  String addExpression(RexNode expression, List<RelationColumn> columns) {
    String origin = SignatureFormatter.of(expression, columns, expressions);
    Map<String, List<Integer>> calls = new HashMap<>();
    collect(expression, columns, calls);
    if (!calls.isEmpty()) {
      origins.put(origin, calls);
    }
    return origin;
  }

  private void collect(
      RexNode node, List<RelationColumn> columns, Map<String, List<Integer>> calls) {
    if (node instanceof RexInputRef column) {
      calls.putAll(callsIn(columns.get(column.getIndex()).origin()));
    } else if (node instanceof RexFieldAccess access) {
      collect(access.getReferenceExpr(), columns, calls);
    } else if (node instanceof RexCall call) {
      call.getOperands().forEach(it -> collect(it, columns, calls));
      List<Integer> scales = decidingTypes(call).flatMap(KeyScales::scales).toList();
      if (!scales.isEmpty()) {
        calls.put(
            StoredSignature.withoutSizes(SignatureFormatter.of(call, columns, expressions)),
            scales);
      }
    }
  }

  /** A quotient is rounded to its own scale, and a text shows the scales of the operands. */
  private static Stream<RelDataType> decidingTypes(RexCall call) {
    if (call.isA(SqlKind.DIVIDE)) {
      return Stream.of(call.getType());
    }
    return SqlTypeUtil.isString(call.getType())
            && !SCALE_FREE.contains(call.getOperator().getName())
        ? call.getOperands().stream().map(RexNode::getType)
        : Stream.empty();
  }

  private static Stream<Integer> scales(RelDataType type) {
    return switch (type.getSqlTypeName()) {
      case DECIMAL -> Stream.of(type.getScale());
      case TIMESTAMP, TIMESTAMP_WITH_LOCAL_TIME_ZONE -> Stream.of(type.getPrecision());
      case ARRAY -> scales(requireNonNull(type.getComponentType()));
      case MAP -> scales(requireNonNull(type.getValueType()));
      case ROW -> type.getFieldList().stream().flatMap(it -> scales(it.getType()));
      default -> Stream.empty();
    };
  }

  private Map<String, List<Integer>> callsIn(String text) {
    Map<String, List<Integer>> found = new HashMap<>();
    origins.forEach((origin, calls) -> {
      if (text.contains(origin)) {
        found.putAll(calls);
      }
    });
    return found;
  }

  void addStore(String name, String signature) {
    callsIn(StoredSignature.identities(signature))
        .forEach((call, scales) ->
            stored.put(call + " in a key or DISTINCT value of step " + name, scales));
  }

  /** The rows of a table are stored under the text of their key, in which decimals are padded. */
  void addTable(TableDefinition table) {
    stored.put(
        "the PRIMARY KEY of topic " + table.topic(),
        table.primaryKey().stream()
            .map(it -> table.columns().get(it).type())
            .filter(it -> SqlTypeUtil.isDecimal(it) && it.getScale() > 0)
            .map(RelDataType::getScale)
            .toList());
  }

  /** Describes each value that the previous version has stored with other fractional digits. */
  public List<String> conflictsWith(KeyScales previous) {
    return stored.entrySet().stream()
        .filter(
            it -> !previous.stored.getOrDefault(it.getKey(), it.getValue()).equals(it.getValue()))
        .map(it ->
            it.getKey()
                + " would get other fractional digits, and no longer match the stored values")
        .toList();
  }
}
