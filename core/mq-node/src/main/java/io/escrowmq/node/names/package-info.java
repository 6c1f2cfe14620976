/**
 * One broker under several names. Clients and tools see one broker per name, each with its own
 * listener and its own share of every topic's queues. All names share one broker and one store, so
 * adding or removing a name moves no data and only renumbers queues. Start at {@link
 * io.escrowmq.node.names.NamedBroker}.
 */
@NullMarked
package io.escrowmq.node.names;

import org.jspecify.annotations.NullMarked;
