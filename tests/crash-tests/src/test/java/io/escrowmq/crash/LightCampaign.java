package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.ClientEvents;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Sent;
import io.escrowmq.light.Transaction;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Light clients send all kinds of messages, each once, while servers and a sender's process are
 * killed in turn. Every send must succeed. At the end, the official client must find each message
 * once and in order, and light listeners must have received all messages, both by POP and by queue.
 */
final class LightCampaign {

  /** The pause of each sender between two messages. */
  static final Duration PAUSE = Duration.ofMillis(20);

  private static final Duration SLOW = Duration.ofMillis(100);
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(5);
  private static final int SENDERS = 16;

  /**
   * Additional senders that send bursts, which become record batches. Every second one sends
   * ordered messages.
   */
  private static final int BURST_SENDERS = 2;

  private static final int BURST_SIZE = 12;
  private static final List<String> TOPICS =
      List.of(MixedLoad.PLAIN, MixedLoad.DELAYED, MixedLoad.TRANSACTIONAL);

  private final String nameServers;
  private final Set<String> promised = ConcurrentHashMap.newKeySet();
  private final Set<String> heard = ConcurrentHashMap.newKeySet();
  private final Set<String> heardByQueue = ConcurrentHashMap.newKeySet();
  private final Map<String, Outcome> journal = new ConcurrentHashMap<>();
  private final Queue<String> wrong = new ConcurrentLinkedQueue<>();
  private final AtomicInteger storedByProcess = new AtomicInteger();
  private final AtomicInteger repeated = new AtomicInteger();
  private final Queue<SlowSend> slowSends = new ConcurrentLinkedQueue<>();
  private volatile boolean sending = true;

  private record SlowSend(long beginNanos, long ms) {}

  /** Kills a server, and returns when the server is running again. */
  @FunctionalInterface
  interface Killer {
    /**
     * Returns how long no broker was available, according to the servers; 0 if they cannot tell.
     */
    Duration strike(int round) throws Exception;
  }

  LightCampaign(String nameServers) {
    this.nameServers = nameServers;
  }

  /** Kills a server and the sender's process once in each round, and returns the violations. */
  List<String> run(int rounds, Killer killer) throws Exception {
    try (EscrowClient client = connect()) {
      List<Thread> senders =
          IntStream.range(0, SENDERS + BURST_SENDERS)
              .mapToObj(i -> Thread.ofVirtual().start(() -> send(client, i)))
              .toList();
      for (String topic : TOPICS) {
        client.listen(
            Listening.to(topic, "light").lease(Duration.ofSeconds(3)), it -> heard.add(it.text()));
      }
      client.listen(LightSenderMain.byQueue(), it -> heardByQueue.add(it.text()));
      try {
        for (int round = 1; round <= rounds; round++) {
          round(round, killer);
        }
      } finally {
        sending = false;
      }
      for (Thread sender : senders) {
        sender.join();
      }
      IntStream.range(0, storedByProcess.get())
          .mapToObj(LightSenderMain::keyOf)
          .forEach(promised::add);
      Awaitility.await("the listener to have all")
          .atMost(AWAIT_TIMEOUT)
          .until(() -> heard.containsAll(promised) && heardByQueue.containsAll(promised));
      compare();
    }
    System.out.printf(
        "light campaign: %d kills of servers, %d of clients, %d messages, %d tries were repetitions, %d wrong%n",
        rounds, rounds, promised.size(), repeated.get(), wrong.size());
    return wrong.stream().limit(20).toList();
  }

  private EscrowClient connect() {
    ClientEvents events =
        new ClientEvents() {
          @Override
          public void sent(String topic, long nanos) {
            if (nanos > SLOW.toNanos()) {
              slowSends.add(new SlowSend(System.nanoTime() - nanos, nanos / 1_000_000));
            }
          }

          @Override
          public void repeated(String topic) {
            repeated.incrementAndGet();
          }
        };
    return EscrowClient.at(nameServers)
        .timeout(AWAIT_TIMEOUT)
        .events(events)
        .transactions("light", key -> journal.getOrDefault(key, Outcome.UNKNOWN))
        .start();
  }

  private long longestMs(Predicate<SlowSend> which) {
    return slowSends.stream().filter(which).mapToLong(SlowSend::ms).max().orElse(0);
  }

  private void round(int round, Killer killer) throws Exception {
    Process process = startProcess();
    Thread reader = Thread.ofVirtual().start(() -> follow(process));
    try {
      awaitProgress();
      slowSends.clear();
      long killNanos = System.nanoTime();
      Duration gap = killer.strike(round);
      awaitProgress();
      if (!gap.isZero()) {
        long servedNanos = killNanos + gap.toNanos();
        System.out.printf(
            "round %d: without a broker for %d ms, longest send %d ms; %d ms while the killed server came back%n",
            round,
            gap.toMillis(),
            longestMs(it -> it.beginNanos() - servedNanos <= 0),
            longestMs(it -> it.beginNanos() - servedNanos > 0));
      }
    } finally {
      process.toHandle().destroyForcibly();
      process.waitFor();
      reader.join();
    }
  }

  private void awaitProgress() {
    int ofProcess = storedByProcess.get();
    int ofThreads = promised.size();
    Awaitility.await("senders to go on")
        .atMost(AWAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(7))
        .until(() -> storedByProcess.get() > ofProcess + 24 && promised.size() > ofThreads + 50);
  }

  private Process startProcess() throws IOException {
    return ClientJvm.command(
            List.of(),
            LightSenderMain.class,
            nameServers,
            // Resend the last messages, like an application whose saved progress is behind.
            Integer.toString(Math.max(0, storedByProcess.get() - 8)))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  private void follow(Process process) {
    process
        .inputReader(UTF_8)
        .lines()
        .forEach(line -> {
          if (line.matches("\\d+")) {
            storedByProcess.accumulateAndGet(Integer.parseInt(line), Math::max);
          } else if (line.startsWith(LightSenderMain.HEARD)) {
            heardByQueue.add(line.substring(LightSenderMain.HEARD.length()));
          }
        });
  }

  private void send(EscrowClient client, int sender) {
    for (int number = 0; sending; number++) {
      String key = "%d-%09d".formatted(sender, number);
      try {
        switch (sender < SENDERS ? sender % 4 : -1) {
          case -1 -> sendBurst(client, sender, key);
          case 0 -> send(client, message(MixedLoad.PLAIN, key), key);
          case 1 ->
              send(client, message(MixedLoad.PLAIN, "o" + key).orderedBy("s" + sender), "o" + key);
          case 2 ->
              send(
                  client,
                  message(MixedLoad.DELAYED, key).deliverAt(Instant.now().plusMillis(300)),
                  key);
          default -> transact(client, key, number);
        }
      } catch (ClientException e) {
        wrong.add(key + " failed: " + e);
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private void sendBurst(EscrowClient client, int sender, String burst) {
    boolean ordered = sender % 2 == 1;
    Map<String, CompletableFuture<Sent>> sends = new HashMap<>();
    for (int i = 0; i < BURST_SIZE; i++) {
      String key = "%s%s.%02d".formatted(ordered ? "o" : "", burst, i);
      Outgoing message = message(MixedLoad.PLAIN, key);
      sends.put(key, client.sendAsync(ordered ? message.orderedBy("s" + sender) : message));
    }
    sends.forEach((key, sent) -> {
      Throwable failure = sent.handle((_, why) -> why).join();
      if (failure == null) {
        promised.add(key);
      } else {
        wrong.add(key + " failed: " + failure);
      }
    });
  }

  private static Outgoing message(String topic, String key) {
    return Outgoing.to(topic, key).key(key);
  }

  private void send(EscrowClient client, Outgoing message, String key) {
    client.send(message);
    promised.add(key);
  }

  /** One in three is rolled back, and one in five is left to the check-back. */
  private void transact(EscrowClient client, String key, int number) {
    List<String> keys = List.of(key + "a", key + "b");
    Transaction transaction = client.begin(key);
    transaction.sendAll(keys.stream().map(it -> message(MixedLoad.TRANSACTIONAL, it)).toList());
    boolean commits = number % 3 != 0;
    journal.put(key, commits ? Outcome.COMMIT : Outcome.ROLLBACK);
    if (commits) {
      promised.addAll(keys);
    }
    if (number % 5 != 0) {
      (commits ? (Runnable) transaction::commit : (Runnable) transaction::rollback).run();
    }
  }

  private void compare() throws Exception {
    try (VisibleLog log = new VisibleLog(nameServers, "light")) {
      for (String topic : TOPICS) {
        Awaitility.await("every message to be read")
            .atMost(AWAIT_TIMEOUT)
            .ignoreExceptions()
            .until(() -> log.readMore(topic) == 0);
      }
      wrong.addAll(log.violations());
      Map<String, Integer> copies = log.copies();
      promised.stream()
          .filter(key -> !copies.containsKey(key))
          .forEach(key -> wrong.add(key + " is lost"));
      copies.forEach((key, count) -> {
        if (count > 1 || !(promised.contains(key) || key.startsWith("process-"))) {
          wrong.add(key + " is there " + count + " times");
        }
      });
      log.queues().values().forEach(this::compareOrder);
    }
  }

  private void compareOrder(List<VisibleLog.Seen> queue) {
    Map<String, String> last = new HashMap<>();
    for (VisibleLog.Seen seen : queue) {
      String key = seen.key();
      String before =
          key.startsWith("o") ? last.put(key.substring(0, key.indexOf('-')), key) : null;
      if (before != null && before.compareTo(key) > 0) {
        wrong.add(key + " is behind " + before);
      }
    }
  }
}
