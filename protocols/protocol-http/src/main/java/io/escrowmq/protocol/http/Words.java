package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.http.Route.Handler;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.IntConsumer;

/**
 * Executes the commands that a consumer sends on its WebSocket. For example, {@code {"ack":["R"]}} is passed to the route {@code ack} as {@code {"receipts":["R"]}}. Stateless.
 */
final class Words {

  private static final String CREDITS = "credits";

  private final Map<String, Handler> routes;

  Words(Receipts receipts) {
    this.routes =
        Map.of(
            "ack", receipts::acknowledge,
            "retry", receipts::retry,
            "extend", receipts::extend,
            "dead", receipts::giveUp);
  }

  /**
   * Executes one command. Blocks.
   * @param request the request that opened the WebSocket
   * @param credits receives the additional credits that the consumer grants
   * @return the response
   */
  Answer hear(Request request, IntConsumer credits, byte[] text) {
    try {
      Object value = Json.read(ByteBuffer.wrap(text));
      if (value instanceof Map<?, ?> said && !said.containsKey(CREDITS)) {
        return settle(request, new LinkedHashMap<>(said));
      }
      JsonObject members = Json.object(value);
      int more = (int) members.number(CREDITS, 0, 1, Pushing.MOST_CREDITS);
      members.rejectUnknownMembers();
      credits.accept(more);
      return Answer.json(200, Map.of(CREDITS, more));
    } catch (RuntimeException e) {
      // Top-level handler: every failure must result in a response.
      return Problems.answer(e);
    }
  }

  private Answer settle(Request request, Map<Object, Object> said) {
    for (Map.Entry<String, Handler> route : routes.entrySet()) {
      if (said.containsKey(route.getKey())) {
        said.put("receipts", said.remove(route.getKey()));
        return route
            .getValue()
            .answer(request, ByteBuffer.wrap(Json.write(said)))
            .toCompletableFuture()
            .join();
      }
    }
    throw HttpProblemException.invalid(
        "The frame contains no known command",
        "There are: " + String.join(", ", new TreeSet<>(routes.keySet())) + ", " + CREDITS + ".");
  }
}
