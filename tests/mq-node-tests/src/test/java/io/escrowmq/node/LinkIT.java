package io.escrowmq.node;

import static io.escrowmq.node.LinkedNodes.TIMEOUT;
import static io.escrowmq.node.LinkedNodes.address;
import static io.escrowmq.node.LinkedNodes.awaitCount;
import static io.escrowmq.node.LinkedNodes.bounds;
import static io.escrowmq.node.LinkedNodes.problems;
import static io.escrowmq.node.LinkedNodes.send;
import static io.escrowmq.node.LinkedNodes.site;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.RetentionRules;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.server.process.SimulatedLine;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Links between commitlog nodes over TCP. */
final class LinkIT {

  private static final String SALES = "sales";
  private static final int LARGE_BYTES = 200_000;

  @TempDir Path directory;
  private final LinkedNodes nodes = new LinkedNodes();

  @AfterEach
  void close() {
    nodes.close();
  }

  private NodeSettings settings(String name) {
    return LinkedNodes.settings(directory.resolve(name), LinkedNodes.SMALL_SEGMENTS);
  }

  @Test
  void recordBatchesCrossWholeOrAsSingleMessages() {
    EscrowNode centre = nodes.start(settings("centre"), SALES, "tagged");
    EscrowNode shop =
        nodes.start(
            settings("shop")
                .withSite(site("shop", address(centre), "sales,tagged>tagged/shop", "sales", 0)));
    List<String> bodies = IntStream.range(0, 2_000).mapToObj(it -> "sale " + it).toList();
    try (EscrowClient atShop =
            EscrowClient.at(address(shop)).timeout(TIMEOUT).compressBatches(true).start();
        EscrowClient atCentre = EscrowClient.at(address(centre)).timeout(TIMEOUT).start()) {
      for (String topic : List.of(SALES, "tagged")) {
        List<String> expected =
            atShop
                .sendEach(bodies.stream().map(it -> Outgoing.to(topic, it).orderedBy("k")).toList())
                .stream()
                .map(it -> it.join().id() + " via shop")
                .toList();
        Queue<String> received = new ConcurrentLinkedQueue<>();
        atCentre.listen(
            Listening.to(topic, topic).byQueue().ordered().concurrency(1),
            it -> received.add(it.id() + " via " + it.property("EMQ_VIA").orElse("")));
        await().atMost(TIMEOUT).until(() -> received.size() >= expected.size());
        assertThat(List.copyOf(received)).isEqualTo(expected);
      }
    }
    await()
        .atMost(TIMEOUT)
        .until(() ->
            centre.broker().links().admin().list().getFirst().queues().stream()
                .anyMatch(it ->
                    it.direction() == LinkStatus.Direction.OUTBOUND
                        && it.position() == bodies.size()));
    assertThat(shop.broker().statistics())
        .as("no message returns")
        .containsEntry("sent-messages-total", 2L * bodies.size());
  }

  @Test
  void theMessagesThatARelayRepeatsAfterALostDiskCrossOnce() {
    EscrowNode centre = nodes.start(settings("centre"), SALES);
    for (int disk = 1; disk <= 2; disk++) {
      try (LinkedNodes edge = new LinkedNodes()) {
        EscrowNode shop =
            edge.start(
                settings("disk-" + disk).withSite(site("shop", address(centre), SALES, "", 0)));
        List<SendRequest> kept =
            IntStream.range(0, disk * 100)
                .mapToObj(
                    it -> MessageProperties.append("", MessageProperties.UNIQUE_KEY, "id" + it))
                .map(it -> LinkedNodes.request(SALES, it, new byte[1]))
                .toList();
        OutboxServices outboxes = shop.broker().outboxes();
        OutboxLease lease = new OutboxLease("till", disk, "relay");
        long sequence = outboxes.claim(lease).toCompletableFuture().join().sequence();
        outboxes
            .append(new OutboxBatch(lease, sequence, Bytes.utf8("rows"), kept))
            .toCompletableFuture()
            .join();
        awaitCount(centre, SALES, kept.size());
      }
    }
  }

  @Test
  void aMessageThatCannotArriveStopsOnlyItsQueue() {
    EscrowNode centre =
        nodes.start(
            settings("centre")
                .withProtocol(
                    "remoting",
                    Map.of("name-server-port", "0", "port", "0", "max-frame-size", "128KB")),
            SALES,
            "alarms");
    EscrowNode shop =
        nodes.start(
            settings("shop").withSite(site("shop", address(centre), "sales,alarms", "", 0)));
    byte[] incompressible = new byte[LARGE_BYTES];
    new Random(1).nextBytes(incompressible);
    send(shop, SALES, incompressible).join();
    send(shop, SALES, new byte[1]).join();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(problems(centre)).contains("escrowmq.remoting.frame-timeout"));
    send(shop, "alarms", new byte[1]).join();
    awaitCount(centre, "alarms", 1);
    assertThat(bounds(centre, SALES).max()).isZero();
    LinkAdmin admin = centre.broker().links().admin();
    admin.skip(
        "shop",
        admin.list().getFirst().queues().stream()
            .filter(LinkStatus.QueueStatus::skippable)
            .findFirst()
            .orElseThrow());
    awaitCount(centre, SALES, 1);
  }

  @Test
  void aLinkToTheWrongSiteOrAMissingTopicIsReported() {
    EscrowNode other =
        nodes.start(
            settings("other")
                .withStorageType("memory")
                .withSite(new SiteSettings("other", "", List.of())));
    EscrowNode lost =
        nodes.start(
            settings("lost")
                .withStorageType("memory")
                .withSite(site("lost", address(other), SALES, "", 0)));
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(problems(lost)).contains("belong to the site other"));

    EscrowNode centre = nodes.start(settings("centre").withStorageType("memory"));
    EscrowNode shop =
        nodes.start(
            settings("shop")
                .withStorageType("memory")
                .withSite(site("shop", address(centre), "", "prices", 0)),
            "prices");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(problems(shop)).contains("prices does not exist at site centre"));
    send(centre, "prices", new byte[1]).join();
    awaitCount(shop, "prices", 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEdgeWithAFullDiskStillCopies(boolean deleteUnread) throws Exception {
    EscrowNode centre = nodes.start(settings("centre"), SALES);
    FaultyDisk disk = new FaultyDisk(1);
    try (SimulatedLine line = new SimulatedLine(() -> address(centre))) {
      line.cut();
      EscrowNode shop =
          nodes.start(
              settings("shop")
                  .withSite(site("shop", line.address(), SALES, "", 0))
                  .withBroker(
                      BrokerSettings.DEFAULT.withRetention(
                          new RetentionRules(RetentionPolicy.DEFAULT, deleteUnread))),
              new StorageContext(TimeSource.system(), disk));
      int sent = 20;
      IntStream.range(0, sent).forEach(_ -> send(shop, SALES, new byte[LARGE_BYTES]).join());
      disk.report(8L << 30, 100L << 30);
      await()
          .atMost(TIMEOUT)
          .until(() ->
              shop.health().storage().state() == StorageHealth.State.FULL
                  && (!deleteUnread || bounds(shop, SALES).min() > 0));
      assertThatThrownBy(() -> send(shop, SALES, new byte[1]).join())
          .hasCauseInstanceOf(BrokerException.class);

      line.restore();
      long missed =
          await()
              .atMost(TIMEOUT)
              .until(
                  () ->
                      centre.broker().links().admin().list().stream()
                          .flatMap(it -> it.queues().stream())
                          .filter(it -> it.position() == sent)
                          .findFirst(),
                  Optional::isPresent)
              .orElseThrow()
              .missed();
      assertThat(missed > 0).isEqualTo(deleteUnread);
      awaitCount(centre, SALES, sent - missed);
      await().atMost(TIMEOUT).until(() -> bounds(shop, SALES).min() > 0);
    }
  }
}
