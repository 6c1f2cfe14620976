package io.escrowmq.sql.row;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.util.List;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rel.type.RelDataTypeSystemImpl;
import org.apache.calcite.sql.type.SqlTypeFactoryImpl;
import org.apache.calcite.sql.type.SqlTypeMappingRule;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;
import org.jspecify.annotations.Nullable;

/** Calcite's types, changed so that no derived type silently drops decimal places. */
final class ExactTypeFactory extends SqlTypeFactoryImpl {
  ExactTypeFactory() {
    super(new ExactTypeSystem());
  }

  @Override
  public Charset getDefaultCharset() {
    return UTF_8;
  }

  @Override
  public @Nullable RelDataType leastRestrictive(List<RelDataType> types, SqlTypeMappingRule rule) {
    RelDataType common = super.leastRestrictive(types, rule);
    if (common == null
        || !SqlTypeUtil.isExactNumeric(common)
        || types.stream().noneMatch(SqlTypeUtil::isDecimal)) {
      return common;
    }
    int scale = 0;
    int digits = 0;
    for (RelDataType type : types) {
      if (SqlTypeUtil.isExactNumeric(type)) {
        scale = Math.max(scale, type.getScale());
        digits = Math.max(digits, type.getPrecision() - type.getScale());
      }
    }
    return createTypeWithNullability(SqlTypes.decimal(digits + scale, scale), common.isNullable());
  }

  private static final class ExactTypeSystem extends RelDataTypeSystemImpl {
    private static final int INTERVAL_DIGITS = 9;

    @Override
    public int getMaxPrecision(SqlTypeName name) {
      return switch (name) {
        case DECIMAL -> SqlTypes.MAX_PRECISION;
        case TIMESTAMP -> SqlTypes.MAX_TIME_PRECISION;
        case CHAR, VARCHAR -> Integer.MAX_VALUE;
        default -> super.getMaxPrecision(name);
      };
    }

    @Override
    public int getMaxScale(SqlTypeName name) {
      return name == SqlTypeName.DECIMAL ? SqlTypes.MAX_PRECISION : super.getMaxScale(name);
    }

    @Override
    public int getDefaultPrecision(SqlTypeName name) {
      return switch (name) {
        case DECIMAL -> 10;
        case TIMESTAMP -> 3;
        default ->
            SqlTypeName.INTERVAL_TYPES.contains(name)
                ? INTERVAL_DIGITS
                : super.getDefaultPrecision(name);
      };
    }

    @Override
    public boolean shouldConvertRaggedUnionTypesToVarying() {
      return true;
    }

    @Override
    public @Nullable RelDataType deriveDecimalMultiplyType(
        RelDataTypeFactory factory, RelDataType left, RelDataType right) {
      return isDecimalOperation(left, right)
          ? SqlTypes.decimal(
              left.getPrecision() + right.getPrecision() + 1, left.getScale() + right.getScale())
          : null;
    }

    /**
     * Derives the type of a decimal quotient as Flink does, except that a quotient never has fewer
     * decimal places than its dividend.
     */
    @Override
    public @Nullable RelDataType deriveDecimalDivideType(
        RelDataTypeFactory factory, RelDataType left, RelDataType right) {
      if (!isDecimalOperation(left, right)) {
        return null;
      }
      int digits = left.getPrecision() - left.getScale() + right.getScale();
      int preferred =
          Math.min(left.getScale() + right.getPrecision() + 1, SqlTypes.MAX_PRECISION - digits);
      int scale = Math.max(preferred, Math.max(SqlTypes.MIN_QUOTIENT_SCALE, left.getScale()));
      return SqlTypes.decimal(digits + scale, scale);
    }

    @Override
    public @Nullable RelDataType deriveDecimalModType(
        RelDataTypeFactory factory, RelDataType left, RelDataType right) {
      return factory.leastRestrictive(List.of(left, right));
    }

    private static boolean isDecimalOperation(RelDataType left, RelDataType right) {
      return SqlTypeUtil.isExactNumeric(left)
          && SqlTypeUtil.isExactNumeric(right)
          && (SqlTypeUtil.isDecimal(left) || SqlTypeUtil.isDecimal(right));
    }
  }
}
