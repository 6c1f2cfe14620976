/**
 * A server for application tests. {@link io.escrowmq.test.EscrowTest} on a test class provides the
 * server, and {@link io.escrowmq.test.EscrowServer} controls it.
 */
@NullMarked
package io.escrowmq.test;

import org.jspecify.annotations.NullMarked;
