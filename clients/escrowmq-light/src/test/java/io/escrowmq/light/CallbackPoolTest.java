package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.CallbackPool;
import io.escrowmq.light.internal.DaemonThreads;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Blocked callbacks do not hold up the other futures of their responses. */
@Timeout(60)
final class CallbackPoolTest {

  private static final int POOL_THREADS = 4;

  private final Queue<Runnable> checks = new ConcurrentLinkedQueue<>();
  private final CallbackPool pool =
      new CallbackPool(DaemonThreads.factory("callback"), checks::add);

  @Test
  void callbacksMayWaitForTheFuturesOfLaterResponses() throws InterruptedException {
    int callbacks = 50 * POOL_THREADS;
    CountDownLatch returned = new CountDownLatch(callbacks);
    CompletableFuture<Boolean> later = new CompletableFuture<>();
    for (int i = 0; i < callbacks; i++) {
      pool.execute(
          1,
          index -> {
            later.join();
            returned.countDown();
          });
    }
    pool.execute(1, index -> later.complete(true));

    assertThat(returned.await(50, TimeUnit.SECONDS)).isTrue();
    pool.shutdown();
  }

  @Test
  void everyThreadMayWaitForALaterFutureOfItsTask() {
    Phaser allBlocked = new Phaser(POOL_THREADS + 1);
    CountDownLatch returned = new CountDownLatch(POOL_THREADS);
    for (int task = 0; task < POOL_THREADS; task++) {
      CompletableFuture<Boolean> later = new CompletableFuture<>();
      pool.execute(
          2,
          index -> {
            if (index == 0) {
              allBlocked.arrive();
              later.join();
              returned.countDown();
            } else {
              later.complete(true);
            }
          });
    }
    allBlocked.arriveAndAwaitAdvance();

    Awaitility.await()
        .until(() -> {
          Runnable check = checks.poll();
          if (check != null) {
            check.run();
          }
          return returned.getCount() == 0;
        });
    pool.shutdown();
  }
}
