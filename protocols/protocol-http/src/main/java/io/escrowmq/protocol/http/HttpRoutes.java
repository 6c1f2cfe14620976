package io.escrowmq.protocol.http;

import io.escrowmq.protocol.http.Route.Handler;
import io.escrowmq.protocol.http.Route.Kind;
import java.util.List;

/**
 * Defines the routes of this port, which {@code docs/http.md} describes. Stateless.
 */
final class HttpRoutes {

  private static final String GET = "GET";
  private static final String POST = "POST";
  private static final String API = "/api/v1/";

  private HttpRoutes() {}

  static RouteTable of(HttpNode node, Receiving receiving, Pushing pushing) {
    Sending sending = new Sending(node);
    Receipts receipts = pushing.receipts();
    Transactions transactions = new Transactions(node);
    AlibabaRoutes alibaba = new AlibabaRoutes(node, receiving, receipts);
    return new RouteTable(
        List.of(
            Route.of(POST, API + "messages?topic", Kind.QUICK, sending::one).withKey(),
            Route.of(POST, API + "messages", Kind.BESIDE, sending::some).withKey(),
            Route.of(POST, API + "groups/{group}/receive", Kind.WAITING, receiving::receive),
            Route.of(GET, API + "groups/{group}/events", Kind.WAITING, pushing::events),
            Route.of(GET, API + "groups/{group}/socket", Kind.WAITING, pushing::socket),
            about(receipts::acknowledge, "ack"),
            about(receipts::retry, "retry"),
            about(receipts::extend, "extend"),
            about(receipts::giveUp, "dead"),
            Route.of(POST, AlibabaRoutes.PATH, Kind.BESIDE, alibaba::send),
            Route.of(GET, AlibabaRoutes.PATH, Kind.WAITING, alibaba::receive),
            Route.of("DELETE", AlibabaRoutes.PATH, Kind.BESIDE, alibaba::settle),
            Route.of(POST, API + "transactions", Kind.BESIDE, transactions::open),
            Route.of(POST, API + "transactions/{id}/messages", Kind.BESIDE, transactions::add),
            Route.of(GET, API + "transactions/{id}/messages", Kind.BESIDE, transactions::messages),
            Route.of(POST, API + "transactions/{id}/commit", Kind.BESIDE, transactions::commit),
            Route.of(POST, API + "transactions/{id}/rollback", Kind.BESIDE, transactions::rollback),
            Route.of(GET, API + "checks/{group}", Kind.BESIDE, transactions::openChecks),
            Route.of(
                POST, API + "checks/{group}/{handle}", Kind.BESIDE, transactions::answerCheck)));
  }

  /**
   * Returns the route for an action on leased messages.
   */
  private static Route about(Handler handler, String word) {
    return Route.of(POST, API + "groups/{group}/" + word, Kind.BESIDE, handler);
  }
}
