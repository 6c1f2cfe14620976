/**
 * The requests of remoting clients, parsed from header fields and bodies, with errors that name the
 * offending field. Start with {@link io.escrowmq.protocol.remoting.request.RemotingRequest}, which
 * lists all request types. The interface is sealed, so the compiler reports every place that must
 * handle a new type. Depends only on the frame format.
 */
@NullMarked
package io.escrowmq.protocol.remoting.request;

import org.jspecify.annotations.NullMarked;
