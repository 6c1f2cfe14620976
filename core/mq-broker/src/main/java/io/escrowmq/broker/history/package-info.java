/**
 * Stores the history of metrics and findings in table rows, so that the history moves with the
 * broker's store ({@code docs/internals/formats/history.md}). Start with {@link
 * io.escrowmq.broker.history.StoredHistory}.
 */
@NullMarked
package io.escrowmq.broker.history;

import org.jspecify.annotations.NullMarked;
