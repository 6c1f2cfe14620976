/**
 * Runs a server as a child process, for tests and benchmarks that must see it as a user does:
 * through its jar, ports and log. Start at {@link io.escrowmq.server.process.ServerProcess}. Not
 * part of the product.
 */
@NullMarked
package io.escrowmq.server.process;

import org.jspecify.annotations.NullMarked;
