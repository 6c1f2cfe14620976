package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Fenced;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Refusal;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Refused;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Stored;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus;
import io.escrowmq.spi.protocol.outbox.SourceUse;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The broker's side of the outbox, with a manual clock. */
final class OutboxTest {
  private static final OutboxLease FIRST = new OutboxLease("bank", 1, "a");
  private static final OutboxLease SECOND = new OutboxLease("bank", 2, "b");
  private static final Duration WAIT = Duration.ofSeconds(5);

  private final BrokerFixture fixture =
      BrokerFixture.start(
          BrokerSettings.DEFAULT.withSecurity(
              new SecuritySettings(
                  true,
                  Optional.of(
                      new User(
                          "root",
                          new Secret("secret-of-root"),
                          User.Type.SUPER,
                          User.Status.ENABLED)),
                  Duration.ofDays(30))));

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aBatchIsOneSyncedWriteAndItsRepetitionStoresNothing() {
    fixture.topic("orders", 1);
    get(outboxes().claim(FIRST));
    Requests delayed =
        order("later")
            .property(MessageProperties.DELIVER_AT_MS, Long.toString(fixture.time.nowMs() + 9_000));
    OutboxBatch batch = batch(FIRST, 1, order("one"), delayed, order("two"));
    fixture.storage.takeBatches();

    assertThat(get(outboxes().append(batch))).isEqualTo(new Stored(2, false));
    assertThat(fixture.storage.takeBatches())
        .extracting(WriteBatch::durability)
        .containsExactly(Optional.of(Durability.DURABLE));
    assertThat(fixture.bodies("orders", 0)).containsExactly("one", "two");
    fixture.pass(Duration.ofSeconds(10));
    fixture.restart();

    assertThat(get(outboxes().append(batch))).isEqualTo(new Stored(2, true));
    assertThat(fixture.bodies("orders", 0)).containsExactly("one", "two", "later");
    assertThat(get(outboxes().claim(SECOND)))
        .isEqualTo(new OutboxPosition(2, "b", 3, 1, batch.identity()));
  }

  @Test
  void messagesWithoutAKeyShareAQueueAndLeaveKeyedMessagesInTheirs() {
    fixture.topic("orders", 4);
    get(outboxes().claim(FIRST));
    Requests[] messages = new Requests[41];
    Arrays.setAll(messages, _ -> order("any").queue(-1));
    messages[5] = order("keyed").queue(-1).property("__SHARDINGKEY", "c");

    get(outboxes().append(batch(FIRST, 1, messages)));

    assertThat(fixture.bodies("orders", 3)).contains("keyed");
    assertThat(
            Stream.of(0, 1, 2, 3)
                .map(queue -> Collections.frequency(fixture.bodies("orders", queue), "any")))
        .containsExactlyInAnyOrder(32, 8, 0, 0);
  }

  @Test
  void aReusedIdentityWithTheNextSequenceIsANewBatch() {
    get(outboxes().claim(FIRST));
    get(outboxes().append(batch(FIRST, 1, order("one"))));
    get(outboxes().append(batch(FIRST, 2, order("two"))));
    assertThat(fixture.bodies("orders", 0)).containsExactly("one", "two");
  }

  @Test
  void anOlderEpochAndACopyOfTheDatabaseLearnTheCurrentLease() {
    assertThat(get(outboxes().append(batch(FIRST, 1)))).isEqualTo(new Fenced(OutboxPosition.NONE));
    OutboxPosition position = get(outboxes().claim(SECOND));
    fixture.restart();
    for (OutboxLease stale : List.of(FIRST, new OutboxLease("bank", 2, "copy"))) {
      assertThat(get(outboxes().claim(stale))).isEqualTo(position);
      assertThat(get(outboxes().append(batch(stale, 1, order("x")))))
          .isEqualTo(new Fenced(position));
      assertThat(codeOf(() -> get(outboxes().report(stale, OutboxReport.NONE))))
          .isEqualTo(ErrorCode.ILLEGAL_OPERATION);
    }
    assertThat(fixture.bodies("orders", 0)).isEmpty();
  }

  @Test
  void aClaimThatOvertakesABatchOfTheSameLeaseFencesIt() {
    fixture.topic("orders", 1);
    get(outboxes().claim(FIRST));
    beforeNextWrite(() -> get(outboxes().claim(FIRST)));
    assertThat(get(outboxes().append(batch(FIRST, 1, order("x"))))).isInstanceOf(Fenced.class);
    assertThat(fixture.bodies("orders", 0)).isEmpty();
  }

  @Test
  void aBatchThatOvertakesAClaimIsInItsResponse() {
    get(outboxes().claim(FIRST));
    beforeNextWrite(() -> get(outboxes().append(batch(FIRST, 1, order("x")))));
    assertThat(get(outboxes().claim(SECOND)).lastBatch().asUtf8()).isEqualTo("rows");
  }

  @Test
  void theRowsOfATopicAtItsBacklogQuotaWaitAlone() {
    var quota = Map.of("backlog.bytes", "1048576");
    fixture.broker.topics().createOrUpdate(new TopicConfig("full", 1, 1, 6, 0, false, quota));
    assertThat(new PopFixture(fixture, "billing", "full").pop(1, 1_000)).isEmpty();
    fixture.send("full", "x".repeat(1_100_000));
    fixture.pass(Duration.ofMinutes(2));
    get(outboxes().claim(FIRST));

    assertThat(refusals(outboxes(), batch(FIRST, 1, order("good"), Requests.to("full"))))
        .singleElement()
        .matches(it -> it.index() == 1 && !it.permanent() && it.reason().contains("group billing"));
  }

  @Test
  void aTopicKeepsTheRowsOfAnOutboxForItsFirstGroup() {
    get(outboxes().claim(FIRST));
    get(outboxes().append(batch(FIRST, 1, order("paid"))));
    for (int day = 0; day < 5; day++) {
      fixture.time.advance(Duration.ofDays(1));
      fixture.pass(Duration.ofMinutes(2));
    }

    assertThat(fixture.broker.statistics()).containsEntry("block-messages", 1L);
    assertThat(PopFixture.bodies(new PopFixture(fixture, "first", "orders").pop(9, 1_000)))
        .containsExactly("paid");
  }

  @Test
  void everyRefusedMessageIsNamedAndNothingIsStored() {
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("balances", 1, 1, 6, 0, false, Map.of("cleanup.policy", "COMPACTION")));
    get(outboxes().claim(FIRST));
    OutboxBatch batch =
        batch(
            FIRST,
            1,
            order("good"),
            Requests.to("no spaces"),
            order("stale route").queue(9),
            order("half").property(MessageProperties.TRANSACTION, "true"),
            order("keyed").property(PropertyNames.IDEMPOTENCY_KEY, "k"),
            Requests.to("balances").body("no key"),
            Requests.to(SagaDesk.TOPIC).body("{}"),
            order("wide").property("note", "字".repeat(20_000)),
            Requests.to("balances").property("KEYS", "ann").body("1"));

    assertThat(refusals(outboxes(), batch))
        .extracting(Refusal::index, Refusal::permanent)
        .containsExactly(
            tuple(1, true),
            tuple(2, false),
            tuple(3, true),
            tuple(4, true),
            tuple(5, true),
            tuple(6, true),
            tuple(7, true));
    assertThat(fixture.bodies("orders", 0)).isEmpty();
  }

  @Test
  void aTransactionTopicAcceptsTheMessagesOfAnOutbox() {
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("orders", 1, 1, 6, 0, false, Map.of("message.type", "TRANSACTION")));
    get(outboxes().claim(FIRST));
    get(outboxes().append(batch(FIRST, 1, order("x").property(PropertyNames.ORDERING_KEY, "k"))));
    assertThat(fixture.bodies("orders", 0)).containsExactly("x");
  }

  @Test
  void anExhaustedQuotaPostponesOnlyItsOwnMessages() {
    fixture
        .broker
        .operations()
        .quotas()
        .put(QuotaEntity.topic("orders"), new QuotaLimits(Map.of(QuotaKind.MESSAGES_IN, 1L)));
    get(outboxes().claim(FIRST));
    CompletionStage<OutboxAppendResult> burst =
        outboxes()
            .append(batch(FIRST, 1, Collections.nCopies(6, order("x")).toArray(Requests[]::new)));
    assertThat(burst).isCompletedWithValue(new Stored(2, false));

    OutboxBatch mixed = batch(FIRST, 2, Requests.to("other"), order("y"));
    assertThat(refusals(outboxes(), mixed))
        .extracting(Refusal::index, Refusal::permanent)
        .containsExactly(tuple(1, false));
    fixture.pass(Duration.ofSeconds(10));
    assertThat(outboxes().append(mixed)).isCompletedWithValue(new Stored(3, false));
  }

  @Test
  void onlyTheOwnerUsesASourceUntilItIsAssignedToAnotherUser() {
    OutboxServices ann = publisher("ann");
    OutboxServices bob = publisher("bob");
    get(ann.claim(FIRST));
    assertThat(refusals(ann, batch(FIRST, 1, order("x"), Requests.to("secret"))))
        .extracting(Refusal::index, Refusal::permanent)
        .containsExactly(tuple(1, true));

    assertThat(
            List.<CompletionStage<?>>of(
                bob.claim(SECOND.withUser("ann")),
                bob.append(batch(FIRST, 1)),
                bob.report(FIRST, OutboxReport.NONE),
                bob.wake("bank", "ann"),
                bob.awaitWake(FIRST, WAIT)))
        .extracting(call -> codeOf(() -> get(call)))
        .containsOnly(ErrorCode.NO_PERMISSION);
    assertThat(codeOf(() -> bob.admin().assign("bank", "bob"))).isEqualTo(ErrorCode.NO_PERMISSION);
    assertThat(get(ann.append(batch(FIRST, 1, order("x"))))).isEqualTo(new Stored(2, false));

    assertThat(outboxes().admin().assign("bank", "bob")).isTrue();
    assertThat(codeOf(() -> get(ann.claim(SECOND)))).isEqualTo(ErrorCode.NO_PERMISSION);
    assertThat(get(bob.claim(SECOND)).lastBatch().asUtf8()).isEqualTo("rows");
  }

  @Test
  void aRowNeedsThePermissionOfItsSenderToo() {
    OutboxServices ann = publisher("ann");
    OutboxServices _ = publisher("bob");
    fixture
        .broker
        .authority()
        .users()
        .create(new User("eve", new Secret("secret"), User.Type.NORMAL, User.Status.ENABLED));
    get(ann.claim(FIRST));
    String sender = OutboxBatch.SENDER_PROPERTY;
    Requests allowed = order("x").property(sender, "bob");

    assertThat(
            refusals(
                ann,
                batch(
                    FIRST,
                    1,
                    allowed,
                    order("y").property(sender, "eve"),
                    order("z").property(sender, "nobody"),
                    Requests.to("secret").property(sender, "root"))))
        .extracting(Refusal::index)
        .containsExactly(1, 2, 3);
    get(ann.append(batch(FIRST, 1, allowed)));
    assertThat(
            fixture
                .broker
                .offsets()
                .look(new QueueId("orders", 0), 0, 1)
                .getFirst()
                .propertiesText())
        .doesNotContain(sender);
  }

  @Test
  void aProbeRevealsAReportingRelayWithoutFencingIt() {
    get(outboxes().claim(FIRST));
    get(outboxes().report(FIRST, OutboxReport.NONE));
    assertThat(get(outboxes().probe(SECOND, 0))).isEqualTo(SourceUse.UNDECIDED);
    fixture.pass(Duration.ofSeconds(12));
    assertThat(get(outboxes().probe(SECOND, 12_000))).isEqualTo(SourceUse.FREE);
    assertThat(fixture.broker.recovery().reports()).isEmpty();

    get(outboxes().report(FIRST, OutboxReport.NONE));
    assertThat(get(outboxes().probe(SECOND, 25_000))).isEqualTo(SourceUse.IN_USE);
    assertThat(fixture.broker.recovery().reports())
        .map(it -> it.kind())
        .containsExactly(RecoveryKind.COPY_REFUSED);
  }

  @Test
  void aProbeFindsARestoredOriginalButNoOlderTenantOfTheSameTemplate() {
    OutboxLease tenant = new OutboxLease("tenant", 1, "t");
    relayKeeping(tenant);
    fixture.pass(Duration.ofSeconds(1));
    relayKeeping(FIRST);
    fixture.pass(Duration.ofSeconds(12));
    relayKeeping(tenant);
    assertThat(get(outboxes().probe(SECOND, 0))).isEqualTo(SourceUse.FREE);

    relayKeeping(new OutboxLease("restored", 2, "a"));
    assertThat(get(outboxes().probe(SECOND, 25_000))).isEqualTo(SourceUse.IN_USE);
  }

  private void relayKeeping(OutboxLease lease) {
    long sequence = get(outboxes().claim(lease)).sequence();
    get(
        outboxes()
            .reconcile(
                lease, new OutboxReconciliation(sequence, "bank", 60_000, List.of(), List.of())));
    get(outboxes().report(lease, OutboxReport.NONE));
  }

  @Test
  void aWakeUpEndsTheCurrentWaitOrElseTheNext() {
    get(outboxes().claim(FIRST));
    CompletionStage<Boolean> waiting = outboxes().awaitWake(FIRST, WAIT);
    get(outboxes().wake("another", ""));
    assertThat(waiting).isNotDone();
    get(outboxes().wake("bank", ""));
    assertThat(waiting).isCompletedWithValue(true);

    CompletionStage<Boolean> idle = outboxes().awaitWake(FIRST, WAIT);
    fixture.pass(WAIT);
    assertThat(idle).isCompletedWithValue(false);
    get(outboxes().wake("bank", ""));
    assertThat(outboxes().awaitWake(FIRST, WAIT)).isCompletedWithValue(true);
  }

  @Test
  void aSilentRelayIsListedAcrossRestartsAndKeepsItsPositionWhenDismissed() {
    OutboxReport report = new OutboxReport("payments", 7, 1_000, 1, "");
    get(outboxes().claim(FIRST));
    get(outboxes().append(batch(FIRST, 1)));
    get(outboxes().report(FIRST, report));
    fixture.restart();
    assertThat(outboxes().admin().list()).extracting(OutboxStatus::silent).containsExactly(false);
    fixture.pass(OutboxStatus.SILENCE_TIMEOUT);
    get(outboxes().claim(FIRST)); // a claim does not replace a report
    assertThat(outboxes().admin().list())
        .extracting(OutboxStatus::report, OutboxStatus::silent)
        .containsExactly(tuple(report, true));

    assertThat(outboxes().admin().dismiss("bank")).isTrue();
    fixture.restart();
    assertThat(outboxes().admin().list()).isEmpty();
    assertThat(get(outboxes().claim(SECOND)).lastBatch().asUtf8()).isEqualTo("rows");
  }

  @Test
  void aResendIsAuditedAndRepeatedUntilTheRelayConfirmsIt() {
    get(outboxes().claim(FIRST));
    assertThat(reportRejected(0)).isEmpty();
    assertThat(outboxes().admin().rejected().getFirst().unlisted()).isOne();
    assertThat(outboxes().admin().list().getFirst().report().rejected()).isEmpty();

    assertThat(outboxes().admin().resend("bank", List.of("A", "A"))).contains(1L);
    OutboxReport.Resend first = reportRejected(0).orElseThrow();
    fixture.restart();
    assertThat(reportRejected(0)).contains(first);
    assertThat(outboxes().admin().resend("bank", List.of("B"))).contains(1L);
    OutboxReport.Resend second = reportRejected(first.id()).orElseThrow();

    assertThat(second.messageIds()).containsExactly("A", "B");
    assertThat(reportRejected(second.id())).isEmpty();
    fixture.restart();
    assertThat(reportRejected(0)).isEmpty();
    var query =
        new AuditLog.Query(0, Long.MAX_VALUE, "", "outbox.resend", "", 10, Optional.empty());
    assertThat(fixture.broker.operations().auditLog().entries(query).entries()).hasSize(2);
  }

  @Test
  void aRestartedBrokerDoesNotAnswerAResendFromItsStoredReport() {
    get(outboxes().claim(FIRST));
    get(outboxes().report(FIRST, OutboxReport.NONE));
    assertThat(outboxes().admin().resend("bank", List.of())).contains(0L);
    assertThat(reportRejected(0)).isEmpty();
    fixture.restart();
    assertThatThrownBy(() -> outboxes().admin().resend("bank", List.of()))
        .hasMessageContaining("has not listed");
  }

  @Test
  void aResendThatNoRelayWouldExecuteIsRefused() {
    assertThat(outboxes().admin().resend("bank", List.of())).isEmpty();
    get(outboxes().claim(FIRST));
    get(outboxes().report(FIRST, new OutboxReport("earlier library", 0, 0, 1, "")));
    assertThatThrownBy(() -> outboxes().admin().resend("bank", List.of()))
        .hasMessageContaining("has not listed");
    assertThat(reportRejected(0)).isEmpty();
    assertThatThrownBy(() -> outboxes().admin().resend("bank", List.of("C")))
        .hasMessageContaining("no rejected row");
    fixture.pass(OutboxStatus.SILENCE_TIMEOUT);
    assertThatThrownBy(() -> outboxes().admin().resend("bank", List.of("A")))
        .hasMessageContaining("stopped reporting");
  }

  private Optional<OutboxReport.Resend> reportRejected(long executedResend) {
    List<OutboxReport.RejectedRow> rows =
        Stream.of("A", "B")
            .map(id -> new OutboxReport.RejectedRow(id, "orders", "", "", 1, "too large"))
            .toList();
    return get(outboxes().report(FIRST, new OutboxReport("d", 0, 0, 3, "", rows, executedResend)))
        .resend();
  }

  @Test
  void theStoredRowsHaveFixedBytes() {
    OutboxLease lease = new OutboxLease("bank", 7, "a").withUser("u");
    get(outboxes().claim(lease));
    get(outboxes().append(batch(lease, 1)));
    get(outboxes().report(lease, new OutboxReport("d", 3, 4, 5, "e")));

    assertThat(row("outbox-positions", "bank/0"))
        .isEqualToIgnoringWhitespace(
            "01 000175 0000000000000007 000161 0000000000000002 0000000000000001 00000004726f7773");
    assertThat(row("outbox-reports", "bank"))
        .isEqualToIgnoringWhitespace(
            "01 0000000000000007 000161 000175 000164 0000000000000003 0000000000000004"
                + " 0000000000000005 000165"
                + HexFormat.of().toHexDigits(fixture.time.nowMs()));
  }

  private String row(String table, String key) {
    return HexFormat.of()
        .formatHex(
            fixture.storage.tables().get(table, Bytes.utf8(key)).orElseThrow().value().toArray());
  }

  private void beforeNextWrite(Runnable event) {
    fixture.storage.meanwhile(() -> {
      fixture.storage.meanwhile(() -> {});
      event.run();
    });
  }

  private OutboxServices publisher(String name) {
    Authority authority = fixture.broker.authority();
    authority
        .users()
        .create(new User(name, new Secret("secret"), User.Type.NORMAL, User.Status.ENABLED));
    PolicyEntry entry =
        new PolicyEntry(
            ResourcePattern.parse("Topic:orders").orElseThrow(),
            Set.of(Action.PUB),
            List.of(),
            PolicyEntry.Decision.ALLOW);
    authority.acls().put(new Acl(name, List.of(entry), List.of()));
    return fixture
        .broker
        .as(
            Caller.of(
                authority.principal(name).orElseThrow(), InetAddress.getLoopbackAddress(), _ -> {}))
        .outboxes();
  }

  private OutboxServices outboxes() {
    return fixture.broker.outboxes();
  }

  private static List<Refusal> refusals(OutboxServices outboxes, OutboxBatch batch) {
    return ((Refused) get(outboxes.append(batch))).refusals();
  }

  private static Requests order(String body) {
    return Requests.to("orders").body(body);
  }

  private static OutboxBatch batch(OutboxLease lease, long sequence, Requests... messages) {
    return new OutboxBatch(
        lease, sequence, Bytes.utf8("rows"), Stream.of(messages).map(Requests::build).toList());
  }
}
