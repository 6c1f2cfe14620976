/**
 * Finds a message by key or id, from its outbox row to its dead letters and its saga. Start with
 * {@code MessageFinder}, which runs one search for each place where a message can be.
 *
 * <p>A new search is listed in {@code MessageFinder}, and has its permission in {@code
 * CheckedMessageLookup}. An event that leaves no message is a row of {@code MessageEventTable}. Add
 * members to the server's {@code LookupView}, but no enum constants, which the former release
 * cannot merge during a rolling update.
 */
@NullMarked
package io.escrowmq.broker.lookup;

import org.jspecify.annotations.NullMarked;
