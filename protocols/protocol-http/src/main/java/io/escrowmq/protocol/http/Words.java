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
 * What a consumer says on its socket: {@code {"ack":["R"]}} is what the route {@code ack} gets as
 * {@code {"receipts":["R"]}}. Stateless.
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
   * Does what the consumer says. Blocks.
   *
   * @param request by which the socket was opened
   * @param credits takes how many messages more the consumer has room for
   * @return what it is told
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
      // Top of what somebody says: whatever is wrong with it, it is answered.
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
        "This says nothing that means something here",
        "There are: " + String.join(", ", new TreeSet<>(routes.keySet())) + ", " + CREDITS + ".");
  }
}
