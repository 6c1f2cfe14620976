package io.escrowmq.links;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static io.escrowmq.links.LinkSiteFixture.drain;
import static io.escrowmq.links.LinkSiteFixture.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.BrokerFixture;
import io.escrowmq.broker.Requests;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.session.LinkRoute;
import io.escrowmq.links.session.LinkSession;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.links.LinkStatus.ProblemKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Links after lost responses, restarts, wipes, restores and long outages. */
final class LinkRecoveryTest {

  private static final String SALES = "sales";
  private static final QueueId FIRST_QUEUE = new QueueId(SALES, 0);

  @AutoClose
  private final LinkSiteFixture shop = new LinkSiteFixture("shop", BrokerSettings.DEFAULT, SALES);

  @AutoClose
  private final LinkSiteFixture centre =
      new LinkSiteFixture("centre", BrokerSettings.DEFAULT, SALES);

  private void sendAndCopy(String... bodies) {
    shop.send(SALES, bodies);
    shop.copyTo(centre, SALES);
  }

  private void assertCentreHas(String... bodies) {
    assertThat(centre.bodies(SALES)).containsExactly(bodies);
  }

  @Test
  void anEdgeIsRestoredFromABackupFromBeforeItsFirstSession() {
    LinkEngine.of(shop.broker)
        .configure(shop.name, "1.0", Map.of(centre.name, List.of("sales")), List.of());
    shop.send("sales", "before");
    Storage backup = shop.backup();
    shop.copyTo(centre, "sales");

    shop.startOn(backup);
    shop.send("sales", "after");
    shop.copyTo(centre, "sales");

    assertThat(centre.bodies("sales")).containsExactly("before", "after");
  }

  @Test
  void aRepeatedOrLateBatchIsStoredOnce() {
    shop.send(SALES, "a");
    LinkSession first = shop.sessionTo(centre, SALES);
    LinkBatch batch = read(first);
    first.store(batch);
    assertThat(codeOf(() -> first.store(batch))).isEqualTo(LinkEndpoint.STALE_SESSION);
    shop.send(SALES, "b");
    LinkBatch late = read(first);
    LinkSession second = shop.sessionTo(centre, SALES);
    assertThat(codeOf(() -> first.store(late))).isEqualTo(LinkEndpoint.STALE_SESSION);
    drain(second);
    assertCentreHas("a", "b");
  }

  @Test
  void aFailedWriteCannotTakeEffectAfterItsRetry() {
    shop.send(SALES, "a");
    LinkSession session = shop.sessionTo(centre, SALES);
    centre.storage.meanwhile(() -> {
      throw StorageException.retriable("the outcome is unknown", "");
    });
    assertThat(codeOf(() -> drain(session))).isEqualTo(ErrorCode.STORE_UNAVAILABLE);
    WriteBatch delayed = centre.storage.takeBatches().getLast();
    centre.storage.meanwhile(() -> {});
    drain(session);
    assertThat(delayed.carriesMessages()).isTrue();
    assertThat(BrokerFixture.get(centre.storage.write(delayed)).applied()).isFalse();
    assertCentreHas("a");
  }

  @Test
  void restartsOfBothSidesAreNoProblem() {
    sendAndCopy("a");
    LinkSession before = shop.sessionTo(centre, SALES);
    shop.send(SALES, "b");
    shop.restart();
    centre.restart();
    assertThat(codeOf(() -> read(before))).isEqualTo(LinkEndpoint.STALE_SESSION);
    sendAndCopy("c");
    assertCentreHas("a", "b", "c");
    assertThat(centre.problems(shop)).isEmpty();
    assertThat(shop.broker.recovery().events().list()).isEmpty();
  }

  @Test
  void bothSitesReportTheLossOfARestoredSource() {
    sendAndCopy("a");
    long survivingMs = shop.time.nowMs();
    Storage backup = shop.backup();
    sendAndCopy("b", "c");
    shop.send(SALES, "never copied");
    shop.time.advanceMs(60_000);
    long restoredMs = shop.time.nowMs();
    shop.startOn(backup);
    shop.time.advanceMs(60_000);
    shop.restart();
    sendAndCopy("d");
    centre.restart();
    sendAndCopy("e");

    assertThat(centre.status(shop).problems())
        .singleElement()
        .satisfies(it -> assertThat(it.text()).contains("filtered them: 2;", "is unknown"));
    assertThat(shop.broker.recovery().events().list())
        .singleElement()
        .satisfies(it -> {
          assertThat(it.loss()).isEqualTo(RecoveryEvent.Loss.UNKNOWN);
          assertThat(it.state()).isEqualTo(RecoveryEvent.State.DETECTED);
          assertThat(it.fromMs()).isEqualTo(survivingMs);
          assertThat(it.toMs()).isEqualTo(restoredMs);
        });
  }

  @Test
  void aSourceThatHasLostOnlyAStartReportsAnUnknownLoss() {
    sendAndCopy("a");
    Storage backup = shop.backup();
    shop.restart();
    sendAndCopy();
    shop.send(SALES, "never copied");
    shop.startOn(backup);
    sendAndCopy();

    assertThat(centre.status(shop).problems().getFirst().text())
        .contains("filtered them: 0;", "is unknown");
    assertThat(shop.broker.recovery().events().list()).hasSize(1);
  }

  @Test
  void aWipedSourceDeliversAllNewMessages() {
    sendAndCopy("a", "b");
    shop.wipe();
    sendAndCopy("c", "d", "e");
    assertCentreHas("a", "b", "c", "d", "e");
    assertThat(centre.problems(shop)).containsExactly(ProblemKind.SITE_RESET);
  }

  @Test
  void aRestoredSourceDeliversOnlyNewMessages() {
    sendAndCopy("a");
    Storage backup = shop.backup();
    sendAndCopy("b");
    shop.startOn(backup);
    shop.send(SALES, "c", "d");
    shop.restart();
    sendAndCopy("e");
    assertCentreHas("a", "b", "c", "d", "e");
    assertThat(centre.problems(shop)).containsExactly(ProblemKind.SITE_RESET);
  }

  @Test
  void aRestoredSourceResumesAfterMessagesThatWereCopiedOrFilteredSinceTheBackup() {
    LinkRoute route = shop.routeTo(centre, List.of(new TopicMapping(SALES, SALES, "", "wanted")));
    Consumer<String> sendWanted =
        body -> shop.send(Requests.to(SALES).property("TAGS", "wanted").body(body));
    drain(LinkSession.open(route));
    sendWanted.accept("a");
    IntStream.range(0, 300).forEach(_ -> shop.send(SALES, "filtered"));
    Storage backup = shop.backup();
    sendWanted.accept("b");
    drain(LinkSession.open(route));

    shop.startOn(backup);
    sendWanted.accept("c");
    drain(LinkSession.open(route));

    assertCentreHas("a", "b", "c");
  }

  @Test
  void aMemorySnapshotThatTakesMessagesAndRestartsStopsTheQueue() {
    sendAndCopy("a");
    Storage snapshot = shop.backup();
    sendAndCopy("b", "c");
    shop.time.advanceMs(10);
    // A resumed process appends without recording an incarnation.
    BrokerFixture.get(
        snapshot.write(
            WriteBatch.of(
                new Mutation.Append(
                    FIRST_QUEUE,
                    SampleMessages.builder(FIRST_QUEUE, "d")
                        .propertiesText("UNIQ_KEY\u0001D")
                        .build()))));

    shop.startOn(snapshot);
    sendAndCopy("e");

    assertCentreHas("a", "b", "c");
    assertThat(centre.stoppedQueue(shop).stopReason()).contains("snapshot of its memory");
    assertThat(centre.admin().resume("shop", shop.time.nowMs())).isTrue();
    sendAndCopy();
    assertCentreHas("a", "b", "c", "d", "e");
  }

  @Test
  void theGroupOfALinkCannotBeResetOrDeleted() {
    sendAndCopy("a");

    assertThatThrownBy(() ->
            shop.broker
                .operations()
                .groups()
                .progress()
                .move("%LINK%centre", Map.of(FIRST_QUEUE, 0L)))
        .hasMessageContaining("positions of a link");
    assertThatThrownBy(() -> shop.broker.operations().groups().delete("%LINK%centre", true))
        .hasMessageContaining("or deleted");
  }

  @Test
  void aReplacedStoreIsRefusedUntilAnOperatorAcceptsIt() {
    sendAndCopy("a");
    try (LinkSiteFixture twin = new LinkSiteFixture("shop", BrokerSettings.DEFAULT, SALES)) {
      twin.send(SALES, "b");
      twin.copyTo(centre, SALES);
      shop.time.advanceMs(10);
      assertThatThrownBy(() -> sendAndCopy("c"))
          .hasMessageContainingAll(
              "the same escrowmq.site",
              "link resume shop",
              centre.connection.remoteAddress().getHostString(),
              Instant.ofEpochMilli(centre.time.nowMs()).toString());
      assertThat(centre.problems(shop)).contains(ProblemKind.SITE_TWICE);

      assertThat(centre.admin().resume("shop", shop.time.nowMs())).isTrue();
      sendAndCopy();
      assertCentreHas("a", "b", "c");
      assertThat(codeOf(() -> twin.copyTo(centre, SALES))).isEqualTo(ErrorCode.ILLEGAL_OPERATION);
    }
  }

  @Test
  void aSourceThatIsRestoredToATimeBeforeItsLinkResumes() {
    shop.send(SALES, "a");
    Storage beforeTheFirstLink = shop.backup();
    sendAndCopy("b");
    shop.startOn(beforeTheFirstLink);
    shop.time.advanceMs(10);
    sendAndCopy("c", "d");
    assertCentreHas("a", "b", "c", "d");
  }

  @Test
  void aDifferentMessageBeforeThePositionStopsTheQueue() {
    shop.send(SALES, "a");
    Storage beforeTheFirstLink = shop.backup();
    sendAndCopy("b");
    // In the millisecond of the opening, the store's history cannot tell old from new messages.
    shop.time.advanceMs(10);
    shop.startOn(beforeTheFirstLink);
    sendAndCopy("c", "d");
    assertCentreHas("a", "b");
    assertThat(centre.stoppedQueue(shop).stopReason()).contains("no longer has the message");
    assertThat(codeOf(() -> centre.admin().skip("shop", centre.stoppedQueue(shop))))
        .isEqualTo(ErrorCode.ILLEGAL_OPERATION);

    assertThat(centre.admin().resume("shop", shop.time.nowMs())).isTrue();
    sendAndCopy();
    assertCentreHas("a", "b", "c", "d");
    assertThat(centre.admin().resume("shop", 0)).isFalse();
  }

  @Test
  void afterTooManyRestartsOnlyTheLastMessageConfirmsAPosition() {
    shop.send(Requests.to(SALES).queue(1).body("kept"));
    sendAndCopy("deleted");
    for (int start = 0; start <= LinkLimits.MAX_INCARNATIONS; start++) {
      shop.restart();
    }
    BrokerFixture.get(shop.storage.write(WriteBatch.of(new Mutation.Trim(FIRST_QUEUE, 1))));
    shop.send(Requests.to(SALES).queue(1).body("confirmed"));
    sendAndCopy("unconfirmed");
    assertThat(centre.bodies(SALES)).containsExactlyInAnyOrder("kept", "deleted", "confirmed");
    assertThat(centre.stoppedQueue(shop).stopReason()).contains("cannot be verified");
    assertThat(centre.problems(shop)).containsExactly(ProblemKind.STOPPED);
  }

  @Test
  void aQueueThatWasAbsentDuringARestartContinuesAtItsAcknowledgedPosition() {
    shop.send(Requests.to(SALES).queue(1).body("expired"));
    sendAndCopy();
    IntStream.range(0, 30).forEach(_ -> passOneDay());
    shop.topic(SALES, 1);
    shop.restart();
    sendAndCopy();

    shop.topic(SALES, 2);
    shop.send(Requests.to(SALES).queue(1).body("new"));
    sendAndCopy();

    assertCentreHas("expired", "new");
    assertThat(centre.problems(shop)).isEmpty();
  }

  @Test
  void aRestoredReceiverGetsItsLostMessagesAgain() {
    sendAndCopy("a");
    Storage backup = centre.backup();
    shop.restart();
    sendAndCopy("b");
    centre.startOn(backup);
    sendAndCopy("c");
    assertCentreHas("a", "b", "c");
    assertThat(centre.problems(shop)).isEmpty();
    assertThat(shop.broker.recovery().events().list()).isEmpty();
  }

  @Test
  void aWipedReceiverContinuesAtTheOffsetsOfItsGroup() {
    sendAndCopy("old");
    shop.send(SALES, "waiting");
    shop.restart();
    centre.wipe();
    sendAndCopy("new");
    assertCentreHas("waiting", "new");
    assertThat(centre.problems(shop)).containsExactly(ProblemKind.SITE_RESET);
  }

  @Test
  void outboundMessagesOutliveTheRetentionByThirtyDays() {
    LinkEngine.of(shop.broker).configure("shop", "", Map.of("centre", List.of(SALES)), List.of());
    sendAndCopy("copied");
    List<String> days = IntStream.range(0, 30).mapToObj(day -> "day " + day).toList();
    for (String day : days) {
      shop.send(SALES, day);
      passOneDay();
    }
    sendAndCopy();
    assertThat(centre.bodies(SALES)).hasSize(31).containsSequence(days);
    shop.scheduler.advance(Duration.ofMinutes(70));
    assertThat(shop.broker.offsets().look(FIRST_QUEUE, 0, 100))
        .extracting(SampleMessages::textOf)
        .doesNotContain("day 0");
  }

  @Test
  void theRetentionOfATopicAlsoWaitsForTheLink() {
    shop.broker
        .topics()
        .createOrUpdate(
            new TopicConfig(
                SALES,
                2,
                2,
                TopicConfig.READ | TopicConfig.WRITE,
                0,
                false,
                Map.of("reserve.time", "1")));
    LinkEngine.of(shop.broker).configure("shop", "", Map.of("centre", List.of(SALES)), List.of());
    sendAndCopy("copied");
    shop.send(SALES, "waiting");
    shop.scheduler.advance(Duration.ofMinutes(70));
    assertThat(shop.bodies(SALES)).containsExactly("waiting");
  }

  @Test
  void aTombstoneOutlivesItsRetentionUntilTheLinkHasCopiedIt() {
    compactSales();
    LinkEngine.of(shop.broker).configure("shop", "", Map.of("centre", List.of(SALES)), List.of());
    shop.send(Requests.to(SALES).property("KEYS", "d").body("value"));
    sendAndCopy();
    shop.send(
        Requests.to(SALES).property("KEYS", "d").property("TOMBSTONE", "true").body("deletion"));
    shop.send(Requests.to(SALES).property("KEYS", "b").body("other"));
    shop.scheduler.advance(Duration.ofMinutes(70));
    sendAndCopy();
    assertCentreHas("value", "deletion", "other");

    shop.scheduler.advance(Duration.ofMinutes(70));
    assertThat(shop.broker.offsets().look(FIRST_QUEUE, 0, 10))
        .extracting(it -> it.queueOffset())
        .containsExactly(2L);
  }

  private void compactSales() {
    centre.topic(SALES, 2, Map.of("cleanup.policy", "DELETE"));
    Map<String, String> compacted =
        Map.of("cleanup.policy", "COMPACTION", "delete.retention.ms", "60000");
    shop.broker
        .topics()
        .createOrUpdate(
            new TopicConfig(
                SALES, 2, 2, TopicConfig.READ | TopicConfig.WRITE, 0, false, compacted));
  }

  private void stopKeepingForTheLink() {
    GroupConfig group = GroupConfig.of(OutboundTopics.groupOf("centre"), 0);
    shop.broker
        .operations()
        .groups()
        .createOrUpdate(GroupRetentionPolicy.withKeeping(group, false));
  }

  private void deleteAKeyAndExpireItsTombstone() {
    shop.send(
        Requests.to(SALES).property("KEYS", "d").property("TOMBSTONE", "true").body("deletion"));
    shop.send(Requests.to(SALES).property("KEYS", "b").body("other"));
    shop.scheduler.advance(Duration.ofMinutes(70));
  }

  @Test
  void anAcceptingSiteKeepsATombstoneForItsLink() {
    compactSales();
    shop.send(Requests.to(SALES).property("KEYS", "d").body("value"));
    sendAndCopy();
    deleteAKeyAndExpireItsTombstone();

    sendAndCopy();

    assertCentreHas("value", "deletion", "other");
    assertThat(centre.problems(shop)).isEmpty();
  }

  @Test
  void anExpiredTombstoneOfAnAcceptingSiteIsAGap() {
    compactSales();
    shop.send(Requests.to(SALES).property("KEYS", "d").body("value"));
    sendAndCopy();
    stopKeepingForTheLink();
    shop.send(Requests.to(SALES).property("KEYS", "f").body("kept"));
    deleteAKeyAndExpireItsTombstone();

    sendAndCopy();

    assertCentreHas("value", "kept", "other");
    assertThat(centre.status(shop).problems())
        .singleElement()
        .asString()
        .contains("GAP", "1 messages of sales");
  }

  @Test
  void aTombstoneThatExpiredBeforeTheQueueWasLinkedIsNoGap() {
    compactSales();
    shop.send(Requests.to(SALES).property("KEYS", "f").body("kept"));
    deleteAKeyAndExpireItsTombstone();

    sendAndCopy();

    assertCentreHas("kept", "other");
    assertThat(centre.problems(shop)).isEmpty();
    assertThat(rows(shop, "link-clean-offsets")).isEqualTo("centre@sales@0=0106");
  }

  private void passOneDay() {
    shop.time.advance(Duration.ofDays(1));
    shop.storage.maintenance().retain();
  }

  @Test
  void anAcceptingSiteKeepsWhatTheOtherSiteLacks() {
    sendAndCopy("a");
    shop.send(SALES, "old");
    IntStream.range(0, 30).forEach(_ -> passOneDay());
    sendAndCopy("b");
    assertCentreHas("a", "old", "b");
  }

  @Test
  void expiredMessagesOfAnAcceptingSiteAreCountedAsAGap() {
    sendAndCopy("a");
    GroupConfig group = GroupConfig.of(OutboundTopics.groupOf("centre"), 0);
    shop.broker
        .operations()
        .groups()
        .createOrUpdate(GroupRetentionPolicy.withKeeping(group, false));
    shop.send(SALES, "expired", "expired too");
    IntStream.range(0, 30).forEach(_ -> passOneDay());
    sendAndCopy("b");
    assertCentreHas("a", "b");
    centre.reportTo(shop);
    assertThat(shop.problems(centre)).containsExactly(ProblemKind.GAP);
    assertThat(shop.status(centre).queues().getFirst().missed()).isEqualTo(2);
  }

  @Test
  void compactedOffsetsAreNoGap() {
    shop.send(SALES, "a", "b", "c", "d");
    shop.storage.remove(FIRST_QUEUE, offset -> offset % 2 == 0);
    sendAndCopy();
    shop.send(SALES, "e", "f");
    shop.storage.remove(FIRST_QUEUE, offset -> offset < 5);
    sendAndCopy();
    assertCentreHas("b", "d", "f");
    assertThat(centre.problems(shop)).isEmpty();
  }

  @Test
  void theLastReportSurvivesARestartAndBecomesSilent() {
    sendAndCopy("a");
    shop.send(SALES, "b", "c");
    shop.time.advanceMs(700);
    shop.reportTo(centre);
    centre.restart();
    centre.time.advance(Duration.ofMinutes(15));
    LinkStatus status = centre.status(shop);
    assertThat(status.connected()).isFalse();
    assertThat(status.server().version()).isEqualTo("1.0");
    assertThat(status.queues().getFirst().waiting()).isEqualTo(2);
    assertThat(status.queues().getFirst().oldestAgeMs()).isEqualTo(900_700);
    assertThat(centre.broker.statistics()).containsEntry("link-sites-silent", 1L);
  }

  @Test
  void theRowsHaveTheirDocumentedFormat() {
    sendAndCopy("a");
    shop.restart();
    assertThat(rows(shop, "link-topics")).isEqualTo("centre@sales=01040200");
    assertThat(rows(shop, "link-start-offsets")).isEqualTo("2@0=010a73616c6573040200");
    assertThat(rows(shop, "link-incarnations")).matches("history=010600.{16}0002.{16}0004.{16}02");
    assertThat(rows(centre, "link-sessions")).matches("shop@escrowmq=01.{16}");
    assertThat(rows(centre, "link-sites")).isEqualTo("shop@=01");
    assertThat(rows(centre, "link-positions")).startsWith("shop@escrowmq@sales@0=010a73616c657300");
  }

  private static String rows(LinkSiteFixture site, String table) {
    return TableScan.all(site.storage.tables(), table).stream()
        .map(it -> it.key().asUtf8() + "=" + it.value())
        .collect(Collectors.joining(" "));
  }

  @Test
  void aRemovedSiteKeepsItsPositionsUnlessItIsForgotten() {
    sendAndCopy("a");
    assertThat(centre.admin().remove("shop", false)).isTrue();
    assertThat(shop.admin().remove("centre", false)).isTrue();
    assertThat(shop.broker.operations().groups().find("%LINK%centre")).isEmpty();
    centre.restart();
    assertThat(centre.admin().list()).isEmpty();
    sendAndCopy("b");
    assertCentreHas("a", "b");
    assertThat(centre.admin().remove("shop", true)).isTrue();
    assertThat(centre.storage.tables().names()).noneMatch(it -> it.startsWith("link-"));
  }

  @Test
  void aQueueGetsATargetOnlyWhenEveryBrokerHasResponded() {
    try (LinkSiteFixture second =
        new LinkSiteFixture("centre", BrokerSettings.DEFAULT.withName("second"), SALES)) {
      shop.topic(SALES, 4);
      IntStream.range(0, 4)
          .forEach(queue -> shop.send(Requests.to(SALES).queue(queue).body("q" + queue)));
      SortedMap<String, LinkEndpoint> brokers =
          new TreeMap<>(
              Map.of("first", centre.endpointFor("shop"), "second", second.endpointFor("shop")));
      Consumer<String> copyTo =
          broker ->
              drain(
                  LinkSession.open(
                      new LinkRoute(
                          "shop",
                          "escrowmq",
                          shop.endpointFor("centre"),
                          brokers,
                          broker,
                          TopicMapping.parseAll(SALES))));
      second.broker.close();
      copyTo.accept("first");
      assertCentreHas();
      second.restart();
      copyTo.accept("first");
      assertThat(centre.bodies(SALES)).hasSize(2);
      second.topic(SALES, 13);
      brokers.keySet().forEach(copyTo);
      assertThat(Stream.concat(centre.bodies(SALES).stream(), second.bodies(SALES).stream()))
          .containsExactlyInAnyOrder("q0", "q1", "q2", "q3");
    }
  }
}
