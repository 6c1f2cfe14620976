package io.escrowmq.http.api;

import io.escrowmq.http.api.TransactionView.ProposalView;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import org.jspecify.annotations.Nullable;

/**
 * The result of a request about a transaction.
 *
 * @param outcome "decided", "repeated", "proposed", "rearmed" or "withdrawn"
 */
public record TransactionOutcome(
    String outcome,
    TransactionEntry.@Nullable Decision decision,
    @Nullable ProposalView proposal) {}
