package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.http.HttpRoute.Handler;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.IntConsumer;

/**
 * Executes the commands that a consumer sends on its WebSocket. For example, {@code {"ack":["R"]}}
 * is passed to the route {@code ack} as {@code {"receipts":["R"]}}. Stateless.
 */
final class WebSocketCommands {

  private static final String CREDITS = "credits";

  private final Map<String, Handler> routes;

  WebSocketCommands(ReceiptRoutes receiptRoutes) {
    this.routes =
        Map.of(
            "ack", receiptRoutes::acknowledge,
            "retry", receiptRoutes::retry,
            "extend", receiptRoutes::extend,
            "dead", receiptRoutes::deadLetter);
  }

  /**
   * Executes one command. Blocks.
   *
   * @param request the request that opened the WebSocket
   * @param credits receives the additional credits that the consumer grants
   * @return the response
   */
  RouteResponse execute(RoutedRequest request, IntConsumer credits, byte[] text) {
    try {
      Object value = HttpJson.read(ByteBuffer.wrap(text));
      if (value instanceof Map<?, ?> command && !command.containsKey(CREDITS)) {
        return settle(request, new LinkedHashMap<>(command));
      }
      JsonObject fields = HttpJson.object(value);
      int more = (int) fields.number(CREDITS, 0, 1, PushRoutes.MAX_CREDITS);
      fields.rejectUnknownMembers();
      credits.accept(more);
      return RouteResponse.json(200, Map.of(CREDITS, more));
    } catch (RuntimeException e) {
      // Top-level handler: every failure must result in a response.
      return ProblemResponses.toResponse(e);
    }
  }

  private RouteResponse settle(RoutedRequest request, Map<Object, Object> command) {
    for (Map.Entry<String, Handler> route : routes.entrySet()) {
      if (command.containsKey(route.getKey())) {
        command.put("receipts", command.remove(route.getKey()));
        return route
            .getValue()
            .handle(request, ByteBuffer.wrap(HttpJson.write(command)))
            .toCompletableFuture()
            .join();
      }
    }
    throw HttpProblemException.invalid(
        "The frame contains no known command",
        "Supported commands: "
            + String.join(", ", new TreeSet<>(routes.keySet()))
            + ", "
            + CREDITS
            + ".");
  }
}
