package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckPolicy;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** I16 in the large: open transactions of one group that is away cost others nothing. */
@Tag("campaign")
final class ManyOpenTransactionsIT {

  private static final int COUNT = 1_000_000;
  private static final int IN_FLIGHT = 1_000;
  private static final int SENDS = 2_000;
  private static final int LOOK_UPS = 100;
  private static final long MAX_LOOKUP_NS = 100_000_000;
  private static final Duration LATEST = Duration.ofSeconds(2);
  private static final Duration MAX_SCAN_TIME = Duration.ofMinutes(3);
  private static final QueueId PLAIN = new QueueId("plain", 0);

  /** The heap that a million open transactions may take, with what the engine itself has. */
  private static final long HEAP_LIMIT_MIB = 64;

  @Test
  void i16_aMillionOpenTransactionsDelayNobody() throws InterruptedException {
    try (Scene scene = new Scene(CheckPolicy.DEFAULT, Sabotage.NONE, RestartableStore.COMMITLOG)) {
      TimeSource clock = TimeSource.system();
      double emptyMs = plainSendMs(scene, clock);
      long emptyMib = heapMib();
      long start = clock.nanos();
      prepare(scene);
      report("held " + COUNT, start, clock);
      scene.producers.join(Scene.GROUP, "sender");
      TxHandle other = scene.prepared("other");

      askedInTime(scene, other, 1, Duration.ofSeconds(6), clock);
      walk(scene, clock);
      start = clock.nanos();
      scene.pass(Duration.ofMillis(100));
      report("an ordinary round", start, clock);
      askedInTime(scene, other, 2, Duration.ofSeconds(30), clock);

      double fullMs = plainSendMs(scene, clock);
      System.out.println(
          "median of " + SENDS + " plain sends: empty " + emptyMs + " ms, full " + fullMs + " ms");
      // Twice and a millisecond: a shared machine must not fail it, a scan or a lock would.
      assertThat(fullMs).isLessThan(2 * emptyMs + 1);
      listAll(scene, clock);
      findByKey(scene, clock);

      start = clock.nanos();
      scene.restart();
      report("restart", start, clock);
      assertThat(scene.figure("transactions-open")).isEqualTo(COUNT + 1);
      long fullMib = heapMib();
      System.out.println("heap in use: empty " + emptyMib + " MiB, full " + fullMib + " MiB");
      assertThat(fullMib - emptyMib).isLessThan(HEAP_LIMIT_MIB);

      scene.pass(Duration.ofSeconds(1));
      askedInTime(scene, other, 3, Duration.ofSeconds(30), clock);
      // Everything was due before the start: the worst case, for nothing is known of it.
      scene.time.advance(Duration.ofSeconds(60));
      scene.restart();
      start = clock.nanos();
      while (scene.producers.deliveredFor(other) < 4) {
        scene.pass(Duration.ofMillis(100));
        assertThat(clock.nanos() - start).isLessThan(MAX_SCAN_TIME.toNanos());
      }
      report("asked about the other one, which was due before the restart", start, clock);
    }
  }

  /** Lets time pass, and measures how long the server takes to ask. */
  private static void askedInTime(
      Scene scene, TxHandle other, int attempt, Duration pause, TimeSource clock) {
    scene.time.advance(pause);
    long start = clock.nanos();
    while (scene.producers.deliveredFor(other) < attempt) {
      scene.pass(Duration.ofMillis(5));
      assertThat(clock.nanos() - start).isLessThan(LATEST.toNanos());
    }
    report("question " + attempt + " about the other one", start, clock);
    assertThat(clock.nanos() - start).isLessThan(LATEST.toNanos());
    assertThat(scene.producers.deliveredFor(other)).isEqualTo(attempt);
  }

  /** Until the server has passed all of them; plain sends go on meanwhile. */
  private static void walk(Scene scene, TimeSource clock) {
    AtomicBoolean over = new AtomicBoolean();
    long start = clock.nanos();
    Thread.ofPlatform()
        .start(() -> {
          while (scene.figure("transactions-waiting-for-producer") < COUNT) {
            scene.pass(Duration.ofMillis(5));
          }
          over.set(true);
        });
    double worstMs = 0;
    while (!over.get()) {
      worstMs = Math.max(worstMs, plainSendMs(scene, clock));
      assertThat(clock.nanos() - start).isLessThan(MAX_SCAN_TIME.toNanos());
    }
    report("walked through all", start, clock);
    System.out.println("longest median of " + SENDS + " plain sends meanwhile: " + worstMs + " ms");
  }

  /** Every page of the register looks at a bounded number; memory has one page. */
  private static void listAll(Scene scene, TimeSource clock) {
    TransactionQueryService register = scene.coordinator().register();
    long start = clock.nanos();
    long longest = 0;
    long pages = 0;
    long found = 0;
    Optional<String> cursor = Optional.empty();
    do {
      long pageStart = clock.nanos();
      TransactionDesk.Page page =
          register.list(
              new TransactionDesk.Query(
                  Set.of(),
                  Optional.of(Scene.GROUP),
                  Optional.empty(),
                  Optional.empty(),
                  0,
                  TransactionQueryService.MAX_LIMIT,
                  cursor));
      longest = Math.max(longest, clock.nanos() - pageStart);
      pages++;
      found += page.entries().size();
      cursor = page.cursor();
    } while (cursor.isPresent());
    report("looked through all in " + pages + " pages", start, clock);
    System.out.println("longest page " + longest / 1_000_000 + " ms");
    assertThat(found).isEqualTo(1);
    assertThat(pages).isGreaterThanOrEqualTo(COUNT / TransactionQueryService.MAX_SCANNED);
  }

  /** One of a million, by its key: one page, in the time of a few reads. */
  private static void findByKey(Scene scene, TimeSource clock) {
    long start = clock.nanos();
    for (int i = 0; i < LOOK_UPS; i++) {
      String key = "key-" + (long) i * COUNT / LOOK_UPS;
      TransactionDesk.Page page =
          scene
              .coordinator()
              .register()
              .list(
                  new TransactionDesk.Query(
                      Set.of(),
                      Optional.empty(),
                      Optional.empty(),
                      Optional.of(key),
                      0,
                      TransactionQueryService.MAX_LIMIT,
                      Optional.empty()));
      assertThat(page.entries()).extracting(TransactionEntry::key).containsExactly(key);
      assertThat(page.cursor()).isEmpty();
    }
    report(LOOK_UPS + " look-ups by key", start, clock);
    assertThat(clock.nanos() - start).isLessThan(LOOK_UPS * MAX_LOOKUP_NS);
  }

  /** Median time of one durable send after the other. */
  private static double plainSendMs(Scene scene, TimeSource clock) {
    long[] nanos = new long[SENDS];
    for (int i = 0; i < SENDS; i++) {
      long start = clock.nanos();
      Scene.await(
          scene
              .storage()
              .write(
                  WriteBatch.of(
                      new Mutation.Append(
                          PLAIN, SampleMessages.builder(PLAIN, "plain " + i).build()))));
      nanos[i] = clock.nanos() - start;
    }
    Arrays.sort(nanos);
    return nanos[SENDS / 2] / 1e6;
  }

  private static long heapMib() {
    System.gc();
    Runtime runtime = Runtime.getRuntime();
    return runtime.totalMemory() - runtime.freeMemory() >> 20;
  }

  private static void prepare(Scene scene) throws InterruptedException {
    Semaphore permits = new Semaphore(IN_FLIGHT);
    for (int i = 0; i < COUNT; i++) {
      permits.acquire();
      scene
          .coordinator()
          .prepare(scene.half("away", "sender", Scene.QUEUE, "key-" + i, 0))
          .whenComplete((_, _) -> permits.release());
      if (i % 100_000 == 0) {
        scene.events.clear();
      }
    }
    permits.acquire(IN_FLIGHT);
    scene.events.clear();
  }

  private static void report(String what, long startNanos, TimeSource clock) {
    System.out.println(what + ": " + (clock.nanos() - startNanos) / 1_000_000 + " ms");
  }
}
