/**
 * The light client: sends and receives over the remoting protocol, without the official client.
 * Applications begin at {@link io.escrowmq.light.EscrowClient}. Inside, an {@code Exchange} tries a
 * request until it is decided, over the {@code Link} to a broker, which has one {@code Connection}
 * at a time; {@code Routes} knows the brokers of each topic. A {@link
 * io.escrowmq.light.Subscription} has a {@code Source}, which is {@code Pops} with a {@code Popper}
 * for each broker or {@code Pulls} with a {@code QueueReader} for each queue, and {@code Job}s for
 * its threads. Only these and the application's own threads ever wait for an answer.
 */
@NullMarked
package io.escrowmq.light;

import org.jspecify.annotations.NullMarked;
