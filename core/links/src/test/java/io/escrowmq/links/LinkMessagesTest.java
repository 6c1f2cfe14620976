package io.escrowmq.links;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static io.escrowmq.broker.BrokerFixture.get;
import static io.escrowmq.links.LinkSiteFixture.drain;
import static io.escrowmq.links.LinkSiteFixture.read;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.Requests;
import io.escrowmq.broker.SwitchableStorage;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.links.protocol.FindRequest;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.links.protocol.MessageIdentity;
import io.escrowmq.links.session.LinkSession;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.TransactionServices.EndRequest;
import io.escrowmq.spi.protocol.links.LinkCall;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which messages cross a link, in which form, and with which permissions. */
final class LinkMessagesTest {

  private static final String SALES = "sales";
  private static final String SENSORS = "sensors";

  @AutoClose
  private final LinkSiteFixture shop =
      new LinkSiteFixture("shop", BrokerSettings.DEFAULT, SALES, SENSORS);

  @AutoClose
  private final LinkSiteFixture centre =
      new LinkSiteFixture(
          "centre",
          BrokerSettings.DEFAULT.withSecurity(
              new SecuritySettings(true, Optional.of(user("admin", User.Type.SUPER)))),
          SALES,
          SENSORS);

  private static User user(String name, User.Type type) {
    return new User(name, new Secret(name + "-secret"), type, User.Status.ENABLED);
  }

  @BeforeEach
  void allowTheShop() {
    centre.broker.authority().users().create(user("shop", User.Type.NORMAL));
    grant("Group:%LINK%shop", "Topic:sales", "Topic:sensors/shop");
  }

  private void grant(String... resources) {
    centre
        .broker
        .authority()
        .acls()
        .put(
            new Acl(
                "shop",
                Stream.of(resources)
                    .map(it ->
                        new PolicyEntry(
                            ResourcePattern.parse(it).orElseThrow(),
                            Set.of(Action.PUB, Action.SUB),
                            List.of(),
                            PolicyEntry.Decision.ALLOW))
                    .toList(),
                List.of()));
  }

  private static Requests reading(String tag) {
    return Requests.to(SENSORS).property("TAGS", tag).body(tag);
  }

  @Test
  void aMessageKeepsItsContents() {
    centre.time.advanceMs(5);
    shop.send(
        Requests.to(SALES)
            .key("ID")
            .property("KEYS", "k1 k2")
            .property("TAGS", "t")
            .property("größe", "€")
            .body("body"));
    shop.copyTo(centre, SALES);
    Message copy = centre.messages(SALES).getFirst();
    Map<String, String> expected =
        MessageProperties.parse(shop.messages(SALES).getFirst().propertiesText());
    expected.put("EMQ_VIA", "shop");
    assertThat(MessageProperties.parse(copy.propertiesText())).isEqualTo(expected);
    assertThat(
            List.<Object>of(
                SampleMessages.textOf(copy),
                copy.flag(),
                copy.bornTimeMs(),
                copy.bornHost(),
                copy.storeTimeMs()))
        .containsExactly("body", 7, Requests.BORN_MS, Requests.PRODUCER_HOST, centre.time.nowMs());
  }

  @Test
  void onlyCommittedMessagesCross() {
    SendReceipt committed = hold("committed");
    end(hold("rolled back"), Decision.ROLLBACK);
    hold("open");
    shop.copyTo(centre, SALES);
    assertThat(centre.bodies(SALES)).isEmpty();
    end(committed, Decision.COMMIT);
    shop.copyTo(centre, SALES);
    assertThat(centre.bodies(SALES)).containsExactly("committed");
  }

  private SendReceipt hold(String body) {
    return shop.send(
        Requests.to(SALES)
            .key(body)
            .body(body)
            .property("TRAN_MSG", "true")
            .property("PGROUP", "producers")
            .systemFlag(MessageFormat.FLAG_TRANSACTION_PREPARED));
  }

  private void end(SendReceipt half, Decision decision) {
    TransactionHandle handle =
        new TransactionHandle(half.queueOffset(), half.positions().getFirst());
    get(
        shop.broker
            .sending()
            .transactions()
            .end(new EndRequest(handle, "producers", "client", "", decision, false, true)));
  }

  @Test
  void aDelayedMessageCrossesWhenItIsDueAndIsNotDelayedAgain() {
    shop.send(Requests.to(SALES).property("TIMER_DELAY_SEC", "5").body("later"));
    shop.copyTo(centre, SALES);
    assertThat(centre.bodies(SALES)).isEmpty();
    shop.scheduler.advance(Duration.ofSeconds(6));
    shop.copyTo(centre, SALES);
    assertThat(centre.bodies(SALES)).containsExactly("later");
  }

  @Test
  void aRetainedMessageIsRetainedUnderItsNewPathAndKeepsItsAge() {
    String retainedWithExpiry = Base64.getEncoder().encodeToString(new byte[] {1, 0x14, 0});
    Requests request =
        reading("temp")
            .property("EMQ_DEVICE", retainedWithExpiry)
            .property("mq-user", "admin")
            .property("mq-client-id", "till");
    get(
        shop.broker
            .devices()
            .publish(Caller.NOBODY, new DeviceSend(request.build(), true, List.of())));
    shop.time.advanceMs(4_000);
    shop.copyTo(centre, "sensors>sensors/shop");
    Message retained = centre.broker.devices().retained().find("sensors/shop/temp").orElseThrow();
    assertThat(MessageProperties.parse(retained.propertiesText()))
        .containsEntry("EMQ_WAITED", "4000")
        .containsEntry("mq-user", "shop/admin")
        .containsEntry("mq-client-id", "shop/till");

    get(
        shop.broker
            .devices()
            .publish(Caller.NOBODY, new DeviceSend(request.body("").build(), true, List.of())));
    shop.copyTo(centre, "sensors>sensors/shop");
    assertThat(centre.broker.devices().retained().find("sensors/shop/temp")).isEmpty();
  }

  @Test
  void aMessageDoesNotReturnAndProducersCannotForgeItsWay() {
    shop.send(
        Requests.to(SALES).property("EMQ_VIA", "centre").property("EMQ_WAITED", "9").body("up"));
    centre.send(SALES, "down");
    for (int round = 0; round < 2; round++) {
      shop.copyTo(centre, SALES);
      centre.copyTo(shop, SALES);
    }
    assertThat(shop.bodies(SALES)).containsExactlyInAnyOrder("up", "down");
    assertThat(centre.bodies(SALES)).containsExactlyInAnyOrder("up", "down");
    assertThat(shop.messages(SALES).getFirst().propertiesText()).doesNotContain("EMQ_");
  }

  @Test
  void aMessageLeavesAtMostEightSites() {
    List<LinkSiteFixture> chain =
        IntStream.range(0, 10)
            .mapToObj(it -> new LinkSiteFixture("s" + it, BrokerSettings.DEFAULT, SALES))
            .toList();
    chain.getFirst().send(SALES, "far");
    IntStream.range(0, 9).forEach(it -> chain.get(it).copyTo(chain.get(it + 1), SALES));
    assertThat(chain.get(8).messages(SALES).getFirst().property("EMQ_VIA"))
        .contains("s0,s1,s2,s3,s4,s5,s6,s7");
    assertThat(chain.get(9).bodies(SALES)).isEmpty();
    chain.forEach(LinkSiteFixture::close);
  }

  @ParameterizedTest
  @ValueSource(strings = {"TAGS ENDSWITH '/temp'", "a/temp || b/temp"})
  void thePositionMovesOverFilteredMessages(String filter) {
    Stream.of("a/temp", "a/door", "b/temp", "b/door").forEach(tag -> shop.send(reading(tag)));
    drain(
        LinkSession.open(
            shop.routeTo(
                centre, List.of(new TopicMapping(SENSORS, SALES, "", "").withFilter(filter)))));
    assertThat(centre.bodies(SALES)).containsExactly("a/temp", "b/temp");
    assertThat(shop.status(centre).queues()).allMatch(it -> it.waiting() == 0);
  }

  @Test
  void aMessageWhoseNumberTheFilterCannotReadIsCopied() {
    Stream.of("50", "1,000", "250.50").forEach(it -> shop.send(reading(it)));
    TopicMapping mapping = new TopicMapping(SENSORS, SALES, "", "").withFilter("TAGS > 100");
    drain(LinkSession.open(shop.routeTo(centre, List.of(mapping))));
    assertThat(centre.bodies(SALES)).containsExactly("1,000", "250.50");
  }

  @ParameterizedTest
  @ValueSource(strings = {"eu,us", "#", "+/temp", "eu || shop/#", "eu*"})
  void aFilterThatWouldOmitEverythingIsRefused(String filter) {
    assertThatThrownBy(() -> TopicMapping.parseAll(SALES).getFirst().withFilter(filter))
        .hasMessageContaining("compared literally");
  }

  @Test
  void aSiteCannotPoseAsAnotherOrLinkWithoutItsGroup() {
    grant("*");
    for (LinkCall call : LinkCall.values()) {
      assertThatThrownBy(
              () -> centre.servicesOf("shop").handle(call, "other", new byte[0], centre.connection))
          .hasMessageContaining("may not act as the site other");
    }
    assertThat(codeOf(() -> centre.servicesOf("shop").admin().remove("other", true)))
        .isEqualTo(ErrorCode.NO_PERMISSION);
    grant("Topic:*");
    assertThat(codeOf(() -> shop.copyTo(centre, SALES))).isEqualTo(ErrorCode.NO_PERMISSION);
    assertThat(centre.admin().list()).isEmpty();
  }

  @Test
  void aSiteFindsOnlyItsOwnMessagesAndOnlyWithThePermission() {
    centre.send(SALES, "local");
    shop.send(SALES, "sale");
    shop.copyTo(centre, SALES);
    var target = new LinkPosition.Target(new QueueId(SALES, 0), "");
    Message local =
        centre.messages(SALES).stream()
            .filter(it -> SampleMessages.textOf(it).equals("local"))
            .findFirst()
            .orElseThrow();
    var request =
        new FindRequest(
            shop.settings.name(),
            Stream.of(local, shop.messages(SALES).getFirst())
                .map(it -> new FindRequest.Entry(target, MessageIdentity.of(it)))
                .toList());
    assertThat(centre.endpointFor("shop").find(request).found()).containsExactly(1);

    grant("Group:%LINK%shop");
    assertThat(centre.endpointFor("shop").find(request).found()).isEmpty();
  }

  @Test
  void aSiteReadsOnlyWhileItHasThePermission() {
    centre.send(SENSORS, "secret");
    centre.send(SALES, "open");
    LinkSession session = centre.sessionTo(shop, "sales,sensors");
    drain(session);
    assertThat(session.obstacles())
        .singleElement()
        .asString()
        .contains("may not Sub Topic:sensors");
    assertThat(shop.bodies(SENSORS)).isEmpty();
    assertThat(shop.bodies(SALES)).containsExactly("open");
    grant("Group:%LINK%shop");
    assertThatThrownBy(() -> read(session)).hasMessageContaining("may not Sub Topic:sales");
  }

  @Test
  void aRefusedMessageStopsOnlyItsQueueUntilItIsSkippedOrAllowed() {
    Stream.of("shop/1", "shop-2/1", "shop/2", "other/1").forEach(tag -> shop.send(reading(tag)));
    shop.send(reading("shop/3").queue(1));
    shop.copyTo(centre, SENSORS);
    centre.restart();
    assertThat(centre.bodies(SENSORS)).containsExactlyInAnyOrder("shop/1", "shop/3");
    LinkStatus.QueueStatus stopped = centre.stoppedQueue(shop);
    assertThat(stopped.stopReason()).contains("may not Pub Topic:sensors/shop-2/1");

    centre.admin().skip("shop", stopped);
    assertThat(centre.storage.takeBatches().getLast().mutations())
        .anyMatch(
            it -> it instanceof Mutation.Put put && put.value().asUtf8().contains("link.skip"));
    shop.copyTo(centre, SENSORS);
    assertThat(codeOf(() -> centre.admin().skip("shop", stopped)))
        .isEqualTo(ErrorCode.ILLEGAL_OPERATION);
    grant("*");
    shop.copyTo(centre, SENSORS);
    assertThat(centre.bodies(SENSORS))
        .containsExactlyInAnyOrder("shop/1", "shop/2", "other/1", "shop/3");
    assertThat(centre.problems(shop)).isEmpty();
  }

  @Test
  void theCentreSkipsAMessageThatIsTooLargeForTheEdge() {
    centre.send(Requests.to(SALES).body("large").key("K").property("filler", filler()));
    centre.send(SALES, "next");
    centre.copyTo(shop, SALES);
    shop.reportTo(centre);
    assertThat(centre.problems(shop)).containsExactly(LinkStatus.ProblemKind.STOPPED);
    assertThat(centre.stoppedQueue(shop).stopReason())
        .contains("link skip")
        .doesNotContain("Split");
    centre.admin().skip("shop", centre.stoppedQueue(shop));
    shop.reportTo(centre);
    centre.copyTo(shop, SALES);
    assertThat(shop.bodies(SALES)).containsExactly("next");
  }

  @Test
  void aMessageWithoutRoomForItsWaitingTimeStopsOnlyItsOwnQueue() {
    String withExpiry = Base64.getEncoder().encodeToString(new byte[] {1, 0x10, 0});
    String text = MessageProperties.append("", "EMQ_DEVICE", withExpiry);
    String filler = "x".repeat(MessageFormat.MAX_PROPERTIES_BYTES - text.length() - 3);
    QueueId queue = new QueueId(SALES, 0);
    Message full =
        SampleMessages.builder(queue, "large")
            .propertiesText(MessageProperties.append(text, "f", filler))
            .build();
    get(shop.storage.write(WriteBatch.of(new Mutation.Append(queue, full))));
    shop.send(Requests.to(SALES).queue(1).body("other"));
    shop.copyTo(centre, SALES);
    assertThat(centre.bodies(SALES)).containsExactly("other");
    assertThat(centre.stoppedQueue(shop).stopReason()).contains("link skip");
  }

  /** Leaves no room for the property that the receiver adds. */
  private static String filler() {
    return "x".repeat(MessageFormat.MAX_PROPERTIES_BYTES - 85);
  }

  @Test
  void aMissingTargetTopicIsReportedAndLosesNothing() {
    centre.send(SALES, "a");
    assertThat(centre.sessionTo(shop, "sales>later").obstacles())
        .singleElement()
        .asString()
        .contains("topic create later");
    shop.topic("later", 1);
    centre.copyTo(shop, "sales>later");
    assertThat(shop.bodies("later")).containsExactly("a");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "EMQ_SAGA",
        "EMQ_SYS_TX_AUDIT",
        "%RETRY%%LINK%shop",
        "%DLQ%billing",
        "DefaultCluster_REPLY_TOPIC"
      })
  void systemTopicsDoNotCross(String topic) {
    grant("*");
    centre.copyTo(shop, SALES);
    assertThat(centre.sessionTo(shop, topic + ">sales").obstacles())
        .singleElement()
        .asString()
        .contains("belongs to the system");
    shop.copyTo(centre, SALES);
    shop.send(SALES, "a");
    shop.copyTo(centre, "sales>" + topic);
    assertThat(centre.stoppedQueue(shop).stopReason()).contains("belongs to the system");
  }

  @Test
  void theCommandsAndEndsOfSagasDoNotCross() {
    shop.send(
        "EMQ_SAGA",
        "{\"saga\":\"order\",\"key\":\"a\\\"b\",\"steps\":[{\"name\":\"sales\",\"command\":1}]}");
    shop.scheduler.advance(Duration.ofSeconds(1));
    String command = shop.bodies(SALES).getFirst();
    shop.send("EMQ_SAGA", command.replaceFirst(".*(\"token\":\"[^\"]+\").*", "{$1,\"done\":1}"));
    shop.scheduler.advance(Duration.ofSeconds(1));
    String ends = "order-ended";
    assertThat(shop.bodies(ends)).hasSize(1);
    shop.send(Requests.to(SALES).key("FORWARDED").body(command));

    shop.copyTo(centre, "sales," + ends + ">sales");

    assertThat(centre.messages(SALES))
        .map(it -> it.uniqueKey().orElseThrow())
        .containsExactly("FORWARDED");
    assertThat(shop.status(centre).queues()).allMatch(it -> it.waiting() == 0);
  }

  @Test
  void anUrgentMessageSharesTheNextBatchWithABacklog() {
    IntStream.range(0, 100).forEach(it -> shop.send(SALES, "backlog " + it));
    shop.send(reading("shop/alarm"));
    LinkSession session = shop.sessionTo(centre, "sales,sensors");
    session.store(session.read(2_000, 0));
    assertThat(centre.bodies(SENSORS)).containsExactly("shop/alarm");
    assertThat(centre.bodies(SALES)).hasSizeBetween(1, 20);
  }

  @Test
  void theQuotaOfASiteDelaysItsReads() {
    centre
        .broker
        .operations()
        .quotas()
        .put(QuotaEntity.user("shop"), new QuotaLimits(Map.of(QuotaKind.MESSAGES_OUT, 1L)));
    centre.send(SALES, "a", "b", "c", "d", "e");
    centre.copyTo(shop, SALES);
    centre.send(SALES, "f");
    centre.copyTo(shop, SALES);
    assertThat(shop.bodies(SALES)).hasSize(5);
    centre.time.advanceMs(10_000);
    centre.copyTo(shop, SALES);
    assertThat(shop.bodies(SALES)).hasSize(6);
  }

  @Test
  void eachEntryOfARecordBatchNeedsItsPermission() {
    centre.startOn(
        new SwitchableStorage(
            centre.backup(), Set.of(Capability.PUSH_NOTIFICATIONS, Capability.RECORD_BATCHES)));
    QueueId queue = new QueueId(SENSORS, 0);
    RecordBatchBuilder entries = RecordBatchBuilder.withSequentialIds(0, "0".repeat(32));
    for (String tag : List.of("shop/1", "other/1")) {
      assertThat(entries.add(0, 0, MessageProperties.append("", "TAGS", tag), UTF_8.encode(tag)))
          .isTrue();
    }
    Message envelope =
        SampleMessages.builder(queue, "")
            .propertiesText("")
            .body(entries.build())
            .buildRecordBatch()
            .stamped(0, 0, 0);
    LinkBatch batch =
        new LinkBatch(
            List.of(
                new LinkBatch.QueuePart(
                    queue, 0, 2, 0, MessageFingerprint.NONE, List.of(envelope), "")),
            false);
    assertThat(shop.sessionTo(centre, SENSORS).store(batch)).containsExactly(queue);
    assertThat(centre.bodies(SENSORS)).containsExactly("shop/1");
    assertThat(centre.stoppedQueue(shop).position()).isEqualTo(1);
  }

  @Test
  void aMessageOfTheMaximumSizeCrosses() {
    String large = "x".repeat(BrokerSettings.Limits.DEFAULT.maxMessageBytes());
    shop.send(SALES, "a", large, "b");
    shop.copyTo(centre, SALES);
    assertThat(centre.messages(SALES))
        .extracting(Message::bodyLength)
        .containsExactly(1, large.length(), 1);
  }
}
