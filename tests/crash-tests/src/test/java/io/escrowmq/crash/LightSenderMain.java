package io.escrowmq.crash;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * The main class of a light client process that the test kills. The client sends numbered messages
 * with idempotency keys, starting at the number in the second argument, and prints the number up to
 * which all are stored. It also consumes by queue in a group that it shares with the test, and
 * prints the received messages.
 */
final class LightSenderMain {

  static final String HEARD = "heard ";

  private static final int AT_ONCE = 8;

  private LightSenderMain() {}

  public static void main(String[] arguments) {
    Thread.ofPlatform().daemon().start(LightSenderMain::endWithTheTest);
    EscrowClient client = EscrowClient.at(arguments[0]).timeout(Duration.ofMinutes(5)).start();
    client.listen(byQueue(), message -> System.out.println(HEARD + message.text()));
    for (int next = Integer.parseInt(arguments[1]); ; next += AT_ONCE) {
      client
          .sendEach(
              IntStream.range(next, next + AT_ONCE).mapToObj(LightSenderMain::message).toList())
          .forEach(CompletableFuture::join);
      System.out.println(next + AT_ONCE);
      LockSupport.parkNanos(LightCampaign.PAUSE.toNanos());
    }
  }

  static Listening byQueue() {
    return Listening.to(MixedLoad.PLAIN, "light-queues")
        .and(MixedLoad.DELAYED)
        .and(MixedLoad.TRANSACTIONAL)
        .byQueue();
  }

  static String keyOf(int number) {
    return "process-" + number;
  }

  private static Outgoing message(int number) {
    return Outgoing.to(MixedLoad.PLAIN, keyOf(number))
        .key(keyOf(number))
        .idempotencyKey(keyOf(number));
  }

  private static void endWithTheTest() {
    try {
      System.in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      Runtime.getRuntime().halt(0);
    }
  }
}
