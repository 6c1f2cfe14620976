package io.escrowmq.broker.offsets;

import io.escrowmq.spi.storage.Mutation;
import java.util.List;

/**
 * An operator's skip of the first unfinished message of a POP queue, or of a key.
 *
 * @param committed the group's offset when the message was read; 0 for a key's message
 * @param cursor the group's cursor at that time, or 0. The queue has no message from the cursor up
 *     to {@code offset}
 * @param rows the dead letter and the audit record
 */
public record SkipRequest(
    long committed,
    long cursor,
    long offset,
    List<Mutation> rows,
    RangeEvidence.Skipped evidence) {}
