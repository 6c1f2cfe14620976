package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceQuota;
import io.escrowmq.spi.protocol.security.Principal;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.eclipse.californium.core.CoapResource;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.MediaTypeRegistry;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;
import org.eclipse.californium.core.network.Exchange;
import org.eclipse.californium.core.server.ServerMessageDeliverer;
import org.eclipse.californium.elements.config.Configuration;

/**
 * Routes each request to its handler, and enforces the limits on open requests and observations.
 * Thread-safe.
 */
final class CoapRoutes extends ServerMessageDeliverer {

  static final String RECEIPTS = "r";

  private static final String PATHS = "t";
  private static final String GROUPS = "g";
  private static final List<String> DISCOVERY = List.of(".well-known", "core");

  /** The routes, in the CoRE Link Format (source: RFC 6690). */
  private static final String LINKS =
      "</t>;rt=\"escrowmq.paths\";obs,</g>;rt=\"escrowmq.groups\",</r>;rt=\"escrowmq.receipts\"";

  private static final int MAX_OPEN_PER_PEER = 16;
  private static final int MAX_OPEN = 20_000;

  private final CoapContext coapContext;
  private final DeviceQuota quota;
  private final Set<CoapObservation> observations = ConcurrentHashMap.newKeySet();
  private final Map<InetSocketAddress, Integer> openByPeer = new ConcurrentHashMap<>();
  private final AtomicInteger sequence = new AtomicInteger();
  private final AtomicLong observers = new AtomicLong();

  CoapRoutes(CoapContext coapContext, Configuration configuration, DeviceQuota quota) {
    super(new CoapResource(""), configuration);
    this.coapContext = coapContext;
    this.quota = quota;
  }

  @Override
  protected org.eclipse.californium.core.server.resources.Resource findResource(Exchange exchange) {
    coapContext.counters().count(CoapContext.Event.REQUESTS_TOTAL);
    Request request = exchange.getRequest();
    List<String> levels = request.getOptions().getUriPath();
    Optional<Response> refusal = CoapOptions.refusalOf(request, levels.indexOf(GROUPS) == 0);
    if (refusal.isPresent()) {
      coapContext.counters().count(CoapContext.Event.REQUESTS_REFUSED_TOTAL);
      return resourceFor(refused -> refused.sendResponse(refusal.get()));
    }
    String user = UserPskStore.userOf(request).map(Principal::name).orElse("");
    boolean readsAPath =
        request.getCode() == CoAP.Code.GET && levels.size() > 1 && levels.getFirst().equals(PATHS);
    // If the limit on observations is reached, the request is served as a plain GET. The response
    // then has no Observe option, which tells the client that it is not registered.
    if (readsAPath
        && request.isObserve()
        && !CoapOptions.asksForLaterBlock(request)
        && quota.tryAdd(user, 1).isEmpty()) {
      return observation(exchange, user, levels.subList(1, levels.size()));
    }
    CoapResource once = resourceFor(this::handle);
    once.setObservable(request.isObserveCancel());
    return once;
  }

  private CoapResource observation(Exchange exchange, String user, List<String> levels) {
    ClientIdentity clientIdentity =
        coapContext.identityOf(exchange.getRequest(), "observer-" + observers.incrementAndGet());
    try {
      requireServing();
      String path = CoapPathHandler.of(levels);
      CoapQuery _ = CoapQuery.of(exchange.getRequest().getOptions().getUriQuery(), List.of());
      coapContext.topics().rights().requireToSubscribe(clientIdentity.caller(), path);
      CoapObservation observation =
          new CoapObservation(coapContext, clientIdentity, path, exchange, sequence);
      observations.add(observation);
      var _ =
          observation
              .ended()
              .thenRun(() -> {
                quota.add(user, -1);
                observations.remove(observation);
              });
      return observation;
    } catch (BrokerException e) {
      quota.add(user, -1);
      return resourceFor(
          refused -> refused.sendResponse(coapContext.errorResponse(clientIdentity, e)));
    }
  }

  private static CoapResource resourceFor(Consumer<Exchange> handler) {
    return new CoapResource("request") {
      @Override
      public void handleRequest(Exchange exchange) {
        handler.accept(exchange);
      }
    };
  }

  private void handle(Exchange exchange) {
    ClientIdentity clientIdentity = coapContext.identityOf(exchange.getRequest(), "");
    coapContext.requests().began();
    int open = openByPeer.merge(clientIdentity.address(), 1, Integer::sum);
    var _ =
        CompletableFuture.completedFuture(exchange)
            .thenCompose(_ -> route(exchange, clientIdentity, open))
            .exceptionally(failure -> coapContext.errorResponse(clientIdentity, failure))
            .thenAccept(response -> {
              openByPeer.computeIfPresent(
                  clientIdentity.address(), (_, count) -> count == 1 ? null : count - 1);
              try {
                exchange.sendResponse(response);
              } finally {
                coapContext.requests().ended();
              }
            });
  }

  private void requireServing() {
    if (coapContext.requests().isClosed()) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING, "the server is shutting down", "Retry when the server is back.");
    }
  }

  private CompletionStage<Response> route(
      Exchange exchange, ClientIdentity clientIdentity, int open) {
    requireServing();
    if (open > MAX_OPEN_PER_PEER || coapContext.requests().count() > MAX_OPEN) {
      throw new BrokerException(
          ErrorCode.THROTTLED,
          "too many open requests: the limit is "
              + MAX_OPEN_PER_PEER
              + " per device, and the limit for all devices is "
              + MAX_OPEN,
          "Wait for responses, and retry.");
    }
    Request request = exchange.getRequest();
    List<String> levels = request.getOptions().getUriPath();
    String first = levels.isEmpty() ? "" : levels.getFirst();
    List<String> rest = levels.stream().skip(1).toList();
    if (levels.equals(DISCOVERY)) {
      return CompletableFuture.completedFuture(discover(request));
    }
    if (first.equals(PATHS)) {
      return new CoapPathHandler(coapContext).handle(request, clientIdentity, rest);
    }
    return switch (request.getCode() + " " + first) {
      case "POST " + GROUPS ->
          new CoapGroupHandler(coapContext).receive(exchange, clientIdentity, rest);
      case "DELETE " + RECEIPTS ->
          new CoapGroupHandler(coapContext).acknowledge(clientIdentity, rest);
      default ->
          CompletableFuture.completedFuture(
              CoapResponses.text(
                  CoAP.ResponseCode.NOT_FOUND,
                  "Unknown route. The routes are /t/PATH, POST /g/GROUP/TOPIC and DELETE"
                      + " /r/RECEIPT."));
    };
  }

  /** Lists the routes. RFC 6690 (section 4.1) lets a server ignore the query. */
  private static Response discover(Request request) {
    if (request.getCode() != CoAP.Code.GET) {
      return CoapResponses.text(CoAP.ResponseCode.METHOD_NOT_ALLOWED, "Use GET.");
    }
    Response response = new Response(CoAP.ResponseCode.CONTENT);
    response.setPayload(LINKS);
    response.getOptions().setContentFormat(MediaTypeRegistry.APPLICATION_LINK_FORMAT);
    return CoapOptions.accepted(request, CoapResponses.withETag(response));
  }

  int observations() {
    return observations.size();
  }

  void expireObservations() {
    observations.forEach(CoapObservation::checkExpiry);
  }

  /** Ends all observations at shutdown, and tells the observers to register again. */
  void endObservations() {
    observations.forEach(it ->
        it.disconnect(DeviceConnection.DisconnectReason.FAILED, "the server is shutting down"));
  }
}
