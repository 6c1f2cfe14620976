/**
 * Runs the links that a server's settings declare: connections, retries and rate limits. Start with
 * {@link io.escrowmq.links.connector.LinkRunner}; the rules are in {@code io.escrowmq.links}.
 */
@NullMarked
package io.escrowmq.links.connector;

import org.jspecify.annotations.NullMarked;
