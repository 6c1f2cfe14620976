/**
 * The light client, which sends and receives over the remoting protocol without the official
 * client. Applications start at {@link io.escrowmq.light.EscrowClient}.
 *
 * <p>Internally, {@code MessageDispatcher} gathers sends into record batches, and a {@code
 * RetryingRequest} retries a request over the {@code ServerChannel} to a broker, which has one
 * {@code ClientTcpConnection} at a time; {@code TopicRouteCache} knows the brokers of each topic. A
 * {@link io.escrowmq.light.Subscription} has a source: either {@code PopSource} with a {@code
 * PopFetcher} per broker, or {@code PullSource} with a {@code QueueReader} per queue. The {@code
 * ListenerPool} runs the fetched messages in the order that the package {@code internal.receiving}
 * decides. Only listener threads and application threads ever block on a response.
 */
@NullMarked
package io.escrowmq.light;

import org.jspecify.annotations.NullMarked;
