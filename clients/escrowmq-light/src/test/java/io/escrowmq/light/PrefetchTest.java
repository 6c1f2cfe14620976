package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.PrefetchLimiter;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.PullReservation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The memory of a subscription does not grow with the number of its queues. */
@Timeout(60)
final class PrefetchTest {

  private static final int LARGE_BYTES = 4 << 20;

  private final PrefetchLimiter limiter = new PrefetchLimiter(true, 1, 1);
  private final List<PullReservation> queues =
      Stream.generate(() -> new PullReservation(limiter)).limit(80).toList();

  @Test
  void aSilentBrokersReservationsExpire() {
    assertThat(queues.stream().filter(it -> it.tryAcquire(0)).toList()).hasSize(8);

    queues.forEach(it -> it.releaseIfExpired(TimeUnit.SECONDS.toNanos(1)));

    assertThat(queues.get(8).tryAcquire(0)).isTrue();
  }

  @Test
  void everyThreadGetsAMessageHoweverLarge() {
    PrefetchLimiter twenty = new PrefetchLimiter(true, 20, 100);
    twenty.onFetched(1, LARGE_BYTES);

    assertThat(IntStream.range(0, 80).filter(it -> twenty.tryReserve(LARGE_BYTES)).count())
        .isEqualTo(20);
  }

  @Test
  void idleQueuesAllPollAndABurstBeyondTheLimitIsPulledAgain() throws Exception {
    CountDownLatch mayEnd = new CountDownLatch(1);
    AtomicInteger handled = new AtomicInteger();
    byte[] large = ScriptedServer.message(5, "x".repeat(LARGE_BYTES - 100));
    try (ScriptedServer server = new ScriptedServer();
        EscrowClient client = EscrowClient.at(server.address()).clock(new ManualClock()).start()) {
      server.hasQueues(12);
      client.listen(
          Listening.to("orders", "billing").concurrency(1).broadcast(),
          message -> {
            mayEnd.await();
            handled.incrementAndGet();
          });
      for (ScriptedServer.ReceivedRequest poll : longPolls(server, 12)) {
        poll.answer(ProtocolCodes.SUCCESS, large, "nextBeginOffset", "6", "maxOffset", "6");
      }
      // The response to a send follows the burst on the same connection.
      CompletableFuture<Sent> marker = client.sendAsync(Outgoing.to("orders", "marker"));
      server.next().stored(0);
      marker.get();
      mayEnd.countDown();

      int repeated = 0;
      for (int atEnd = 0; atEnd < 12; ) {
        ScriptedServer.ReceivedRequest pull = server.next(ProtocolCodes.PULL);
        if (pull.field("queueOffset").equals("5")) {
          repeated++;
          pull.answer(ProtocolCodes.SUCCESS, large, "nextBeginOffset", "6", "maxOffset", "6");
        } else {
          atEnd++;
        }
      }
      assertThat(repeated).as("beyond 32 MiB and one response").isEqualTo(3);
      Awaitility.await().until(() -> handled.get() == 12);
    }
  }

  /** Responds as for empty queues until each queue has a long poll. */
  private static List<ScriptedServer.ReceivedRequest> longPolls(ScriptedServer server, int count)
      throws InterruptedException {
    List<ScriptedServer.ReceivedRequest> polls = new ArrayList<>();
    while (polls.size() < count) {
      ScriptedServer.ReceivedRequest request = server.next();
      if (request.frame().code() != ProtocolCodes.PULL) {
        request.answer(ProtocolCodes.SUCCESS, "offset", "5");
      } else if (request.field("suspendTimeoutMillis").equals("0")) {
        request.answer(ProtocolCodes.NOT_FOUND, "nextBeginOffset", "5", "maxOffset", "5");
      } else {
        polls.add(request);
      }
    }
    return polls;
  }
}
