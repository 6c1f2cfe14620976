package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/**
 * Runs a stream application under load while its instances start, stop, are killed, and are paused
 * for longer than their leases. Servers are killed and paused too. At the end, the results must
 * equal a recount of the input.
 */
final class StreamsCampaign {
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(5);
  private static final int KEYS = 500;

  /**
   * Each key has one queue, and each burst has an event for every queue, so that all watermarks
   * advance.
   */
  private static final int BURST = 60;

  private final String nameServers;
  private final Path log;
  private final Random random;
  private final List<Process> instances = new ArrayList<>();

  /** The results by topic and message id, because a listener may receive a message twice. */
  private final Map<String, Map<String, String>> heard = new ConcurrentHashMap<>();

  private final AtomicLong sent = new AtomicLong();
  private volatile boolean sending = true;

  /** Injects faults into the servers. */
  interface Servers {
    void kill(int round) throws Exception;

    ServerProcess any(int round);
  }

  StreamsCampaign(String nameServers, Path directory) {
    this.nameServers = nameServers;
    this.log = directory.resolve("instances.log");
    long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
    System.out.println("streams campaign, seed " + seed);
    this.random = new Random(seed);
  }

  /**
   * Runs the campaign, and returns the violations. A round has four kills, a pause and a clean
   * shutdown of an instance.
   */
  List<String> run(int rounds, Servers servers) throws Exception {
    servers
        .any(0)
        .request(
            "POST", "/api/v1/topics", "{\"name\":\"" + StreamsMain.EVENTS + "\",\"queues\":2}");
    try (EscrowClient client = EscrowClient.at(nameServers).timeout(AWAIT_TIMEOUT).start()) {
      for (String topic : List.of(StreamsMain.EVENTS, StreamsMain.COUNTED, StreamsMain.WINDOWS)) {
        if (!topic.equals(StreamsMain.EVENTS)) {
          servers
              .any(0)
              .request("POST", "/api/v1/topics", "{\"name\":\"" + topic + "\",\"queues\":2}");
        }
        heard.put(topic, new ConcurrentHashMap<>());
        client.listen(
            Listening.to(topic, "audit-" + topic).byQueue(),
            256,
            all -> all.forEach(it -> heard.get(topic).put(it.id(), it.text())));
      }
      FutureTask<Long> load = new FutureTask<>(() -> send(client));
      Thread.ofVirtual().start(load);
      start();
      start();
      for (int round = 0; round < rounds; round++) {
        round(round, servers);
      }
      sending = false;
      List<String> wrong = compare(load.get());
      System.out.printf(
          "streams campaign: %d kills, %d pauses, %d events, %d sums of windows, %d wrong%n",
          4 * rounds, rounds, sent.get(), heard.get(StreamsMain.WINDOWS).size(), wrong.size());
      return wrong.stream().limit(20).toList();
    } finally {
      sending = false;
      instances.forEach(Process::destroyForcibly);
    }
  }

  private void round(int round, Servers servers) throws Exception {
    for (int kill = 0; kill < 3; kill++) {
      awaitProgress();
      instances.remove(random.nextInt(instances.size())).destroyForcibly().waitFor();
      start();
    }
    start();
    awaitProgress();
    servers.kill(round);
    awaitProgress();
    long hanging =
        round % 4 == 3 ? servers.any(round).pid() : instances.get(random.nextInt(2)).pid();
    signal("-STOP", hanging);
    try {
      // Not a wait for a condition: this is the length of the pause.
      new CountDownLatch(1)
          .await(StreamsMain.LEASE.toMillis() + 50 + random.nextInt(700), TimeUnit.MILLISECONDS);
    } finally {
      signal("-CONT", hanging);
    }
    awaitProgress();
    Process leaving = instances.removeFirst();
    leaving.getOutputStream().close();
    assertThat(leaving.waitFor(AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .as("an instance ends when it is closed")
        .isTrue();
  }

  private static void signal(String signal, long pid) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("sh", "-c", "kill " + signal + " " + pid).start().waitFor())
        .isZero();
  }

  private void start() throws IOException {
    instances.add(
        ClientJvm.command(List.of(), StreamsMain.class, nameServers)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start());
  }

  /**
   * Waits until all events sent so far are counted, so that the next fault hits tasks that are
   * working.
   */
  private void awaitProgress() {
    long wanted = sent.get() + BURST;
    Awaitility.await("counts to catch up; see " + log)
        .atMost(AWAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(7))
        .until(() -> heard.get(StreamsMain.COUNTED).size() >= wanted);
  }

  /**
   * Sends bursts that are one second of event time apart. The last burst is far ahead, and closes
   * all earlier windows. Returns its event time in seconds.
   */
  private long send(EscrowClient client) {
    long second = 0;
    while (sending) {
      burst(client, second++);
      Awaitility.await()
          .atMost(AWAIT_TIMEOUT)
          .pollDelay(Duration.ofMillis(10))
          .pollInterval(Duration.ofMillis(11))
          .until(() -> !sending || sent.get() - heard.get(StreamsMain.COUNTED).size() < 20 * BURST);
    }
    long last = second + 10L * StreamsMain.WINDOW_SECONDS;
    burst(client, last);
    return last;
  }

  private void burst(EscrowClient client, long second) {
    List<Outgoing> events = new ArrayList<>();
    for (int i = 0; i < BURST; i++) {
      int queue = i;
      String event = "k" + ThreadLocalRandom.current().nextInt(KEYS) + " " + second;
      events.add(
          Wire.withQueueSelector(Outgoing.to(StreamsMain.EVENTS, event), queues -> queue % queues));
    }
    client.sendEach(events).forEach(CompletableFuture::join);
    sent.addAndGet(BURST);
  }

  private List<String> compare(long lastSecond) {
    Awaitility.await("the input to be read")
        .atMost(AWAIT_TIMEOUT)
        .until(() -> heard.get(StreamsMain.EVENTS).size() >= sent.get());
    Map<String, Long> perKey = new HashMap<>();
    Map<List<Object>, Long> perWindow = new HashMap<>();
    List<String> expected = new ArrayList<>();
    for (String event : heard.get(StreamsMain.EVENTS).values()) {
      String[] parts = event.split(" ", -1);
      expected.add(parts[0] + " " + perKey.merge(parts[0], 1L, Long::sum));
      long second = Long.parseLong(parts[1]);
      if (second < lastSecond) {
        perWindow.merge(
            List.of(second - second % StreamsMain.WINDOW_SECONDS, parts[0]), 1L, Long::sum);
      }
    }
    Map<String, Long> sums = new HashMap<>();
    perWindow.forEach(
        (window, count) -> sums.merge(window.getFirst() + " " + count % 2, count, Long::sum));
    sums.forEach((window, sum) -> expected.add(window + " " + sum));
    Awaitility.await("all results; see " + log)
        .atMost(AWAIT_TIMEOUT)
        .during(Duration.ofSeconds(1))
        .until(() -> results().count() >= expected.size());
    Map<String, Long> surplus =
        results().collect(Collectors.groupingBy(it -> it, TreeMap::new, Collectors.counting()));
    expected.forEach(it -> surplus.merge(it, -1L, Long::sum));
    return surplus.entrySet().stream()
        .filter(it -> it.getValue() != 0)
        .map(it -> it.getKey() + ": " + it.getValue() + " times too many")
        .toList();
  }

  private java.util.stream.Stream<String> results() {
    return List.of(StreamsMain.COUNTED, StreamsMain.WINDOWS).stream()
        .flatMap(it -> heard.get(it).values().stream());
  }
}
