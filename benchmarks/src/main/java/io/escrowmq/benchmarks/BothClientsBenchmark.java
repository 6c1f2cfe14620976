package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;

/**
 * Compares the official client with the light client in alternating rounds, in one JVM and against
 * one server.
 */
record BothClientsBenchmark(BenchmarkSetup setup, BenchmarkTarget target) {

  private static final int BACKLOG = 200_000;
  private static final int CONSUME_BATCH_SIZE = 256;

  /**
   * The number of unmeasured rounds. The JIT compiler needs this many rounds to compile the
   * official client.
   */
  private static final int WARM_UP_ROUNDS = 2;

  /**
   * Accumulates the results of one client's rounds, and the CPU time that the client and the server
   * used in them.
   */
  private final class ClientSeries {
    private final Callable<LoadResult> round;
    private final RoundResults roundResults = new RoundResults();
    private Duration client = Duration.ZERO;
    private Duration server = Duration.ZERO;

    ClientSeries(Callable<LoadResult> round) {
      this.round = round;
    }

    void measure(int number) throws Exception {
      Duration clientBefore = BenchmarkProcesses.ownCpuTime();
      Duration serverBefore = target.cpu();
      roundResults.add(number, round.call());
      if (number >= 0) {
        client = client.plus(BenchmarkProcesses.ownCpuTime().minus(clientBefore));
        server = server.plus(target.cpu().minus(serverBefore));
      }
    }

    double[] figures() {
      LoadResult all = roundResults.sum();
      return new double[] {
        all.perSecond(), all.cpuMicrosPerOperation(client), all.cpuMicrosPerOperation(server)
      };
    }
  }

  void run() throws Exception {
    setup.print(
        "%nboth clients in alternating rounds against %s; CPU time in us per message of 1"
            + " KiB%n",
        target.name());
    setup.print("%-34s %-17s %10s %8s %8s%n", "", "", "a second", "client", "server");
    String topic = "both-" + System.nanoTime();
    EscrowClient.Builder settings = EscrowClient.at(target.nameServer());
    try (OfficialProducers official = new OfficialProducers(target);
        EscrowClient light =
            (target.signing() == null ? settings : ApplicationUser.of(settings)).start()) {
      official.create(topic);
      ClientLoad.Operation theirs = () -> official.send(topic);
      ClientLoad.Operation ours =
          () -> {
            light.send(message(topic));
            return 1;
          };
      sends("1,000 virtual threads", Thread.ofVirtual(), 1_000, theirs, ours);
      sends("64 threads", Thread.ofPlatform().daemon(), 64, theirs, ours);
      sends("1 thread", Thread.ofPlatform().daemon(), 1, theirs, ours);
      String backlog = topic + "-backlog";
      long stored = official.create(backlog) + BACKLOG;
      light
          .sendEach(Collections.nCopies(BACKLOG, message(backlog)))
          .forEach(CompletableFuture::join);
      compare(
          "receiving by queue",
          () -> push(backlog, stored),
          () -> listen(light, withNewGroup(backlog).byQueue(), stored));
      compare(
          "receiving, light client with POP",
          () -> push(backlog, stored),
          () -> listen(light, withNewGroup(backlog), stored));
    }
  }

  private static Outgoing message(String topic) {
    return Outgoing.to(topic, new byte[OfficialProducers.BODY_BYTES]).tag("tag");
  }

  private void sends(
      String threadsLabel,
      Thread.Builder kind,
      int threads,
      ClientLoad.Operation official,
      ClientLoad.Operation light)
      throws Exception {
    ClientLoad load = new ClientLoad(setup.length().dividedBy(2));
    compare(
        "sync send, " + threadsLabel,
        () -> load.measure(kind, threads, official),
        () -> load.measure(kind, threads, light));
  }

  private void compare(String label, Callable<LoadResult> official, Callable<LoadResult> light)
      throws Exception {
    List<ClientSeries> sides = List.of(new ClientSeries(official), new ClientSeries(light));
    for (int round = -WARM_UP_ROUNDS; round < setup.number("turns", 3); round++) {
      for (ClientSeries clientSeries : sides) {
        clientSeries.measure(round);
      }
    }
    double[] theirs = sides.getFirst().figures();
    double[] ours = sides.getLast().figures();
    String row = "%-34s %-17s %,10.0f %8.1f %8.1f%n";
    setup.print(row, label, "official", theirs[0], theirs[1], theirs[2]);
    setup.print(row, "", "light", ours[0], ours[1], ours[2]);
    setup.print(
        "%-34s %-17s %10.2f %8.2f %8.2f%n",
        "", "light / official", ours[0] / theirs[0], ours[1] / theirs[1], ours[2] / theirs[2]);
  }

  private LoadResult push(String topic, long stored) throws Exception {
    Backlog backlog = new Backlog(stored);
    DefaultMQPushConsumer consumer =
        target.consumer(topic, messages -> backlog.onReceived(messages.size()));
    try {
      return backlog.await();
    } finally {
      consumer.shutdown();
    }
  }

  private static Listening withNewGroup(String topic) {
    return Listening.to(topic, "bench-consumer-" + System.nanoTime());
  }

  /**
   * Consumes the backlog with the light client. Copies the bodies, as the official client does.
   * Closing the subscription waits for the acknowledgements.
   */
  private static LoadResult listen(EscrowClient light, Listening listening, long stored)
      throws InterruptedException {
    Backlog backlog = new Backlog(stored);
    try (var _ =
        light.listen(
            listening,
            CONSUME_BATCH_SIZE,
            messages -> {
              messages.forEach(Received::body);
              backlog.onReceived(messages.size());
            })) {
      return backlog.await();
    }
  }

  /** Times the consumption of stored messages, starting when the first message arrives. */
  private static final class Backlog {
    private final long stored;
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong firstNanos = new AtomicLong();
    private final CountDownLatch all = new CountDownLatch(1);

    Backlog(long stored) {
      this.stored = stored;
    }

    void onReceived(int messages) {
      firstNanos.compareAndSet(0, System.nanoTime());
      if (received.addAndGet(messages) >= stored) {
        all.countDown();
      }
    }

    LoadResult await() throws InterruptedException {
      if (!all.await(5, TimeUnit.MINUTES)) {
        throw new IllegalStateException(
            "received only " + received + " of " + stored + " messages");
      }
      long nanos = System.nanoTime() - firstNanos.get();
      return new LoadResult(stored, stored * OfficialProducers.BODY_BYTES, nanos, new Histogram(3));
    }
  }
}
