package io.escrowmq.sql.plan;

import io.escrowmq.sql.expression.FunctionRegistry;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptDefects;
import java.util.List;
import java.util.Locale;
import org.apache.calcite.config.CalciteConnectionConfig;
import org.apache.calcite.config.NullCollation;
import org.apache.calcite.jdbc.CalciteSchema;
import org.apache.calcite.prepare.CalciteCatalogReader;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlSelect;
import org.apache.calcite.sql.SqlUtil;
import org.apache.calcite.sql.validate.SqlValidator;
import org.apache.calcite.sql.validate.SqlValidatorImpl;
import org.apache.calcite.sql.validate.SqlValidatorScope;
import org.apache.calcite.sql.validate.implicit.TypeCoercion;
import org.apache.calcite.sql.validate.implicit.TypeCoercionImpl;
import org.jspecify.annotations.Nullable;

/**
 * Calcite's validator with implicit casts disabled, because such casts would turn strings into
 * numbers and round decimals.
 */
final class QueryValidator extends SqlValidatorImpl {
  private final ScriptDefects defects;

  QueryValidator(FunctionRegistry functions, CalciteCatalogReader catalog, ScriptDefects defects) {
    super(
        functions,
        catalog,
        SqlTypes.FACTORY,
        SqlValidator.Config.DEFAULT
            .withIdentifierExpansion(true)
            .withCallRewrite(false)
            .withTypeCoercionEnabled(false)
            .withDefaultNullCollation(NullCollation.LOW));
    this.defects = defects;
  }

  @Override
  protected void validateQualifyClause(SqlSelect select) {
    SqlNode condition = select.getQualify();
    if (condition != null) {
      select.setQualify(condition.accept(new QualifyNameResolver(this, select, defects)));
    }
    super.validateQualifyClause(select);
  }

  /** Returns a catalog that also knows Flink's names of types, for CAST. */
  static CalciteCatalogReader catalog(CalciteSchema schema) {
    return new CalciteCatalogReader(
        schema, List.of(), SqlTypes.FACTORY, CalciteConnectionConfig.DEFAULT) {
      @Override
      public @Nullable RelDataType getNamedType(SqlIdentifier name) {
        return switch (name.toString().toUpperCase(Locale.ROOT)) {
          case "STRING" -> SqlTypes.STRING;
          case "BYTES" -> SqlTypes.BYTES;
          default -> null;
        };
      }
    };
  }

  /**
   * Accepts a NULL literal without a type, which Calcite does only together with implicit casts.
   */
  @Override
  protected void inferUnknownTypes(RelDataType inferred, SqlValidatorScope scope, SqlNode node) {
    if (SqlUtil.isNullLiteral(node, false) && inferred.equals(unknownType)) {
      deriveType(scope, node);
    } else {
      super.inferUnknownTypes(inferred, scope, node);
    }
  }

  /**
   * Returns a coercion that never finds a common type for a comparison. Calcite asks for one in
   * JOIN USING even though implicit casts are disabled; without a common type, it compares the
   * columns unchanged.
   */
  @Override
  public TypeCoercion getTypeCoercion() {
    return new TypeCoercionImpl(typeFactory, this) {
      @Override
      public @Nullable RelDataType commonTypeForBinaryComparison(
          @Nullable RelDataType left, @Nullable RelDataType right) {
        return null;
      }
    };
  }
}
