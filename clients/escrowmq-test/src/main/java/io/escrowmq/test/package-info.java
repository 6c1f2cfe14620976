/**
 * A server for the tests of an application: {@link io.escrowmq.test.EscrowTest} on a test class
 * gives it one, {@link io.escrowmq.test.EscrowServer} is what a test can do with it.
 */
@NullMarked
package io.escrowmq.test;

import org.jspecify.annotations.NullMarked;
