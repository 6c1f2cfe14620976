package io.escrowmq.spi.protocol.audit;

import io.escrowmq.spi.storage.Internal;

/**
 * A change that an operator made.
 *
 * @param atMs the time, in milliseconds since the epoch
 * @param user the operator; empty if unauthenticated
 * @param action the action, for example {@code topic.delete}
 * @param subject the name of the affected resource
 * @param json the complete record, as described in {@code docs/internals/formats/audit-log.md}
 */
@Internal
public record AuditEntry(long atMs, String user, String action, String subject, String json) {}
