package io.escrowmq.protocol.http;

import io.escrowmq.http.api.JsonEncoding;
import io.escrowmq.protocol.http.HttpRoute.Handler;
import io.escrowmq.protocol.http.HttpRoute.Kind;
import java.util.List;

/**
 * Defines the routes of this port, which {@code docs/reference/http.md} and {@code openapi.json}
 * describe. Stateless.
 */
final class HttpRoutes {

  private static final String GET = "GET";
  private static final String POST = "POST";
  private static final String API = "/api/v1/";

  private HttpRoutes() {}

  static RouteTable of(
      HttpListenerContext node, ReceiveRoutes receiveRoutes, PushRoutes pushRoutes) {
    SendRoutes sendRoutes = new SendRoutes(node);
    ReceiptRoutes receiptRoutes = new ReceiptRoutes(node.router());
    TransactionRoutes transactionRoutes = new TransactionRoutes(node);
    AlibabaRoutes alibaba = new AlibabaRoutes(node, receiveRoutes, receiptRoutes);
    ServiceRoutes serviceRoutes = new ServiceRoutes(node);
    return new RouteTable(
        List.of(
            HttpRoute.of(GET, API + "health", Kind.PUBLIC, serviceRoutes::health),
            HttpRoute.of("HEAD", API + "health", Kind.PUBLIC, serviceRoutes::health),
            HttpRoute.of(GET, API + "openapi.json", Kind.PUBLIC, serviceRoutes::openApi),
            HttpRoute.of(POST, API + "messages?topic", Kind.NON_BLOCKING, sendRoutes::sendRaw)
                .withQuotaSlot()
                .withKey(),
            blockingRoute(POST, "messages", json(sendRoutes::sendJson)).withQuotaSlot().withKey(),
            readRoute(POST, "receive", json(receiveRoutes::receive)),
            readRoute(POST, "next", json(receiveRoutes::next)),
            readRoute(GET, "events", pushRoutes::events),
            readRoute(GET, "socket", pushRoutes::socket),
            blockingRoute(GET, "groups/{group}/horizon", new HorizonRoute(node)::horizon),
            blockingRoute(
                POST, "groups/{group}/verify", json(new VerificationRoute(node.router())::verify)),
            receiptRoute(receiptRoutes::acknowledge, "ack"),
            receiptRoute(receiptRoutes::retry, "retry"),
            receiptRoute(receiptRoutes::extend, "extend"),
            receiptRoute(receiptRoutes::deadLetter, "dead"),
            HttpRoute.of(POST, AlibabaRoutes.PATH, Kind.BLOCKING, alibaba::send).withQuotaSlot(),
            HttpRoute.of(GET, AlibabaRoutes.PATH, Kind.LONG_POLL, alibaba::receive).withQuotaSlot(),
            HttpRoute.of("DELETE", AlibabaRoutes.PATH, Kind.BLOCKING, alibaba::settle),
            blockingRoute(POST, "transactions", json(transactionRoutes::open)).withQuotaSlot(),
            blockingRoute(POST, "transactions/{id}/messages", json(transactionRoutes::add))
                .withQuotaSlot(),
            blockingRoute(GET, "transactions/{id}/messages", transactionRoutes::messages),
            blockingRoute(POST, "transactions/{id}/commit", json(transactionRoutes::commit)),
            blockingRoute(POST, "transactions/{id}/rollback", json(transactionRoutes::rollback)),
            blockingRoute(GET, "checks/{group}", transactionRoutes::openChecks),
            blockingRoute(POST, "checks/{group}/{handle}", json(transactionRoutes::answerCheck))));
  }

  private static HttpRoute blockingRoute(String method, String path, Handler handler) {
    return HttpRoute.of(method, API + path, Kind.BLOCKING, handler);
  }

  /** Returns a route that delivers the messages of a group. */
  private static HttpRoute readRoute(String method, String action, Handler handler) {
    return HttpRoute.of(method, API + "groups/{group}/" + action, Kind.LONG_POLL, handler)
        .withQuotaSlot();
  }

  /** Returns the route for an action on leased messages. */
  private static HttpRoute receiptRoute(Handler handler, String action) {
    return blockingRoute(POST, "groups/{group}/" + action, json(handler));
  }

  /**
   * Wraps a handler that expects JSON in UTF-8, so that a body in another charset is converted
   * first.
   */
  private static Handler json(Handler handler) {
    return (request, body) ->
        handler.handle(request, JsonEncoding.toUtf8(body, request.contentType()));
  }
}
