package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Subscription;
import io.escrowmq.server.process.SeaweedFsProcess;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assumptions;

/**
 * A topic of numbered messages for the archive's campaigns. Each account's messages are in order,
 * and a body can be computed from its number. A quarter of each body is random. One thread sends.
 */
final class ArchivedLedger implements AutoCloseable {
  static final String TOPIC = "ledger";
  static final int BODY_BYTES = 4096;
  static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final int ACCOUNTS = 8;

  private final EscrowClient client;
  private final AtomicLong sent = new AtomicLong();
  private int groups;

  /** A new consumer group that checks every message. */
  final class Replay implements AutoCloseable {
    final AtomicLong received = new AtomicLong();
    final AtomicLong repeated = new AtomicLong();
    private final AtomicLongArray nextByAccount = new AtomicLongArray(ACCOUNTS);
    private final AtomicReference<String> violation = new AtomicReference<>("");
    private final Subscription subscription;

    private Replay(Duration timePerMessage) {
      subscription =
          client.listen(
              Listening.to(TOPIC, "replay-" + groups++).byQueue().ordered(),
              256,
              messages -> {
                messages.forEach(it -> check(it.body()));
                LockSupport.parkNanos(timePerMessage.toNanos() * messages.size());
              });
    }

    private void check(byte[] body) {
      long number = ByteBuffer.wrap(body).getLong();
      int account = Math.floorMod(number, ACCOUNTS);
      long expected = nextByAccount.get(account) * ACCOUNTS + account;
      if (number > expected || !Arrays.equals(body, body(number))) {
        violation.compareAndSet(
            "", "expected message " + expected + ", but got a later or changed " + number);
      } else if (number < expected) {
        repeated.incrementAndGet();
      } else {
        nextByAccount.incrementAndGet(account);
        received.incrementAndGet();
      }
    }

    void assertNoGap() {
      assertThat(violation).hasValue("");
    }

    @Override
    public void close() {
      subscription.close();
      assertNoGap();
    }
  }

  ArchivedLedger(String nameServers, ServerProcess server) {
    assertThat(server.request("POST", "/api/v1/topics", "{\"name\":\"ledger\",\"queues\":4}"))
        .contains("\"name\":\"ledger\"");
    client = EscrowClient.at(nameServers).timeout(TIMEOUT).start();
  }

  /** Starts the bucket's server, or skips the test. */
  static SeaweedFsProcess startBucket(Path directory) throws IOException {
    if (!SeaweedFsProcess.isInstalled()) {
      System.out.println("left out: the archive's campaigns (SeaweedFS) needs weed");
      Assumptions.abort("needs weed");
    }
    return new SeaweedFsProcess(directory);
  }

  /** Returns the first number with this name in a JSON response. */
  static long field(String json, String name) {
    Matcher found = Pattern.compile("\"" + name + "\":(\\d+)").matcher(json);
    assertThat(found.find()).as("%s in %s", name, json).isTrue();
    return Long.parseLong(found.group(1));
  }

  static long pendingMessages(ServerProcess server) {
    return field(server.get("/api/v1/archive/topics?search=" + TOPIC), "pendingMessages");
  }

  void send(int count) {
    client
        .sendEach(
            LongStream.range(sent(), sent() + count)
                .mapToObj(n -> Outgoing.to(TOPIC, body(n)).orderedBy(Long.toString(n % ACCOUNTS)))
                .toList())
        .forEach(CompletableFuture::join);
    sent.addAndGet(count);
  }

  long sent() {
    return sent.get();
  }

  Replay replay(Duration timePerMessage) {
    return new Replay(timePerMessage);
  }

  /** Checks that a new group receives every message once, unchanged and in order. */
  void verify() {
    try (Replay replay = replay(Duration.ZERO)) {
      await("all messages")
          .atMost(TIMEOUT.multipliedBy(3))
          .failFast(replay::assertNoGap)
          .until(replay.received::get, it -> it == sent());
      assertThat(replay.repeated).hasValue(0);
    }
  }

  private static byte[] body(long number) {
    byte[] random = new byte[BODY_BYTES / 4];
    new SplittableRandom(number).nextBytes(random);
    return ByteBuffer.allocate(BODY_BYTES).putLong(number).put(random).array();
  }

  @Override
  public void close() {
    client.close();
  }
}
