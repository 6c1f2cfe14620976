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
 * What the parts of one client share.
 *
 * @param clientId its name for brokers
 * @param producerGroup of its messages
 * @param members by their groups
 */
record Session(
    Transport transport,
    Routes routes,
    Ids ids,
    String clientId,
    String producerGroup,
    Map<String, Member> members,
    Replies replies) {

  /** Gives messages ids that nobody else has: 64 random bits and a counter. Thread-safe. */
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

  /** Does not block. */
  CompletableFuture<Frame> ask(Link broker, Request request, String what) {
    return Exchange.begin(transport, new Exchange.Ask(broker, request, what));
  }

  /** For a request that the broker keeps while it has nothing. */
  CompletableFuture<Frame> askPatiently(Exchange.Ask ask) {
    return Exchange.begin(
        transport, ask, transport.deadline() + TimeUnit.MILLISECONDS.toNanos(Group.WAIT_MS), false);
  }

  /** For a request that comes again by itself, and that others wait for. */
  CompletableFuture<Frame> askBriefly(Exchange.Ask ask) {
    return Exchange.begin(
        transport,
        ask,
        clock().nanos() + TimeUnit.MILLISECONDS.toNanos(2 * Request.USUAL_LIMIT_MS),
        false);
  }

  /** For a request that is not worth waiting for a broker that is away. */
  CompletableFuture<Frame> farewell(Link broker, Request request) {
    return askBriefly(
        new Exchange.Ask(
            broker, request, "telling a broker", Set.of(), () -> broker.ready() != null));
  }

  /** Runs a task that does not block after a pause, unless the client is closed. */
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
