/**
 * The requests that only admin tools send. {@code AdminRequestDispatcher} passes each request to
 * the {@code *AdminHandler} of its subject.
 */
@NullMarked
package io.escrowmq.protocol.remoting.admin;

import org.jspecify.annotations.NullMarked;
