package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RepairKind;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.recovery.UnresolvedMessage.Reason;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.Kind;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.Loss;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.SentBatch;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus.Keeping;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import io.escrowmq.spi.storage.Bytes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The broker's side of a relay's reconciliation, with a manual clock. */
final class OutboxRecoveryTest {
  private static final long KEEP_MS = Duration.ofMinutes(5).toMillis();

  private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private OutboxLease lease = new OutboxLease("bank", 1, "a");
  private long sequence;
  private String user = "";
  private Supplier<MessageBroker> broker = () -> fixture.broker;

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void showsARelayThatStopsKeepingBatchesUnlessAnOperatorHasDecidedSo() {
    claim("bank", 0);
    assertThat(keepingAfterReport(false)).isEqualTo(Keeping.NONE);
    claim("bank", KEEP_MS);
    assertThat(keepingAfterReport(false)).isEqualTo(new Keeping(KEEP_MS, false));
    claim("bank", 0);
    assertThat(keepingAfterReport(false)).isEqualTo(new Keeping(0, true));
    assertThat(keepingAfterReport(true)).isEqualTo(Keeping.NONE);
  }

  private Keeping keepingAfterReport(boolean keepSentOff) {
    OutboxReport report = new OutboxReport("bank", 0, 0, 0, "", List.of(), 0, keepSentOff);
    get(fixture.broker.outboxes().report(lease, report));
    return fixture.broker.outboxes().admin().list().getFirst().keeping();
  }

  @Test
  void comparesSequencesAndIdentities() {
    claim("bank", KEEP_MS);
    send("a");
    claim("bank", KEEP_MS);
    send("b");
    List<SentBatch> batches =
        List.of(
            batch(1, "a"),
            batch(1, "other"),
            batch(2, "b"),
            batch(3, "b"),
            batch(3, "other"),
            batch(4, "c"));
    assertThat(reconcile(KEEP_MS, batches)).contains(List.of(false, true, true, false, true, true));
    sequence++;
    assertThat(reconcile(KEEP_MS, batches)).isEmpty();
  }

  @Test
  void takesAnyBatchWithTheSequenceOfAnExpiredRecordForStored() {
    claim("bank", KEEP_MS);
    send("expired");
    fixture.pass(Duration.ofMinutes(7));
    runRelays("bank");
    claim("bank", KEEP_MS);
    send("last");
    assertThat(reconcile(KEEP_MS, List.of(batch(1, "of another broker")))).contains(List.of(false));
  }

  @Test
  void listsExactlyTheMessagesThatARestoredSenderDoesNotSendAgain() {
    claim("bank", KEEP_MS);
    send("survives");
    send("waiting", "lost");
    send("replayed", "changed");
    restoreSender("second", 1);
    send("waiting", "new");
    fixture.restart();
    pass(16);
    assertThat(listed()).containsOnlyKeys("lost", "replayed", "changed");

    fixture.restart();
    send("replayed");
    append("other", List.of(message("changed").body("another amount").build()));
    pass(4);
    assertThat(listed())
        .isEqualTo(Map.of("lost", Reason.NO_TRANSACTION, "changed", Reason.CONTENT_DIFFERS));
    assertThat(event().unrepaired()).isEmpty();
    assertThat(fixture.broker.outboxes().admin().list())
        .extracting(it -> it.lease().source())
        .containsExactly("second");
  }

  @Test
  void namesTheRejectedRowsOfAnOldBackupInTheEvent() {
    claim("bank", KEEP_MS);
    send("waiting");
    restoreSender("second", 0);
    String reason = "may have been delivered before the restore; discard or resend it";
    List<OutboxReport.RejectedRow> rows =
        List.of(
            new OutboxReport.RejectedRow("waiting", "orders", "", "", 1, reason),
            new OutboxReport.RejectedRow("large", "orders", "", "", 1, "too large"));
    OutboxReport report = new OutboxReport("bank", 0, 0, 2, "", rows, 0);
    get(fixture.broker.outboxes().report(lease, report));
    pass(16);

    get(fixture.broker.outboxes().report(lease, report));
    long revision = fixture.broker.recovery().revision();
    get(fixture.broker.outboxes().report(lease, report));

    assertThat(event().unrepaired())
        .extracting(UnrepairedPeriod::subject)
        .containsExactly("message waiting");
    assertThat(fixture.broker.recovery().revision()).isEqualTo(revision);
  }

  @Test
  void aSecondRestoreAlsoLosesTheBatchesOfTheFirstSuccessor() {
    claim("bank", KEEP_MS);
    send("survives");
    send("lost later");
    send("waiting", "lost");
    restoreSender("second", 2);
    send("waiting", "new");
    pass(16);
    assertThat(listed()).containsOnlyKeys("lost");
    restoreSender("third", 1);
    pass(16);
    assertThat(listed()).containsOnlyKeys("lost", "lost later", "waiting", "new");
  }

  @Test
  void aStoreFromBeforeTwoRestoresOfASenderListsTheLossOfTheSourceThatItKnows() {
    claim("bank", KEEP_MS);
    send("survives");
    send("lost");
    claim("third", KEEP_MS);
    reconcile(
        KEEP_MS,
        List.of(),
        new Loss(Kind.SENDER, "second", 5, 3, 4, 0),
        new Loss(Kind.SENDER, "bank", 1, 1, 2, 0));
    pass(16);
    assertThat(listed()).containsOnlyKeys("lost");
  }

  @Test
  void theListFollowsTheOnlyDatabaseThatRuns() {
    claim("bank", KEEP_MS);
    send("survives");
    send("waiting", "original");
    restoreSender("second", 1);
    send("waiting", "restored");
    pass(16);
    runRelays("bank", "second");
    assertThat(listed()).containsOnlyKeys("original");

    runRelays("bank");
    assertThat(listed()).containsOnlyKeys("restored");
    send("later");
    runRelays("second");
    assertThat(listed()).containsOnlyKeys("original", "later");

    fixture.restart();
    restoreSender("third", 2);
    pass(16);
    assertThat(listed()).containsOnlyKeys("restored", "later");
    assertThat(event().unrepaired()).isEmpty();
  }

  @Test
  void listsTheMessagesOfASenderWhoseRestoreTakesLongerThanKeepSent() {
    claim("bank", KEEP_MS);
    send("lost");
    fixture.pass(Duration.ofMinutes(7));
    restoreSender("second", 0);
    pass(16);
    assertThat(listed()).containsOnlyKeys("lost");
  }

  @Test
  void aShardThatHasJustOpenedTakesNoDatabaseForACopy() {
    runRelays("bank");
    fixture.restart();
    assertThat(get(fixture.broker.outboxes().probe(lease, 25_000))).isEqualTo(SourceUse.UNDECIDED);
    pass(12);
    assertThat(get(fixture.broker.outboxes().probe(lease, 37_000))).isEqualTo(SourceUse.FREE);
  }

  @Test
  void aCopyIsNotAdmittedBesideARestoredSenderThatHasNotReportedYet() {
    claim("bank", KEEP_MS);
    fixture.pass(Duration.ofSeconds(13));
    assertThat(probe("restored", 0)).isEqualTo(SourceUse.FREE);

    assertThat(probe("staging", 0)).isEqualTo(SourceUse.UNDECIDED);
  }

  @Test
  void twoDatabasesThatAskForOneSourceWaitUntilOneIsStopped() {
    claim("bank", KEEP_MS);
    for (int second = 0; second <= 25; second++) {
      assertThat(probe("restored", second * 1_000L)).isEqualTo(SourceUse.UNDECIDED);
      assertThat(probe("staging", second * 1_000L)).isEqualTo(SourceUse.UNDECIDED);
      fixture.pass(Duration.ofSeconds(1));
    }
    assertThat(event().kind()).isEqualTo(RecoveryKind.COPY_REFUSED);

    fixture.pass(Duration.ofSeconds(12));
    assertThat(probe("restored", 38_000)).isEqualTo(SourceUse.FREE);
  }

  private SourceUse probe(String database, long undecidedMs) {
    return get(fixture.broker.outboxes().probe(new OutboxLease("bank", 1, database), undecidedMs));
  }

  @Test
  void aRestoredTenantIsNotTheOriginalOfAnotherTenantOfItsTemplate() {
    runRelays("bank", "tenant");
    OutboxLease tenant = lease;
    restoreSender("second", 0);
    runRelays("second");
    assertThat(get(fixture.broker.outboxes().probe(tenant, 25_000))).isEqualTo(SourceUse.FREE);

    OutboxLease backup = new OutboxLease("bank", 1, "b");
    assertThat(get(fixture.broker.outboxes().probe(backup, 25_000))).isEqualTo(SourceUse.IN_USE);
    runRelays("tenant");
    assertThat(get(fixture.broker.outboxes().probe(backup, 25_000))).isEqualTo(SourceUse.FREE);
  }

  @Test
  void aCopyFindsAnOriginalThatHasJustBeenRestoredAgain() {
    restoreSender("second", 0);
    OutboxLease copy = lease;
    pass(16);
    restoreSender("third", 0);
    assertThat(get(fixture.broker.outboxes().probe(copy, 0))).isEqualTo(SourceUse.UNDECIDED);
  }

  @Test
  void aMessageThatReturnsOnAnotherShardIsRemovedFromTheList() {
    try (CatalogCluster cluster = new CatalogCluster(2)) {
      cluster.broker(1).topics().createOrUpdate(TopicConfig.of("orders", 1));
      cluster.broker(0).topics().createOrUpdate(TopicConfig.of("orders", 1));
      broker = () -> cluster.broker(0);
      claim("bank", KEEP_MS);
      send("moved", "lost");
      restoreSender("second", 0);
      cluster.pass(Duration.ofSeconds(16));
      assertThat(listed()).containsOnlyKeys("moved", "lost");

      broker = () -> cluster.broker(1);
      claim("bank", KEEP_MS);
      send("moved");
      cluster.pass(Duration.ofSeconds(4));
      assertThat(listed()).containsOnlyKeys("lost");
    }
  }

  @Test
  void aRouteFromBeforeARestoreCausesOnlyATemporaryRefusal() {
    try (CatalogCluster cluster = new CatalogCluster(2)) {
      cluster.broker(0).topics().createOrUpdate(TopicConfig.of("orders", 1));
      cluster.settle();
      broker = () -> cluster.broker(1);
      claim("bank", KEEP_MS);
      OutboxBatch batch =
          new OutboxBatch(lease, sequence, Bytes.EMPTY, List.of(message("a").queue(-1).build()));
      var refused = (OutboxAppendResult.Refused) get(broker.get().outboxes().append(batch));
      assertThat(refused.refusals())
          .extracting(OutboxAppendResult.Refusal::permanent)
          .containsExactly(false);
    }
  }

  @Test
  void aSecondRestoreWithinSecondsIsNotTakenForTheOriginal() {
    claim("bank", KEEP_MS);
    send("waiting");
    restoreSender("second", 0);
    send("waiting", "new");
    pass(6);
    claim("bank", KEEP_MS);
    get(fixture.broker.outboxes().report(lease, OutboxReport.NONE));
    restoreSender("third", 0);
    pass(16);
    assertThat(listed()).containsOnlyKeys("waiting", "new");
  }

  @Test
  void aRestoreThatIsUndoneWithinSecondsLosesTheMessagesInBetween() {
    claim("bank", KEEP_MS);
    send("original");
    restoreSender("second", 0);
    send("in between");
    runRelays("bank");
    assertThat(listed()).containsOnlyKeys("in between");
  }

  @Test
  void aSecondRestoreToASourceWhoseBatchesTheStoreHasLostListsTheFirstSuccessor() {
    restoreSender("second", 0);
    send("lost");
    runRelays("bank");
    assertThat(listed()).containsOnlyKeys("lost");
  }

  @Test
  void aLiveOriginalShowsThatTheDatabaseIsACopy() {
    claim("bank", KEEP_MS);
    send("a");
    restoreSender("copy", 0);
    pass(6);
    claim("bank", KEEP_MS);
    get(fixture.broker.outboxes().report(lease, OutboxReport.NONE));
    pass(16);
    assertThat(fixture.broker.recovery().events().list()).isEmpty();
  }

  @Test
  void aCopyThatRepeatsItsReportWhileTheOriginalIsStoppedStaysACopy() {
    claim("bank", KEEP_MS);
    send("committed");
    restoreSender("copy", 0);
    runRelays("bank", "copy");
    fixture.restart();
    restoreSender("copy", 0);
    pass(16);
    assertThat(fixture.broker.recovery().events().list()).isEmpty();

    send("lost");
    restoreAgain("copy", 0);
    assertThat(listed()).containsOnlyKeys("lost");
  }

  @Test
  void aRestoredCopyWhoseBatchesTheStoreHasLostListsNothingOfTheOriginal() {
    claim("bank", KEEP_MS);
    send("committed");
    restoreSender("copy", 0);
    runRelays("bank", "copy");
    restoreAgain("copy", 5);
    assertThat(fixture.broker.recovery().events().list()).isEmpty();
  }

  @Test
  void aRepeatedReportNeedsNoRightToTheFormerSource() {
    user = "old";
    claim("bank", KEEP_MS);
    send("lost");
    restoreSender("second", 0);
    pass(16);
    user = "new";
    fixture.broker.outboxes().admin().assign("second", user);
    restoreSender("second", 0);
    send("lost later");
    restoreAgain("second", 0);
    assertThat(listed()).containsOnlyKeys("lost", "lost later");
    assertThatThrownBy(() -> restoreSender("foreign", 0))
        .hasMessageContaining("belongs to another user");
  }

  @Test
  void aReportToAnotherBrokerNameIsNoSignOfAnOriginal() {
    claim("bank", KEEP_MS);
    send("lost");
    OutboxLease otherName = lease.withBrokerNameIndex(1);
    restoreSender("second", 0);
    pass(6);
    get(fixture.broker.outboxes().claim(otherName));
    get(fixture.broker.outboxes().report(otherName, OutboxReport.NONE));
    pass(16);
    assertThat(listed()).containsOnlyKeys("lost");
  }

  @Test
  void expiredBatchesAndBatchesThatWereNotKeptAreAPeriod() {
    claim("bank", KEEP_MS);
    send("expired");
    fixture.pass(Duration.ofMinutes(7));
    runRelays("bank");
    claim("bank", 0);
    send("not kept");
    claim("bank", KEEP_MS);
    send("lost");
    long lostAtMs = fixture.time.nowMs();
    restoreSender("second", 0);
    pass(16);
    assertThat(listed()).containsOnlyKeys("lost");
    assertThat(event().unrepaired()).extracting(UnrepairedPeriod::toMs).containsExactly(lostAtMs);
  }

  @Test
  void reportsABrokersLossOnce() {
    claim("bank", KEEP_MS);
    reconcile(
        KEEP_MS,
        List.of(),
        new Loss(Kind.BROKER_REPLAYED, "bank", 0, 1, 9, 50),
        new Loss(Kind.BROKER_NOT_KEPT, "bank", 0, 1, 5, 0));
    reconcile(KEEP_MS, List.of(), new Loss(Kind.BROKER_REPLAYED, "bank", 0, 1, 9, 20));
    assertThat(event().repaired()).isEqualTo(Map.of(RepairKind.MESSAGES_RESENT, 50L));
    assertThat(event().unrepaired()).extracting(UnrepairedPeriod::toMs).containsExactly(5L);
  }

  private void pass(int seconds) {
    for (int second = 0; second < seconds; second++) {
      fixture.pass(Duration.ofSeconds(1));
    }
  }

  /** Lets the sources report for a minute. */
  private void runRelays(String... sources) {
    for (int round = 0; round < 12; round++) {
      for (String source : sources) {
        claim(source, KEEP_MS);
        get(fixture.broker.outboxes().report(lease, OutboxReport.NONE));
      }
      pass(5);
    }
  }

  private RecoveryEvent event() {
    return assertThat(broker.get().recovery().events().list()).singleElement().actual();
  }

  private Map<String, Reason> listed() {
    return broker.get().recovery().events().messages(event().id(), "", 100).messages().stream()
        .collect(Collectors.toMap(it -> it.message().messageId(), it -> it.message().reason()));
  }

  private void claim(String source, long keepMs) {
    lease = new OutboxLease(source, lease.epoch() + 1, "a").withUser(user);
    sequence = get(broker.get().outboxes().claim(lease)).sequence();
    reconcile(keepMs, List.of());
  }

  private void restoreSender(String newSource, long knownSequence) {
    claim(newSource, KEEP_MS);
    reconcile(KEEP_MS, List.of(), new Loss(Kind.SENDER, "bank", knownSequence, 1, 2, 0));
  }

  private void restoreAgain(String formerSource, long knownSequence) {
    claim("third", KEEP_MS);
    reconcile(
        KEEP_MS,
        List.of(),
        new Loss(Kind.SENDER, formerSource, knownSequence, 3, 4, 0),
        new Loss(Kind.SENDER, "bank", 0, 1, 2, 0));
    pass(16);
  }

  private Optional<List<Boolean>> reconcile(long keepMs, List<SentBatch> batches, Loss... losses) {
    return get(
        broker
            .get()
            .outboxes()
            .reconcile(
                lease,
                new OutboxReconciliation(sequence, "bank", keepMs, batches, List.of(losses))));
  }

  private static Requests message(String id) {
    return Requests.to("orders").body(id).property("UNIQ_KEY", id);
  }

  private void send(String... ids) {
    append(ids[0], Stream.of(ids).map(id -> message(id).build()).toList());
  }

  private void append(String identity, List<SendRequest> messages) {
    assertThat(
            get(
                broker
                    .get()
                    .outboxes()
                    .append(new OutboxBatch(lease, sequence++, Bytes.utf8(identity), messages))))
        .isInstanceOf(OutboxAppendResult.Stored.class);
  }

  private static SentBatch batch(long sequence, String identity) {
    CRC32C crc = new CRC32C();
    crc.update(Bytes.utf8(identity).toArray());
    return new SentBatch("bank", sequence, crc.getValue() + 1);
  }
}
