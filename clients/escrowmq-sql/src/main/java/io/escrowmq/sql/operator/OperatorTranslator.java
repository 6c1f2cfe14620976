package io.escrowmq.sql.operator;

import java.util.Optional;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.util.ImmutableBitSet;

/** Translates one kind of relational operator into steps of a topology. */
interface OperatorTranslator {
  /**
   * Returns the node's rows, or empty if the node is of another kind.
   *
   * @param needed the columns that the parent reads; the other columns may be null, and should not
   *     be stored
   */
  Optional<Relation> translate(RelNode node, ImmutableBitSet needed, TranslationContext context);
}
