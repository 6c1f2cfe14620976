/**
 * The audit log of operators' changes. {@link io.escrowmq.broker.audit.StoredAuditLog} builds a row
 * that is written in the same batch as the change, so that both are stored atomically. Every action
 * of an operator calls {@code StoredAuditLog.record}.
 */
@NullMarked
package io.escrowmq.broker.audit;

import org.jspecify.annotations.NullMarked;
