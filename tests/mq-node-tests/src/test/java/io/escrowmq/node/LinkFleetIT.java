package io.escrowmq.node;

import static io.escrowmq.node.LinkedNodes.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.DelayScheduler;
import io.escrowmq.broker.runtime.ThreadScheduler;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.links.LinkComponents;
import io.escrowmq.links.connector.LinkRunner;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Many in-memory sites in this JVM, each with its own connection to a centre in another process.
 */
@Tag("campaign")
@Isolated("asserts response times")
final class LinkFleetIT {

  private static final int SITES = Integer.getInteger("escrowmq.sites", 1_000);
  private static final int MESSAGES_PER_SECOND = Integer.getInteger("escrowmq.rate", 10);
  private static final int SECONDS = Integer.getInteger("escrowmq.seconds", 20);
  private static final String SALES = "sales";

  @TempDir Path directory;
  private final DelayScheduler timers = new ThreadScheduler();
  private final List<MessageBroker> sites = new ArrayList<>();
  private final Map<String, Integer> nextBySite = new ConcurrentHashMap<>();
  private final Queue<Long> latenciesMs = new ConcurrentLinkedQueue<>();
  private final AtomicLong inOrder = new AtomicLong();
  private int sentPerSite;

  @AfterEach
  void close() {
    sites.forEach(MessageBroker::close);
    timers.close();
  }

  @Test
  void allSitesAreCurrentAfterARestartOfTheCentre() throws Exception {
    List<String> settings = List.of("--escrowmq.remoting.max-connections-per-address=5000");
    try (ServerProcess centre =
            ServerProcess.start(
                ServerProcess.jar(), directory.resolve("centre"), List.of("-Xmx768m"), settings);
        EscrowClient client = EscrowClient.at(centre.nameServer()).timeout(TIMEOUT).start()) {
      centre.request("PUT", "/api/v1/links/shop-0", "{\"up\":[\"sales\"],\"down\":[\"prices\"]}");
      long heapBefore = liveHeapBytes(centre);
      IntStream.range(0, SITES).forEach(number -> startSite("shop-" + number, centre.nameServer()));
      client.send(Outgoing.to("prices", "first"));
      awaitPrices(1);
      client.listen(Listening.to(SALES, "check").byQueue().ordered(), this::onSale);
      sendFor(1);
      awaitSales();
      long kibPerSite = (liveHeapBytes(centre) - heapBefore) / SITES / 1024;
      sendFor(SECONDS);
      awaitSales();
      latenciesMs.clear();
      sendFor(SECONDS);
      awaitSales();
      long p99 =
          latenciesMs.stream()
              .sorted()
              .skip(latenciesMs.size() * 99L / 100)
              .findFirst()
              .orElseThrow();

      centre.kill();
      sendFor(1);
      centre.restart();
      long restartedNanos = System.nanoTime();
      client.send(Outgoing.to("prices", "second"));
      awaitPrices(2);
      awaitSales();
      Duration recovery = Duration.ofNanos(System.nanoTime() - restartedNanos);
      System.out.printf(
          "measured: %s sites at %s/s: p99 %s ms, %s KiB of heap each, current %s s after a restart%n",
          SITES, MESSAGES_PER_SECOND, p99, kibPerSite, recovery.toSeconds());
      assertThat(centre.get("/api/v1/topics/sales"))
          .contains("\"maxOffset\":" + SITES * sentPerSite + ",");
      assertThat(p99).isLessThan(1_000);
      assertThat(kibPerSite).isLessThanOrEqualTo(100);
      assertThat(recovery).isLessThan(Duration.ofMinutes(2));
    }
  }

  private void startSite(String name, String centre) {
    MessageBroker broker =
        MessageBroker.start(
            BrokerSettings.DEFAULT,
            InMemoryStorage.openInline(
                StorageSettings.defaults(directory), StorageContext.system()),
            new BrokerRuntime(TimeSource.system(), timers, Thread::startVirtualThread),
            () -> {},
            LinkComponents::newEngine);
    sites.add(broker);
    Stream.of(SALES, "prices").forEach(it -> broker.topics().createOrUpdate(TopicConfig.of(it, 1)));
    SiteSettings site = LinkedNodes.site(name, centre, SALES, "prices", 0);
    LinkRunner.configure(site, broker);
    LinkRunner.startAll(site, broker, TimeSource.system());
  }

  private void sendFor(int seconds) {
    long dueNanos = System.nanoTime();
    for (int tick = 0; tick < seconds * MESSAGES_PER_SECOND; tick++) {
      byte[] body = ByteBuffer.allocate(100).putInt(sentPerSite++).array();
      for (MessageBroker site : sites) {
        dueNanos += TimeUnit.SECONDS.toNanos(1) / MESSAGES_PER_SECOND / SITES;
        LockSupport.parkNanos(dueNanos - System.nanoTime());
        site.sending().send(LinkedNodes.request(SALES, "", body)).toCompletableFuture().join();
      }
    }
  }

  /** Ignores redeliveries to this consumer; the end offset of the topic reveals duplicates. */
  private void onSale(Received sale) {
    String site = sale.property("EMQ_VIA").orElseThrow();
    if (ByteBuffer.wrap(sale.body()).getInt() == nextBySite.getOrDefault(site, 0)) {
      nextBySite.merge(site, 1, Integer::sum);
      latenciesMs.add(System.currentTimeMillis() - sale.sentAt().toEpochMilli());
      inOrder.incrementAndGet();
    }
  }

  private void awaitSales() {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(inOrder).hasValue((long) SITES * sentPerSite));
  }

  private void awaitPrices(int count) {
    await()
        .atMost(TIMEOUT)
        .until(() ->
            sites.stream()
                .allMatch(it -> it.offsets().bounds(new QueueId("prices", 0)).max() == count));
  }

  private static long liveHeapBytes(ServerProcess server) throws IOException {
    Process jcmd =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/jcmd",
                Long.toString(server.pid()),
                "GC.class_histogram")
            .start();
    try (BufferedReader output = jcmd.inputReader(UTF_8)) {
      return output
          .lines()
          .filter(it -> it.startsWith("Total"))
          .mapToLong(it -> Long.parseLong(it.split("\\s+", -1)[2]))
          .findFirst()
          .orElseThrow();
    }
  }
}
