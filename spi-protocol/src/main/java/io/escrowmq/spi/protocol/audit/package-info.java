/**
 * The audit log of all changes that operators make through any protocol. A protocol identifies the
 * {@link io.escrowmq.spi.protocol.audit.Author} of a change, the broker writes the record together
 * with the change, and {@link io.escrowmq.spi.protocol.audit.AuditLog} reads the records.
 */
@NullMarked
package io.escrowmq.spi.protocol.audit;

import org.jspecify.annotations.NullMarked;
