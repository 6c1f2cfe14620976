/**
 * Tables in which applications enqueue messages within their own transactions, in the store's
 * database or another one. Start at {@code IntakeRows}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.intake;

import org.jspecify.annotations.NullMarked;
