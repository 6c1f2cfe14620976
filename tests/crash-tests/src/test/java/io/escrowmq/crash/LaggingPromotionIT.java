package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Sent;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A standby is cut off, misses messages that consumers have already read, and is promoted, again
 * and again under load. Neither servers nor clients are restarted. After each promotion, every
 * acknowledged message that the database lacks must have been reported with its offset. In the end,
 * an official push consumer, a light consumer by queue and a POP consumer must have all others.
 */
@Tag("campaign")
final class LaggingPromotionIT {

  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 50);
  private static final int SENDERS = 4;
  private static final Duration SEND_INTERVAL = Duration.ofMillis(40);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Pattern REPORT =
      Pattern.compile(
          "lost messages in postgres\\.(\\w+): topic %s, queue (\\d+), offsets (\\d+)-(\\d+)"
              .formatted(MixedLoad.PLAIN));

  /** The locations ({@code schema/queue/offset}) of the messages that are not known to be lost. */
  private final Map<String, String> acknowledged = new ConcurrentHashMap<>();

  private final AtomicInteger acknowledgements = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();
  private final Set<String> byQueue = ConcurrentHashMap.newKeySet();
  private final Set<String> popped = ConcurrentHashMap.newKeySet();
  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  private volatile boolean sending = true;
  private List<String> schemas = List.of("store");
  private int lost;

  @TempDir private Path directory;

  @Test
  void oneServerReportsEveryLossAndDeliversEverythingElse() throws Exception {
    try (ReplicatedPostgres database = database();
        ServerProcess server =
            ServerProcess.start(
                directory,
                "--escrowmq.storage.type=jdbc",
                "--escrowmq.storage.jdbc.url=" + database.url())) {
      run(database, List.of(server), ROUNDS);
    }
  }

  @Test
  void soDoTwoServersWithShards() throws Exception {
    schemas = List.of("store_0", "store_1");
    try (ReplicatedPostgres database = database();
        ServerProcess one = ClusterServers.start(directory.resolve("one"), database.url(), 2);
        ServerProcess two = ClusterServers.start(directory.resolve("two"), database.url(), 2)) {
      ClusterServers.awaitShared(one, two);
      run(database, List.of(one, two), Math.ceilDiv(ROUNDS, 15));
    }
  }

  private static ReplicatedPostgres database() throws Exception {
    Optional<Path> programs = ReplicatedPostgres.programs();
    if (programs.isEmpty()) {
      System.out.println("left out: LaggingPromotionIT needs Debian's package postgresql");
    }
    Assumptions.assumeTrue(programs.isPresent(), "needs PostgreSQL's own programs");
    return new ReplicatedPostgres(programs.get());
  }

  private void run(ReplicatedPostgres database, List<ServerProcess> servers, int rounds)
      throws Exception {
    System.out.printf("lagging promotions: %d, seed %d%n", rounds, seed);
    String nameServers =
        servers.stream().map(ServerProcess::nameServer).collect(Collectors.joining(";"));
    String topic = "{\"name\":\"" + MixedLoad.PLAIN + "\",\"queues\":4}";
    assertThat(servers.getFirst().request("POST", "/api/v1/topics", topic))
        .contains(MixedLoad.PLAIN);
    try (EscrowClient client = EscrowClient.at(nameServers).timeout(Duration.ofSeconds(2)).start();
        ContinuingConsumer official = new ContinuingConsumer(nameServers)) {
      client.listen(
          Listening.to(MixedLoad.PLAIN, "by-queue").byQueue(), it -> byQueue.add(it.text()));
      client.listen(
          Listening.to(MixedLoad.PLAIN, "pop").lease(Duration.ofSeconds(3)),
          it -> popped.add(it.text()));
      List<Thread> senders =
          IntStream.range(0, SENDERS)
              .mapToObj(sender -> Thread.ofVirtual().start(() -> send(client, sender)))
              .toList();
      try {
        Random random = new Random(seed);
        for (int round = 1; round <= rounds; round++) {
          long beganNs = System.nanoTime();
          promote(database, servers, random, official, round == rounds);
          System.out.printf(
              "promotion %d: %d ms, %d messages lost so far%n",
              round, (System.nanoTime() - beganNs) / 1_000_000, lost);
        }
      } finally {
        sending = false;
      }
      for (Thread sender : senders) {
        sender.join();
      }
      assertThat(missing(database, Map.copyOf(acknowledged)))
          .as("lost after the last promotion")
          .isEmpty();
      awaitDelivered(Set.copyOf(acknowledged.keySet()), official);
      System.out.printf(
          "lagging promotions: %d acknowledged, %d lost and reported, %d sends failed%n",
          acknowledgements.get(), lost, failures.get());
    }
  }

  private void promote(
      ReplicatedPostgres database,
      List<ServerProcess> servers,
      Random random,
      ContinuingConsumer official,
      boolean last)
      throws Exception {
    database.cutOffStandby();
    awaitAcknowledgements(SENDERS + 10 + random.nextInt(40));
    // Waiting takes seconds, so only some rounds ensure that all consumers have read past the
    // standby's data.
    if (last || random.nextInt(5) == 0) {
      awaitDelivered(Set.copyOf(acknowledged.keySet()), official);
    }
    List<String> earlierReports = reports(servers);
    database.losePrimary();
    awaitAcknowledgements(SENDERS + 20);
    Map<String, String> missing = missing(database, Map.copyOf(acknowledged));
    assertThat(missing).as("the messages that the standby missed; seed %d", seed).isNotEmpty();
    Awaitility.await("the report of every lost message; seed " + seed)
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          List<String> reported = reports(servers);
          earlierReports.forEach(reported::remove);
          assertThat(reported).containsAll(missing.values());
        });
    acknowledged.keySet().removeAll(missing.keySet());
    lost += missing.size();
    if (!last) {
      database.addStandby();
    }
  }

  private void send(EscrowClient client, int sender) {
    for (int number = 0; sending; number++) {
      String key = sender + "-" + number;
      try {
        Sent sent = client.send(Outgoing.to(MixedLoad.PLAIN, key).key(key));
        String schema =
            schemas.size() == 1 ? schemas.getFirst() : sent.broker().replaceFirst(".*-", "store_");
        acknowledged.put(key, schema + "/" + sent.queue() + "/" + sent.offset());
        acknowledgements.incrementAndGet();
      } catch (ClientException e) {
        failures.incrementAndGet();
      }
      LockSupport.parkNanos(SEND_INTERVAL.toNanos());
    }
  }

  /** Returns the messages that the database does not have at their acknowledged locations. */
  private Map<String, String> missing(ReplicatedPostgres database, Map<String, String> messages)
      throws SQLException {
    Set<String> stored = new HashSet<>();
    for (String schema : schemas) {
      String all =
          database.sql(
              ("select string_agg(message_keys || '@%1$s/' || queue_no || '/' || queue_offset, ' ')"
                      + " from %1$s.mq_messages where topic = '%2$s'")
                  .formatted(schema, MixedLoad.PLAIN));
      stored.addAll(List.of(all.split(" ", -1)));
    }
    return messages.entrySet().stream()
        .filter(message -> !stored.contains(message.getKey() + "@" + message.getValue()))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /** Returns the locations that the servers have reported as lost, once for each report. */
  private static List<String> reports(List<ServerProcess> servers) throws IOException {
    List<String> places = new ArrayList<>();
    for (ServerProcess server : servers) {
      REPORT
          .matcher(Files.readString(server.log()))
          .results()
          .forEach(line ->
              LongStream.rangeClosed(Long.parseLong(line.group(3)), Long.parseLong(line.group(4)))
                  .forEach(
                      offset -> places.add(line.group(1) + "/" + line.group(2) + "/" + offset)));
    }
    return places;
  }

  private void awaitAcknowledgements(int count) {
    int before = acknowledgements.get();
    Awaitility.await("acknowledged messages")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> acknowledgements.get() >= before + count);
  }

  private void awaitDelivered(Set<String> keys, ContinuingConsumer official) {
    Map.of("official", official.keys(), "by queue", byQueue, "POP", popped)
        .forEach((name, received) ->
            Awaitility.await("the messages that the consumer '" + name + "' lacks; seed " + seed)
                .atMost(TIMEOUT)
                .until(
                    () -> keys.stream().filter(key -> !received.contains(key)).limit(20).toList(),
                    List::isEmpty));
  }
}
