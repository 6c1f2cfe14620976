package io.escrowmq.links;

import static io.escrowmq.broker.BrokerFixture.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.Requests;
import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.RemoteEndpoint;
import io.escrowmq.links.session.LinkRoute;
import io.escrowmq.links.session.LinkSession;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.links.LinkCall;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The counts of a stream behind a link when an outbox repeats messages after a restore. */
final class RepeatedMessagesTest {

  private static final String SALES = "sales";
  private static final String ID = "0123abcd";
  private static final String DERIVED_ID = "F0DE21ED" + "A".repeat(24);

  @AutoClose
  private final LinkSiteFixture shop = new LinkSiteFixture("shop", BrokerSettings.DEFAULT, SALES);

  @AutoClose
  private final LinkSiteFixture centre =
      new LinkSiteFixture("centre", BrokerSettings.DEFAULT, SALES);

  @AutoClose
  private final LinkSiteFixture otherShard =
      new LinkSiteFixture("centre", BrokerSettings.DEFAULT, SALES);

  private OutboxLease lease = new OutboxLease("till", 0, "a");
  private long sequence;
  private int lookups;
  private boolean lookupsFail;

  @BeforeEach
  void startRelay() {
    claim("till");
  }

  private void claim(String source, OutboxReconciliation.Loss... losses) {
    lease = new OutboxLease(source, lease.epoch() + 1, "a");
    sequence = get(shop.broker.outboxes().claim(lease)).sequence();
    var request =
        new OutboxReconciliation(sequence, "till", 86_400_000, List.of(), List.of(losses));
    get(shop.broker.outboxes().reconcile(lease, request));
  }

  private void restoreSender() {
    shop.time.advanceMs(1_000);
    claim(
        "till-restored",
        new OutboxReconciliation.Loss(OutboxReconciliation.Kind.SENDER, "till", 0, 1, 2, 0));
  }

  private void wipeBroker() {
    shop.wipe();
    claim("till");
  }

  private static Requests sale(String id, int queue) {
    return Requests.to(SALES).queue(queue).key(id).body(id);
  }

  private SendRequest bornNow(Requests message) {
    SendRequest request = message.build();
    return request.toBuilder().sender("", "", request.bornHost(), shop.time.nowMs()).build();
  }

  private void relay(Requests... messages) {
    relay(Stream.of(messages).map(Requests::build).toList());
  }

  private void relay(List<SendRequest> messages) {
    var batch = new OutboxBatch(lease, sequence++, Bytes.utf8("rows"), messages);
    assertThat(get(shop.broker.outboxes().append(batch)))
        .isInstanceOf(OutboxAppendResult.Stored.class);
  }

  /** Copies to a site that consists of these brokers. */
  private void copy(String mapping, LinkSiteFixture... shards) {
    SortedMap<String, LinkEndpoint> receivers = new TreeMap<>();
    for (LinkSiteFixture shard : shards) {
      RemoteEndpoint.Transport direct = shard.endpointFor(shop.name).transport();
      receivers.put(
          "broker-" + receivers.size(),
          new RemoteEndpoint((call, body, waitMs) -> {
            if (call == LinkCall.FIND) {
              lookups++;
              if (lookupsFail) {
                throw new BrokerException(ErrorCode.NOT_SERVING, "not connected", "");
              }
            }
            return direct.call(call, body, waitMs);
          }));
    }
    for (String broker : receivers.keySet()) {
      LinkSiteFixture.drain(
          LinkSession.open(
              new LinkRoute(
                  shop.name,
                  shop.settings.name(),
                  shop.endpointFor(centre.name),
                  receivers,
                  broker,
                  TopicMapping.parseAll(mapping))));
    }
  }

  /** Returns the events that a new application reads. */
  private static List<String> recount(LinkSiteFixture... shards) {
    List<String> counted = new ArrayList<>();
    for (LinkSiteFixture shard : shards) {
      Layout layout = new Layout(ID, List.of(shard.settings.name()), 2, true);
      Plan plan = new Plan(List.of(SALES), List.of(), List.of(), "", "");
      shard.broker.streams().open(new Open("sum", Optional.of(new Open.Definition(layout, plan))));
      int queues = shard.broker.topics().configured(SALES).orElseThrow().readQueues();
      for (int queue = 0; queue < queues; queue++) {
        var cursor = new ReadEvents.Cursor(SALES, false, queue, 0, 0, 500, 1 << 20);
        var request = new ReadEvents("sum", ID, 0, 0, false, List.of(cursor));
        var events = shard.broker.streams().events(request).pages().getFirst().events();
        IntStream.range(0, events.count())
            .mapToObj(events::get)
            .filter(it -> !it.isOmitted())
            .forEach(it -> counted.add(new String(it.body(), UTF_8)));
      }
    }
    return counted;
  }

  @ParameterizedTest
  @CsvSource({"true, sales", "false, sales", "true, sales>sales/shop"})
  void theKeptMessagesOfALostBrokerCountOnce(boolean wiped, String mapping) {
    copy(mapping, centre);
    Storage backup = shop.backup();
    relay(sale("a", 0), sale("b", 1));
    copy(mapping, centre);
    relay(sale("uncopied", 0));

    if (wiped) {
      shop.wipe();
    } else {
      shop.restore(backup);
    }
    copy(mapping, centre);
    shop.restart();
    centre.restart();
    claim("till");
    relay(sale("a", 1), sale("b", 1), sale("uncopied", 1), sale("c", 0));
    copy(mapping, centre);

    assertThat(recount(centre)).containsExactlyInAnyOrder("a", "b", "uncopied", "c");
    assertThat(centre.status(shop).queues()).allMatch(it -> it.stopReason().isEmpty());
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "true, 20", "false, 0", "false, 20"})
  void theReplayOfARestoredSenderCountsOnce(boolean copiedBefore, int laterSeconds) {
    copy(SALES, centre);
    relay(sale("a", 0), sale("b", 1));
    if (copiedBefore) {
      copy(SALES, centre);
    }

    restoreSender();
    shop.scheduler.advance(Duration.ofSeconds(laterSeconds));
    relay(Stream.of(sale("a", 1), sale("b", 0), sale("c", 0)).map(this::bornNow).toList());
    copy(SALES, centre);

    assertThat(recount(centre)).containsExactlyInAnyOrder("a", "b", "c");
  }

  @ParameterizedTest
  @ValueSource(strings = {"wipe", "restore", "sender", "sender during an outage"})
  void aCopyForAnotherShardCountsOnce(String loss) {
    centre.topic(SALES, 1);
    otherShard.topic(SALES, 1);
    copy(SALES, centre, otherShard);
    Storage backup = shop.backup();
    relay(sale("a", 0), sale("b", 1));
    if (!loss.endsWith("outage")) {
      copy(SALES, centre, otherShard);
    }

    switch (loss) {
      case "wipe" -> wipeBroker();
      case "restore" -> {
        shop.restore(backup);
        claim("till");
      }
      default -> restoreSender();
    }
    relay(sale("a", 1), sale("b", 0), sale("c", 0));
    copy(SALES, centre, otherShard);

    assertThat(recount(centre, otherShard)).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(otherShard.bodies(SALES)).isNotEmpty();
    assertThat(centre.bodies(SALES)).isNotEmpty();
  }

  @Test
  void aListenerThatWentBackWithItsBrokerCountsOnce() {
    copy(SALES, centre);
    Storage backup = shop.backup();
    relay(List.of(bornNow(sale(DERIVED_ID, 0))));
    copy(SALES, centre);

    shop.restore(backup);
    copy(SALES, centre);
    shop.time.advance(Duration.ofDays(1));
    claim("till");
    relay(List.of(bornNow(sale(DERIVED_ID, 0))));
    copy(SALES, centre);

    assertThat(recount(centre)).containsExactly(DERIVED_ID);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReusedIdWithOtherContentCrosses(boolean wiped) {
    relay(sale("a", 0), sale("b", 0), sale("c", 0));
    copy(SALES, centre);

    if (wiped) {
      wipeBroker();
    } else {
      restoreSender();
    }
    relay(
        sale("a", 0).body("other"),
        sale("b", 0).property("TAGS", "refund"),
        sale("c", 0).property("KEYS", "order-2"));
    copy(SALES, centre);

    assertThat(centre.bodies(SALES)).containsExactly("a", "b", "c", "other", "b", "c");
  }

  @Test
  void aDeliberateResendCrossesAlsoWithTheOriginalsStamp() {
    copy(SALES, centre);
    wipeBroker();
    relay(sale("a", 0));
    copy(SALES, centre);

    String stamp = BatchStamp.textOf(shop.messages(SALES).getFirst());
    shop.send(sale("a", 0));
    shop.send(sale("a", 0).property(BatchStamp.PROPERTY, stamp));
    copy(SALES, centre);

    assertThat(centre.bodies(SALES)).containsExactly("a", "a", "a");
  }

  @Test
  void theSameMessageFromAnotherSiteIsNoCopy() {
    try (var other = new LinkSiteFixture("other", BrokerSettings.DEFAULT, SALES)) {
      other.send(sale(DERIVED_ID, 0));
      other.copyTo(centre, SALES);
    }
    copy(SALES, centre);

    wipeBroker();
    relay(sale(DERIVED_ID, 0));
    copy(SALES, centre);

    assertThat(centre.bodies(SALES)).containsExactly(DERIVED_ID, DERIVED_ID);
  }

  @Test
  void aCopyReplacesALostValueInACompactedTarget() {
    centre.topic(SALES, 1, Map.of("cleanup.policy", "COMPACTION"));
    relay(sale("a", 0).property("KEYS", "price"), sale("lost", 0).property("KEYS", "price"));
    copy(SALES, centre);

    restoreSender();
    relay(sale("a", 0).property("KEYS", "price"));
    copy(SALES, centre);

    assertThat(centre.bodies(SALES)).containsExactly("a", "lost", "a");
  }

  @Test
  void aPossibleCopyWaitsWhileAShardCannotBeAsked() {
    relay(sale("a", 0));
    copy(SALES, centre);
    wipeBroker();
    relay(sale("a", 0), sale("b", 0));

    lookupsFail = true;
    assertThatThrownBy(() -> copy(SALES, centre)).hasMessageContaining("not connected");
    lookupsFail = false;
    copy(SALES, centre);

    assertThat(recount(centre)).containsExactly("a", "b");
  }

  @Test
  void anOrdinaryDayNeedsNoLookup() {
    relay(sale("a", 0), sale(DERIVED_ID, 1));
    copy(SALES, centre);
    relay(sale("b", 0));
    shop.restart();
    centre.restart();
    copy(SALES, centre);

    wipeBroker();
    copy(SALES, centre);
    shop.time.advance(Duration.ofHours(2));
    relay(List.of(bornNow(sale("c", 0))));
    copy(SALES, centre);

    assertThat(recount(centre)).containsExactlyInAnyOrder("a", DERIVED_ID, "b", "c");
    assertThat(lookups).isZero();
  }
}
