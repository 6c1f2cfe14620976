package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.SimulatedLine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills both sites and cuts the network between them, under load in both directions. Then compares
 * the stored topics.
 */
@Tag("campaign")
final class LinkCampaignIT {

  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 200);

  /**
   * The percentage of rounds that kill the edge. The same percentage of the other rounds kills a
   * centre that is a single server.
   */
  private static final int KILL_PERCENT = Integer.getInteger("escrowmq.kill-percent", 30);

  private static final int KEYS = 8;
  private static final String END = "end";
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @TempDir Path directory;
  private final long seed = Long.getLong("escrowmq.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final AtomicLong numbers = new AtomicLong();

  @Test
  void onCommitlog() throws Exception {
    withSingleCentre(_ -> List.of());
  }

  @Test
  void onPostgres() throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      withSingleCentre(site ->
          List.of(
              "--escrowmq.storage.type=jdbc", "--escrowmq.storage.jdbc.url=" + database.url(site)));
    }
  }

  /** The edge reaches the brokers directly, so the kills of leaders take the place of cuts. */
  @Test
  void onRaft() throws Exception {
    try (ReplicatedServers members =
        ReplicatedServers.start(directory, ReplicatedServers.MEMBERS)) {
      members.awaitWell();
      run(
          members.server(0),
          shardedEdge(),
          _ -> {
            members.killServerOf(random.nextInt(ReplicatedServers.MEMBERS));
            members.awaitWell();
          });
    }
  }

  @Test
  void aRunningLinkFindsAnAddedShard() throws Exception {
    try (DevPostgres database = DevPostgres.start();
        ServerProcess centre = ClusterServers.start(directory.resolve("centre"), database, 1);
        ServerProcess edge =
            ServerProcess.start(
                directory.resolve("shop"),
                "--escrowmq.site=shop",
                "--escrowmq.link.centre.servers=" + centre.nameServer(),
                "--escrowmq.link.centre.down=prices");
        EscrowClient atCentre = EscrowClient.at(centre.nameServer()).start();
        EscrowClient atEdge = EscrowClient.at(edge.nameServer()).start()) {
      await().atMost(TIMEOUT).until(() -> edge.get("/api/v1/links").contains("\"connected\":true"));
      assertThat(centre.request("PUT", "/api/v1/cluster/shards", "{\"shards\":2}"))
          .contains("escrowmq-1");
      await()
          .atMost(TIMEOUT)
          .until(() -> centre.get("/api/v1/cluster").contains("\"cluster-shards-served-here\":2"));
      centre.request("POST", "/api/v1/topics", "{\"name\":\"prices\",\"queues\":1}");

      assertThat(new Wire(atCentre).brokers("prices")).hasSize(2);
      assertThat(compare(atCentre, atEdge, "prices")).isEqualTo(KEYS);
    }
  }

  private static List<String> shardedEdge() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String member = "127.0.0.1:" + free.getLocalPort();
      return List.of(
          "--escrowmq.storage.type=raft",
          "--escrowmq.storage.raft.members=" + member,
          "--escrowmq.storage.raft.address=" + member,
          "--escrowmq.cluster.shards=2");
    }
  }

  private void withSingleCentre(Function<String, List<String>> storage) throws Exception {
    try (ServerProcess centre =
        ServerProcess.startQuickly(
            ServerProcess.jar(), directory.resolve("centre"), storage.apply("centre"))) {
      run(
          centre,
          storage.apply("shop"),
          line -> {
            if (random.nextInt(100) < KILL_PERCENT) {
              centre.kill();
              centre.restart();
            } else {
              line.cut();
              line.restore();
            }
          });
    }
  }

  private void run(
      ServerProcess centre, List<String> edgeStorage, Consumer<SimulatedLine> centreFault)
      throws Exception {
    System.out.println("escrowmq.seed=" + seed);
    assertThat(
            centre.request(
                "PUT", "/api/v1/links/shop", "{\"up\":[\"sales\"],\"down\":[\"prices\"]}"))
        .contains("createdTopics");
    try (SimulatedLine line = new SimulatedLine(centre::nameServer);
        SimulatedLine toCentre = new SimulatedLine(centre::nameServer);
        ServerProcess edge = startEdge(line, edgeStorage);
        SimulatedLine toEdge = new SimulatedLine(edge::nameServer);
        EscrowClient atEdge = EscrowClient.at(toEdge.address()).timeout(TIMEOUT).start();
        EscrowClient atCentre = EscrowClient.at(toCentre.address()).timeout(TIMEOUT).start();
        ExecutorService senders = Executors.newVirtualThreadPerTaskExecutor()) {
      line.slowDown(1_000_000, Duration.ofMillis(40));
      for (int round = 0; round < ROUNDS; round++) {
        AtomicBoolean running = new AtomicBoolean(true);
        List<Future<?>> loads =
            List.of(
                senders.submit(() -> sendWhile(running, atEdge, "sales")),
                senders.submit(() -> sendWhile(running, atCentre, "prices")));
        try {
          awaitCopying(edge);
        } finally {
          running.set(false);
        }
        if (random.nextInt(100) < KILL_PERCENT) {
          edge.kill();
          edge.restart();
        } else {
          centreFault.accept(line);
        }
        for (Future<?> load : loads) {
          load.get();
        }
        System.out.printf("round %s of %s: %s messages sent%n", round + 1, ROUNDS, numbers);
      }
      System.out.printf(
          "%s kills and cuts: %s messages up and %s down are equal%n",
          ROUNDS, compare(atEdge, atCentre, "sales"), compare(atCentre, atEdge, "prices"));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(centre.get("/api/v1/links"))
                  .contains(
                      "\"connected\":true", "\"inbound\":0", "\"outbound\":0", "\"problems\":[]"));
    }
  }

  private ServerProcess startEdge(SimulatedLine line, List<String> storage) {
    List<String> settings = new ArrayList<>(storage);
    settings.addAll(
        List.of(
            "--escrowmq.site=shop",
            "--escrowmq.link.centre.servers=" + line.address(),
            "--escrowmq.link.centre.up=sales",
            "--escrowmq.link.centre.down=prices"));
    return ServerProcess.startQuickly(ServerProcess.jar(), directory.resolve("shop"), settings);
  }

  /** Returns while batches are in flight in both directions. */
  private static void awaitCopying(ServerProcess edge) {
    for (String direction : List.of("inbound", "outbound")) {
      Pattern position =
          Pattern.compile("\"direction\":\"" + direction + "\"[^}]*\"position\":(\\d+)");
      LongSupplier copied =
          () ->
              position
                  .matcher(edge.get("/api/v1/links/centre"))
                  .results()
                  .mapToLong(it -> Long.parseLong(it.group(1)))
                  .sum();
      long before = copied.getAsLong();
      await(direction + " messages").atMost(TIMEOUT).until(() -> copied.getAsLong() > before);
    }
  }

  private void sendWhile(AtomicBoolean running, EscrowClient client, String topic) {
    while (running.get()) {
      client
          .sendEach(
              IntStream.range(0, 3 * KEYS)
                  .mapToObj(it ->
                      Outgoing.to(topic, "n" + numbers.incrementAndGet())
                          .orderedBy("k" + it % KEYS))
                  .toList())
          .forEach(CompletableFuture::join);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }

  private static int compare(EscrowClient source, EscrowClient receiver, String topic) {
    IntStream.range(0, KEYS)
        .forEach(key -> source.send(Outgoing.to(topic, END).orderedBy("k" + key)));
    Map<String, List<String>> original = readAll(source, topic);
    assertThat(readAll(receiver, topic)).isEqualTo(original);
    return original.values().stream().mapToInt(List::size).sum();
  }

  private static Map<String, List<String>> readAll(EscrowClient client, String topic) {
    Queue<Received> all = new ConcurrentLinkedQueue<>();
    try (var _ =
        client.listen(Listening.to(topic, "check-" + topic).byQueue().ordered(), all::add)) {
      await("the end of " + topic)
          .atMost(TIMEOUT)
          .until(() -> all.stream().filter(it -> it.text().equals(END)).count() >= KEYS);
    }
    return all.stream()
        .collect(
            Collectors.groupingBy(
                it -> it.orderingKey().orElseThrow(),
                Collectors.mapping(Received::text, Collectors.toList())));
  }
}
