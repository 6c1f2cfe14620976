/**
 * Runs the links that a server's settings declare: connections, retries and rate limits. Start with
 * {@link io.escrowmq.node.links.LinkRunner}; the rules are in {@code io.escrowmq.broker.links}.
 */
@NullMarked
package io.escrowmq.node.links;

import org.jspecify.annotations.NullMarked;
