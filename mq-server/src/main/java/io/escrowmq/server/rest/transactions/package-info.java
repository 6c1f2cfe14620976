/**
 * The routes for transactions: searches, manual decisions, exports and check-back rules for
 * operators, and sends and check-backs for applications. Start at {@code TransactionController}.
 */
@NullMarked
package io.escrowmq.server.rest.transactions;

import org.jspecify.annotations.NullMarked;
