package io.escrowmq.http.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a list of transactions.
 *
 * @param complete false if there may be more; continue with {@code nextCursor}
 */
public record TransactionPage(
    List<TransactionView> transactions, boolean complete, @Nullable String nextCursor) {}
