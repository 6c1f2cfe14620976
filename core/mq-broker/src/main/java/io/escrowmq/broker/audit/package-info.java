/**
 * The record of what operators change. {@link io.escrowmq.broker.audit.StoredAuditLog} gives the
 * row that belongs into the batch of the change, so that neither is there without the other.
 */
@NullMarked
package io.escrowmq.broker.audit;

import org.jspecify.annotations.NullMarked;
