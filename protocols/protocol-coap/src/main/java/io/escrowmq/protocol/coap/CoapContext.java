package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.DeviceTopics;
import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.protocol.net.InFlightRequestCounter;
import io.escrowmq.protocol.net.MetricValues;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;

/**
 * The state that all requests of a listener share.
 *
 * @param blocking starts a virtual thread for each task
 */
record CoapContext(
    DeviceTopics topics,
    TimeSource time,
    Executor blocking,
    PeerFaultLog faults,
    InFlightRequestCounter requests,
    MetricValues<Event> counters) {

  /** The events that are counted. */
  enum Event {
    REQUESTS_TOTAL,
    REQUESTS_REFUSED_TOTAL,
    TRANSFERS_DROPPED_TOTAL
  }

  /** Returns the identity of the client that sent a request. */
  ClientIdentity identityOf(Request request, String clientId) {
    InetSocketAddress from = request.getSourceContext().getPeerAddress();
    return new ClientIdentity(
        new Caller(UserPskStore.userOf(request), from.getAddress(), _ -> {}), clientId, from);
  }

  /** Returns the response to a failed request. */
  Response errorResponse(ClientIdentity clientIdentity, Throwable failure) {
    BrokerException refusal = BrokerFailures.of(failure);
    counters.count(Event.REQUESTS_REFUSED_TOTAL);
    if (!topics.rights().isKnown(clientIdentity.caller())) {
      return CoapResponses.text(
          CoAP.ResponseCode.UNAUTHORIZED,
          "the user was deleted or disabled, or its secret has changed. Perform a new"
              + " handshake.");
    }
    if (refusal.code() == ErrorCode.NO_PERMISSION) {
      faults.report(PeerFaultLog.Kind.ACCESS, clientIdentity.address(), refusal.describe());
    }
    return CoapResponses.of(refusal);
  }
}
