/**
 * A JVM in which tests run servers one after another; once the classes are loaded, a start takes a
 * third of a second. Tests advance the server's clock, make requests fail, and read the recorded
 * events. Nothing here is reachable over the network. Start with {@link
 * io.escrowmq.server.testing.TestServers}.
 *
 * <p>The build puts this package into a separate jar, {@code mq-server-testing.jar}, which is part
 * of {@code escrowmq-test} but not of any installation.
 */
@NullMarked
package io.escrowmq.server.testing;

import org.jspecify.annotations.NullMarked;
