/**
 * Chooses the brokers of a request. Start at {@link
 * io.escrowmq.protocol.http.routing.BrokerRouter}.
 */
@NullMarked
package io.escrowmq.protocol.http.routing;

import org.jspecify.annotations.NullMarked;
