package io.escrowmq.protocol.http;

import io.escrowmq.http.api.JsonEncoding;
import io.escrowmq.protocol.http.HttpRoute.Handler;
import io.escrowmq.protocol.http.HttpRoute.Kind;
import java.util.List;

/**
 * Defines the routes of this port, which {@code docs/http.md} and {@code openapi.json} describe.
 * Stateless.
 */
final class HttpRoutes {

  private static final String GET = "GET";
  private static final String POST = "POST";
  private static final String API = "/api/v1/";

  private HttpRoutes() {}

  static RouteTable of(
      HttpListenerContext node, ReceiveRoutes receiveRoutes, PushRoutes pushRoutes) {
    SendRoutes sendRoutes = new SendRoutes(node);
    ReceiptRoutes receiptRoutes = pushRoutes.receiptRoutes();
    TransactionRoutes transactionRoutes = new TransactionRoutes(node);
    AlibabaRoutes alibaba = new AlibabaRoutes(node, receiveRoutes, receiptRoutes);
    ServiceRoutes serviceRoutes = new ServiceRoutes(node);
    return new RouteTable(
        List.of(
            HttpRoute.of(GET, API + "health", Kind.PUBLIC, serviceRoutes::health),
            HttpRoute.of("HEAD", API + "health", Kind.PUBLIC, serviceRoutes::health),
            HttpRoute.of(GET, API + "openapi.json", Kind.PUBLIC, serviceRoutes::openApi),
            HttpRoute.of(POST, API + "messages?topic", Kind.QUICK, sendRoutes::sendRaw)
                .withQuotaSlot()
                .withKey(),
            HttpRoute.of(POST, API + "messages", Kind.BESIDE, json(sendRoutes::sendJson))
                .withQuotaSlot()
                .withKey(),
            HttpRoute.of(
                    POST,
                    API + "groups/{group}/receive",
                    Kind.WAITING,
                    json(receiveRoutes::receive))
                .withQuotaSlot(),
            readRoute(POST, "next", json(receiveRoutes::next)),
            readRoute(GET, "events", pushRoutes::events),
            readRoute(GET, "socket", pushRoutes::socket),
            receiptRoute(receiptRoutes::acknowledge, "ack"),
            receiptRoute(receiptRoutes::retry, "retry"),
            receiptRoute(receiptRoutes::extend, "extend"),
            receiptRoute(receiptRoutes::deadLetter, "dead"),
            HttpRoute.of(POST, AlibabaRoutes.PATH, Kind.BESIDE, alibaba::send).withQuotaSlot(),
            HttpRoute.of(GET, AlibabaRoutes.PATH, Kind.WAITING, alibaba::receive).withQuotaSlot(),
            HttpRoute.of("DELETE", AlibabaRoutes.PATH, Kind.BESIDE, alibaba::settle),
            HttpRoute.of(POST, API + "transactions", Kind.BESIDE, json(transactionRoutes::open))
                .withQuotaSlot(),
            HttpRoute.of(
                    POST,
                    API + "transactions/{id}/messages",
                    Kind.BESIDE,
                    json(transactionRoutes::add))
                .withQuotaSlot(),
            HttpRoute.of(
                GET, API + "transactions/{id}/messages", Kind.BESIDE, transactionRoutes::messages),
            HttpRoute.of(
                POST,
                API + "transactions/{id}/commit",
                Kind.BESIDE,
                json(transactionRoutes::commit)),
            HttpRoute.of(
                POST,
                API + "transactions/{id}/rollback",
                Kind.BESIDE,
                json(transactionRoutes::rollback)),
            HttpRoute.of(GET, API + "checks/{group}", Kind.BESIDE, transactionRoutes::openChecks),
            HttpRoute.of(
                POST,
                API + "checks/{group}/{handle}",
                Kind.BESIDE,
                json(transactionRoutes::answerCheck))));
  }

  /** Returns a route that delivers the messages of a group. */
  private static HttpRoute readRoute(String method, String action, Handler handler) {
    return HttpRoute.of(method, API + "groups/{group}/" + action, Kind.WAITING, handler)
        .withQuotaSlot();
  }

  /** Returns the route for an action on leased messages. */
  private static HttpRoute receiptRoute(Handler handler, String action) {
    return HttpRoute.of(POST, API + "groups/{group}/" + action, Kind.BESIDE, json(handler));
  }

  /** Adapts a handler that reads JSON in UTF-8 to bodies in any charset. */
  private static Handler json(Handler handler) {
    return (request, body) ->
        handler.handle(request, JsonEncoding.toUtf8(body, request.contentType()));
  }
}
