/**
 * The audit trail: one message for each decision, written in the decision's batch and read back for
 * operators.
 */
@NullMarked
package io.escrowmq.tx.audit;

import org.jspecify.annotations.NullMarked;
