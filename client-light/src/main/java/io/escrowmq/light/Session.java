package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Json;
import io.escrowmq.light.internal.Request;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What the parts of one client share.
 *
 * @param clientId its name for brokers
 * @param producerGroup of its messages
 */
record Session(Transport transport, Routes routes, Ids ids, String clientId, String producerGroup) {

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

  /**
   * Tells a broker what a client does. Brokers add up what the heartbeats of a connection say.
   *
   * @param producers elements of a JSON array
   * @param consumers the same
   */
  static Request heartbeat(String clientId, String producers, String consumers) {
    return new Request(Codes.HEARTBEAT)
        .withBody(
            "{\"clientID\":%s,\"producerDataSet\":[%s],\"consumerDataSet\":[%s]}"
                .formatted(Json.quote(clientId), producers, consumers));
  }

  /** Does not block. */
  CompletableFuture<Frame> ask(Link broker, Request request, String what) {
    return Exchange.begin(transport, new Exchange.Ask(broker, request, what));
  }
}
