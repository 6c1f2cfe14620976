/**
 * The product: a Spring Boot application around one node.
 *
 * <p>Start at {@link io.escrowmq.server.EscrowServer} (the process), then {@link
 * io.escrowmq.server.NodeLifecycle} (when the node starts and stops). The REST API is in {@code
 * rest}; the settings and the command line client are in the modules {@code server-settings} and
 * {@code command-line}. Messages are delivered by the broker, which is reached through {@link
 * io.escrowmq.node.EscrowNode}.
 */
@NullMarked
package io.escrowmq.server;

import org.jspecify.annotations.NullMarked;
