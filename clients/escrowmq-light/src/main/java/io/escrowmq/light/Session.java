package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Request;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The state shared by the components of one client.
 * @param clientId the id by which brokers know the client
 * @param producerGroup the producer group of the client's messages
 * @param members the rebalancers by consumer group
 */
record Session(
    Transport transport,
    Routes routes,
    Ids ids,
    String clientId,
    String producerGroup,
    Map<String, Member> members,
    Replies replies) {

  /**
   * Generates unique message ids from 64 random bits and a counter. Thread-safe.
   */
  static final class Ids {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private final String prefix;
    private final AtomicLong counter;

    Ids() {
      SecureRandom random = new SecureRandom();
      this.prefix = HEX.toHexDigits(random.nextLong());
      this.counter = new AtomicLong(random.nextLong());
    }

    String next() {
      return prefix.concat(HEX.toHexDigits(counter.incrementAndGet()));
    }
  }

  ClientClock clock() {
    return transport.clock();
  }

  /**
   * Sends a request with retries. Does not block.
   */
  CompletableFuture<Frame> ask(Link broker, Request request, String what) {
    return Exchange.begin(transport, new Exchange.Ask(broker, request, what));
  }

  /**
   * Sends a long poll, with the deadline extended by the time for which the broker may suspend the request.
   */
  CompletableFuture<Frame> askPatiently(Exchange.Ask ask) {
    return Exchange.begin(
        transport, ask, transport.deadline() + TimeUnit.MILLISECONDS.toNanos(Group.WAIT_MS), false);
  }

  /**
   * Sends a request with a short deadline. For requests that are repeated anyway and that other work waits for.
   */
  CompletableFuture<Frame> askBriefly(Exchange.Ask ask) {
    return Exchange.begin(
        transport,
        ask,
        clock().nanos() + TimeUnit.MILLISECONDS.toNanos(2 * Request.USUAL_LIMIT_MS),
        false);
  }

  /**
   * Sends a best-effort request, which is abandoned if the broker is not connected.
   */
  CompletableFuture<Frame> farewell(Link broker, Request request) {
    return askBriefly(
        new Exchange.Ask(
            broker, request, "notifying a broker", Set.of(), () -> broker.ready() != null));
  }

  /**
   * Runs a non-blocking task after a delay, unless the client is closed by then.
   */
  void later(long pauseMs, Runnable task) {
    transport.later(
        pauseMs,
        () -> {
          if (!transport.isClosed()) {
            task.run();
          }
        });
  }
}
