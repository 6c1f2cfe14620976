package io.escrowmq.benchmarks.harness;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Fills a server through the light client. */
public final class LightLoad {
  private static final int MAX_IN_FLIGHT = 500;

  private LightLoad() {}

  /**
   * Sends the messages numbered {@code from} (inclusive) to {@code to} (exclusive), and throws
   * unless all are acknowledged.
   */
  public static void send(EscrowClient client, int from, int to, IntFunction<Outgoing> messages) {
    for (int first = from; first < to; first += MAX_IN_FLIGHT) {
      IntStream numbers = IntStream.range(first, Math.min(to, first + MAX_IN_FLIGHT));
      client.sendEach(numbers.mapToObj(messages).toList()).forEach(CompletableFuture::join);
    }
  }
}
