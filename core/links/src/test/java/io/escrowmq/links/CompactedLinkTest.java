package io.escrowmq.links;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.Requests;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.session.LinkRoute;
import io.escrowmq.links.session.LinkSession;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.spi.protocol.links.LinkStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Links from and into compacted topics. */
final class CompactedLinkTest {
  private static final String PRICES = "prices";
  private static final Map<String, String> COMPACTED =
      Map.of("cleanup.policy", "COMPACTION", "delete.retention.ms", "60000");

  @AutoClose
  private final LinkSiteFixture centre = new LinkSiteFixture("centre", BrokerSettings.DEFAULT);

  @AutoClose
  private final LinkSiteFixture shop = new LinkSiteFixture("shop", BrokerSettings.DEFAULT, PRICES);

  private record Connector(boolean isConnected, String error, List<String> obstacles)
      implements ConnectorState {}

  @BeforeEach
  void sendPrices() {
    centre.topic(PRICES, 8, COMPACTED);
    List.of("a", "b", "c").forEach(key -> centre.send(price(key)));
  }

  private static Requests price(String key) {
    return Requests.to(PRICES).queue(-1).property("KEYS", key).body(key);
  }

  private LinkSession sessionTo(Map<String, LinkEndpoint> brokers) {
    return LinkSession.open(
        new LinkRoute(
            "centre",
            "escrowmq",
            centre.endpointFor("shop"),
            new TreeMap<>(brokers),
            "first",
            TopicMapping.parseAll(PRICES)));
  }

  /** Copies over a link that the shop's settings declare. */
  private LinkSession copyDown() {
    LinkSession session =
        sessionTo(
            Map.of(
                "first",
                LinkEngine.of(shop.broker).connect("centre", new Connector(true, "", List.of()))));
    LinkSiteFixture.drain(session);
    return session;
  }

  @Test
  void aCopiedKeyIsInTheQueueThatTheReceiverChoosesForIt() {
    shop.topic(PRICES, 5, COMPACTED);
    centre.copyTo(shop, PRICES);
    assertThat(shop.messages(PRICES))
        .hasSize(3)
        .allMatch(it -> it.queue() == shop.send(price(it.keys().getFirst())).queue());
  }

  @Test
  void keysThatWereCopiedByQueueStayInTheirQueuesUntilTheTopicIsCreatedAgain() {
    shop.topic(PRICES, 8, Map.of("reserve.time", "48"));
    centre.copyTo(shop, PRICES);
    shop.topic(PRICES, 8, COMPACTED);
    List.of("a", "b", "c").forEach(key -> centre.send(price(key)));
    centre.copyTo(shop, PRICES);
    assertThat(shop.messages(PRICES)).hasSize(6);
    assertThat(shop.messages(PRICES).stream().map(it -> it.keys() + "@" + it.queue()).distinct())
        .hasSize(3);
    assertThat(shop.status(centre).problems())
        .singleElement()
        .asString()
        .contains("outside their keys' queues");

    shop.broker.topics().delete(PRICES);
    shop.topic(PRICES, 8, COMPACTED);
    assertThat(centre.admin().replay("shop", PRICES)).isTrue();
    centre.copyTo(shop, PRICES);
    assertThat(shop.messages(PRICES))
        .hasSize(6)
        .allMatch(it -> it.queue() == shop.send(price(it.keys().getFirst())).queue());
    assertThat(shop.problems(centre)).isEmpty();
  }

  @Test
  void aCompactedTargetOnSeveralBrokersIsRefused() {
    try (LinkSiteFixture second = new LinkSiteFixture("shop", BrokerSettings.DEFAULT)) {
      shop.topic(PRICES, 2, COMPACTED);
      second.topic(PRICES, 2, COMPACTED);
      LinkSession session =
          sessionTo(
              Map.of("first", shop.endpointFor("centre"), "second", second.endpointFor("centre")));
      assertThat(session.obstacles()).singleElement().asString().contains("--broker NAME");
      assertThat(LinkSiteFixture.read(session).parts()).isEmpty();
    }
  }

  @Test
  void aWipedEdgeAdoptsTheCompactionAndGetsEveryValueAgain() {
    centre.send(price("a"));
    copyDown();
    centre.scheduler.advance(Duration.ofMinutes(70));
    shop.wipe();
    copyDown();
    assertThat(shop.broker.topics().configured(PRICES).orElseThrow().attributes())
        .isEqualTo(COMPACTED);
    assertThat(shop.bodies(PRICES)).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(shop.problems(centre)).containsExactly(LinkStatus.ProblemKind.SITE_RESET);
  }

  @Test
  void aTargetThatCannotBecomeCompactedIsCopiedAndReported() {
    shop.topic(PRICES, 2);
    shop.send(price("a").queue(0).property("DELAY", "18"));

    copyDown();

    assertThat(shop.bodies(PRICES)).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(shop.status(centre).problems())
        .singleElement()
        .asString()
        .contains("is not compacted");
  }

  @Test
  void anAcceptingSiteReportsItsExpiringCopy() {
    centre.copyTo(shop, PRICES);
    assertThat(shop.status(centre).problems())
        .singleElement()
        .asString()
        .contains("prices", "is not compacted");
    shop.topic(PRICES, 2, Map.of("reserve.time", "48"));
    assertThat(shop.problems(centre)).isEmpty();
  }

  @Test
  void aReplayEndsTheSessionAndCopiesTheTopicOnceMore() {
    LinkSession running = copyDown();
    assertThat(centre.admin().replay("shop", "other")).isFalse();
    assertThat(centre.admin().replay("shop", PRICES)).isTrue();
    assertThatThrownBy(() -> LinkSiteFixture.read(running)).hasMessageContaining("replay");
    copyDown();
    copyDown();
    assertThat(shop.bodies(PRICES)).containsExactlyInAnyOrder("a", "b", "c", "a", "b", "c");
    assertThat(shop.problems(centre)).isEmpty();

    centre.topic(PRICES, 8);
    assertThatThrownBy(() -> centre.admin().replay("shop", PRICES))
        .hasMessageContaining("not compacted");
  }
}
