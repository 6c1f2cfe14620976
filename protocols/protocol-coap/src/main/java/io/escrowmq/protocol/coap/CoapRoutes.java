package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.Link;
import io.escrowmq.device.topics.Peer;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.eclipse.californium.core.CoapResource;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;
import org.eclipse.californium.core.network.Exchange;
import org.eclipse.californium.core.server.ServerMessageDeliverer;
import org.eclipse.californium.elements.config.Configuration;

/**
 * Routes each request to its handler, and enforces the limits on open requests and observations. Thread-safe.
 */
final class CoapRoutes extends ServerMessageDeliverer {

  static final String RECEIPTS = "r";

  private static final String PATHS = "t";
  private static final String GROUPS = "g";
  private static final int MOST_OPEN_OF_A_PEER = 16;
  private static final int MOST_OPEN = 20_000;

  private final CoapNode node;
  private final int mostObservations;
  private final Set<Observation> observations = ConcurrentHashMap.newKeySet();
  private final Map<InetSocketAddress, Integer> openByPeer = new ConcurrentHashMap<>();
  private final AtomicInteger sequence = new AtomicInteger();
  private final AtomicLong observers = new AtomicLong();

  CoapRoutes(CoapNode node, Configuration configuration, int mostObservations) {
    super(new CoapResource(""), configuration);
    this.node = node;
    this.mostObservations = mostObservations;
  }

  @Override
  protected org.eclipse.californium.core.server.resources.Resource findResource(Exchange exchange) {
    node.counters().count(CoapNode.Event.REQUESTS);
    Request request = exchange.getRequest();
    List<String> levels = request.getOptions().getUriPath();
    boolean readsAPath =
        request.getCode() == CoAP.Code.GET && levels.size() > 1 && levels.getFirst().equals(PATHS);
    // Beyond the limit the request is served as a plain GET, whose response tells the client that
    // it is not observing.
    if (readsAPath && request.isObserve() && observations.size() < mostObservations) {
      return observation(exchange, levels.subList(1, levels.size()));
    }
    CoapResource once = answering(this::answer);
    once.setObservable(request.isObserveCancel());
    return once;
  }

  private CoapResource observation(Exchange exchange, List<String> levels) {
    Peer peer = node.peerOf(exchange.getRequest(), "observer-" + observers.incrementAndGet());
    try {
      requireServing();
      String path = Paths.of(levels);
      node.topics().rights().requireToSubscribe(peer.caller(), path);
      Observation observation = new Observation(node, peer, path, exchange, sequence);
      observations.add(observation);
      var _ = observation.ended().thenRun(() -> observations.remove(observation));
      return observation;
    } catch (BrokerException e) {
      return answering(refused -> refused.sendResponse(node.refusal(peer, e)));
    }
  }

  private static CoapResource answering(Consumer<Exchange> handler) {
    return new CoapResource("request") {
      @Override
      public void handleRequest(Exchange exchange) {
        handler.accept(exchange);
      }
    };
  }

  private void answer(Exchange exchange) {
    Peer peer = node.peerOf(exchange.getRequest(), "");
    node.requests().began();
    int open = openByPeer.merge(peer.address(), 1, Integer::sum);
    var _ =
        CompletableFuture.completedFuture(exchange)
            .thenCompose(_ -> route(exchange, peer, open))
            .exceptionally(failure -> node.refusal(peer, failure))
            .thenAccept(response -> {
              openByPeer.computeIfPresent(
                  peer.address(), (_, count) -> count == 1 ? null : count - 1);
              try {
                exchange.sendResponse(response);
              } finally {
                node.requests().ended();
              }
            });
  }

  private void requireServing() {
    if (node.requests().isClosed()) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING, "the server is shutting down", "Retry when the server is back.");
    }
  }

  private CompletionStage<Response> route(Exchange exchange, Peer peer, int open) {
    requireServing();
    if (open > MOST_OPEN_OF_A_PEER || node.requests().count() > MOST_OPEN) {
      throw new BrokerException(
          ErrorCode.THROTTLED,
          "a device may have "
              + MOST_OPEN_OF_A_PEER
              + " requests open, and all devices together "
              + MOST_OPEN,
          "Wait for responses, and retry.");
    }
    Request request = exchange.getRequest();
    List<String> levels = request.getOptions().getUriPath();
    String first = levels.isEmpty() ? "" : levels.getFirst();
    List<String> rest = levels.stream().skip(1).toList();
    if (first.equals(PATHS)) {
      return new Paths(node).answer(request, peer, rest);
    }
    return switch (request.getCode() + " " + first) {
      case "POST " + GROUPS -> new Groups(node).receive(exchange, peer, rest);
      case "DELETE " + RECEIPTS -> new Groups(node).acknowledge(peer, rest);
      default ->
          CompletableFuture.completedFuture(
              Answers.text(
                  CoAP.ResponseCode.NOT_FOUND,
                  "The routes are /t/PATH, POST /g/GROUP/TOPIC and DELETE /r/RECEIPT."));
    };
  }

  int observations() {
    return observations.size();
  }

  void look() {
    observations.forEach(Observation::look);
  }

  /**
   * Ends all observations at shutdown, and tells the observers to register again.
   */
  void endObservations() {
    observations.forEach(it -> it.end(Link.Ending.FAILED, "the server is shutting down"));
  }
}
