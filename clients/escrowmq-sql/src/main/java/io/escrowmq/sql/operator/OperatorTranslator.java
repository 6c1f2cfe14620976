package io.escrowmq.sql.operator;

import java.util.Optional;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.util.ImmutableBitSet;

/** Translates one kind of relational operator into steps of a topology. */
interface OperatorTranslator {
  /**
   * Adds the node's steps to the topology and returns their result, or returns empty if this
   * translator does not handle the node.
   *
   * @param needed the node's columns that the next operator reads; the other columns may be null,
   *     and should not be stored
   */
  Optional<Relation> translate(RelNode node, ImmutableBitSet needed, TranslationContext context);
}
