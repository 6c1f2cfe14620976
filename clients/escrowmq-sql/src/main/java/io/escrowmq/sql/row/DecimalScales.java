package io.escrowmq.sql.row;

import static java.util.Objects.requireNonNull;

import java.math.BigDecimal;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/** Gives decimals that were stored before their type was widened the scale of the wider type. */
public final class DecimalScales {
  private DecimalScales() {}

  public static Row widen(Row row, List<RelDataType> types) {
    @Nullable Object[] values = row.toArray();
    for (int i = 0; i < Math.min(values.length, types.size()); i++) {
      values[i] = widenValue(values[i], types.get(i));
    }
    return Row.of(values);
  }

  private static @Nullable Object widenValue(@Nullable Object value, RelDataType type) {
    if (value instanceof BigDecimal number) {
      return number.setScale(Math.max(number.scale(), type.getScale()));
    } else if (value instanceof Row row) {
      return widen(row, RelOptUtil.getFieldTypeList(type));
    } else if (value instanceof List<?> list) {
      return widen(
              Row.copyOf(list),
              Collections.nCopies(list.size(), requireNonNull(type.getComponentType())))
          .asList();
    } else if (value instanceof Map<?, ?> map) {
      Map<Object, @Nullable Object> widened = new TreeMap<>();
      map.forEach(
          (key, it) -> widened.put(key, widenValue(it, requireNonNull(type.getValueType()))));
      return widened;
    }
    return value;
  }
}
