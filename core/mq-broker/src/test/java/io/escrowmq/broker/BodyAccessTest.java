package io.escrowmq.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.audit.AccessAuditor;
import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.broker.lookup.LookupMatch;
import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.broker.lookup.MatchState;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.broker.masking.BodyAccessPolicy;
import io.escrowmq.broker.masking.UnmaskScope;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.MaskedFields;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.codec.ZlibCodec;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import io.escrowmq.spi.protocol.readers.ReaderOptions;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.EntryValidator;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The bodies that operators and applications see, and the audit of operators' reads. */
final class BodyAccessTest {
  private static final String STORED = "{\"iban\":\"DE89\",\"amount\":1.10}";
  private static final String MASKED = "{\"iban\":\"***\",\"amount\":1.10}";
  private static final QueueId PAYMENTS = new QueueId("payments", 0);

  private final BrokerFixture fixture =
      BrokerFixture.start(
          BrokerSettings.DEFAULT.withSecurity(
              new SecuritySettings(
                  true,
                  Optional.of(
                      new User(
                          "admin", new Secret("secret"), User.Type.SUPER, User.Status.ENABLED)),
                  Duration.ofDays(1),
                  KeyRingSource.NONE,
                  MaskedFields.parse("pay*: IBAN; cards:pin"))));

  @BeforeEach
  void createTopic() {
    fixture.topic("payments", 1);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private BrokerServices createUser(String name, Role... roles) {
    fixture
        .broker
        .authority()
        .users()
        .create(
            new User(
                name, new Secret("secret"), User.Type.NORMAL, User.Status.ENABLED, Set.of(roles)));
    return as(name);
  }

  private BrokerServices as(String name) {
    return fixture.broker.as(
        Caller.of(
            fixture.broker.authority().principal(name).orElseThrow(),
            InetAddress.getLoopbackAddress(),
            _ -> {}));
  }

  private void allow(String user, String topic, Action action) {
    addEntry(user, topic, action, PolicyEntry.Decision.ALLOW);
  }

  private void addEntry(String user, String topic, Action action, PolicyEntry.Decision decision) {
    PolicyEntry entry =
        new PolicyEntry(
            ResourcePattern.parse("Topic:" + topic).orElseThrow(),
            Set.of(action),
            List.of(),
            decision);
    as("admin").authority().acls().update(user, acl -> acl.plus(Acl.Policy.CUSTOM, entry));
  }

  private static Message first(BrokerServices reader) {
    return reader.offsets().look(PAYMENTS, 0, 1).getFirst();
  }

  private static String body(Message message) {
    return UTF_8.decode(message.body()).toString();
  }

  private List<AuditEntry> records(String action) {
    return fixture
        .broker
        .operations()
        .auditLog()
        .entries(new AuditLog.Query(0, Long.MAX_VALUE, "", action, "", 100, Optional.empty()))
        .entries();
  }

  @Test
  void everyLookupOfAnOperatorIsMasked() {
    long position =
        fixture.send(Requests.to("payments").key("ID").body(STORED)).positions().getFirst();
    var query =
        new MessageIndex.Query(
            "payments", MessageIndex.Field.UNIQUE_ID, "ID", 0, Long.MAX_VALUE, 1, Optional.empty());
    for (BrokerServices operator : List.of(as("admin"), createUser("ann", Role.LOOK))) {
      assertThat(
              List.of(
                  first(operator),
                  operator.offsets().at(position).orElseThrow(),
                  operator.offsets().find(query).messages().getFirst()))
          .map(BodyAccessTest::body)
          .containsOnly(MASKED);
    }
  }

  @Test
  void onlyAnApplicationThatMayConsumeSeesTheStoredBody() {
    fixture.send("payments", STORED);
    BrokerServices app = createUser("app");
    allow("app", "payments", Action.GET);
    assertThat(body(first(app))).isEqualTo(MASKED);
    allow("app", "payments", Action.SUB);
    assertThat(body(first(app))).isEqualTo(STORED);
  }

  @Test
  void theRoleMaintainIsStoredAndSeesNoBodies() {
    fixture.send("payments", STORED);
    createUser("night", Role.MAINTAIN);
    assertThat(
            fixture
                .storage
                .tables()
                .get("users", Bytes.utf8("night"))
                .orElseThrow()
                .value()
                .toArray())
        .asHexString()
        .isEqualTo("0100000673656372657410");
    fixture.restart();
    assertThat(body(first(as("night")))).isEmpty();
    assertThat(records("message.read")).isEmpty();
    assertThat(body(first(createUser("day", Role.MAINTAIN, Role.LOOK)))).isEqualTo(MASKED);
  }

  @Test
  void aHeldMessageIsMasked() {
    fixture.send(
        Requests.to("payments")
            .key("ID")
            .body(STORED)
            .property("TRAN_MSG", "true")
            .property("PGROUP", "producers")
            .systemFlag(MessageFormat.FLAG_TRANSACTION_PREPARED));
    TransactionDesk admin = as("admin").operations().transactionAdmin();
    String handle =
        admin.pullChecks().open("producers", 1, Optional.empty()).entries().getFirst().handle();
    assertThat(admin.contents().of(handle, 0, 1).getFirst().message())
        .map(BodyAccessTest::body)
        .contains(MASKED);
  }

  @Test
  void aDeadLetterHasTheMasksOfItsOriginAndNoErrorText() {
    fixture.send("payments", STORED);
    String properties =
        new ConsumerFailure("Invalid", "bad IBAN DE89")
            .in(MessageProperties.append("", MessageProperties.RETRY_TOPIC, "payments"));
    Message letter =
        first(fixture.broker).toBuilder()
            .queue(new QueueId("%DLQ%booking", 0))
            .propertiesText(properties)
            .build();
    BodyAccess bodies = as("admin").authority().bodies();
    assertThat(body(bodies.show(letter))).isEqualTo(MASKED);
    assertThat(bodies.show(letter).propertiesText()).contains("Invalid").doesNotContain("DE89");
    assertThat(bodies.show(letter.toBuilder().body(new byte[0]).build()).propertiesText())
        .doesNotContain("DE89");
    bodies.requireCopyable(letter, "payments-review");
    assertThatThrownBy(() -> bodies.requireCopyable(letter, "scratch"))
        .hasMessageContaining("[iban]");
  }

  @Test
  void theExceptionOfAnOutageIsMaskedAndAbsentFromLists() {
    fixture
        .broker
        .groups()
        .heartbeat(
            new FakeConnection("c"), BrokerFixture.consumer("id", "booking", "payments", "*"));
    var paused = new PermitRequest.Paused("a", 0, new ConsumerFailure("Down", "bad IBAN DE89"), 0);
    fixture.broker.groups().permit(new PermitRequest("booking", List.of("payments"), paused));
    GroupAdmin groups = BrokerAdmin.of(as("admin")).groups();
    assertThat(groups.status("booking").outage().orElseThrow().failure())
        .isEqualTo(new ConsumerFailure("Down", MaskedCopy.WITHHELD_TEXT));
    assertThat(
            List.of(
                    groups.statuses(),
                    groups.statusesOf(List.of("booking")),
                    groups.statusesIn("payments"))
                .toString())
        .doesNotContain("DE89");
  }

  @Test
  void aWaitingKeyIsShownLikeItsDeadLetter() {
    fixture.send(Requests.to("payments").property(PropertyNames.ORDERING_KEY, "k").body(STORED));
    PopFixture member = new PopFixture(fixture, "booking", "payments");
    var request = member.request(1, 60_000, 0).with(ReaderOptions.BY_KEY);
    var got = PopFixture.got(BrokerFixture.get(member.door().pop(request))).getFirst();
    var failure = new ConsumerFailure("Bug", "bad IBAN DE89");
    BrokerFixture.get(member.door().reportFailure("booking", got.delivery(), 60_000, failure));
    createUser("clerk", Role.LOOK);
    addEntry("clerk", "payments", Action.ALL, PolicyEntry.Decision.DENY);

    var shown =
        BrokerAdmin.of(as("admin")).groups().waitingKeys("booking", "", 1).keys().getFirst();
    assertThat(shown.key()).isEqualTo("k");
    assertThat(shown.failure()).isEqualTo(new ConsumerFailure("Bug", MaskedCopy.WITHHELD_TEXT));
    assertThat(BrokerAdmin.of(as("clerk")).groups().waitingKeys("booking", "", 1).keys()).isEmpty();
  }

  @Test
  void aCompressedBodyIsMaskedOrWithheld() throws IOException {
    fixture.send("payments", STORED);
    MessageBuilder compressed =
        first(fixture.broker).toBuilder().systemFlag(MessageFormat.FLAG_COMPRESSED);
    BodyAccess bodies = as("admin").authority().bodies();
    assertThat(MaskedCopy.of(bodies.show(compressed.build()))).contains(MaskedCopy.NOT_JSON);
    Message shown =
        bodies.show(compressed.body(ZlibCodec.compress(STORED.getBytes(UTF_8))).build());
    assertThat(CompressionFormat.ZLIB.prefix(shown.body(), 100)).asString(UTF_8).isEqualTo(MASKED);
  }

  @Test
  void aMaskedCopyCannotBeSent() {
    fixture.send("payments", STORED);
    Requests copy =
        Requests.to("payments").body(MASKED).properties(first(as("admin")).propertiesText());
    assertThatThrownBy(() -> fixture.send(copy)).hasMessageContaining("was masked");
  }

  @Test
  void readsOfBodiesAreAuditedOnceInAnInterval() {
    fixture.send("payments", STORED);
    assertThat(body(as("admin").offsets().headers().look(PAYMENTS, 0, 1).getFirst())).isEmpty();
    assertThat(records("message.read")).isEmpty();
    first(as("admin"));
    first(as("admin"));
    assertThat(records("message.read"))
        .map(it -> it.user() + " " + it.subject())
        .containsExactly("admin payments");
    fixture.time.advance(Duration.ofMinutes(5));
    first(as("admin"));
    assertThat(records("message.read")).hasSize(2);
  }

  @Test
  void theRecordsOfAnIntervalAreBounded() {
    AccessAuditor auditor =
        new AccessAuditor("login.failure", Duration.ofHours(1), 2, fixture.time);
    for (String name : List.of("a", "b", "c", "d", "e")) {
      auditor.record(
          fixture.broker.operations()::auditLog, Author.of(name, "rest"), name, Map.of());
    }
    assertThat(records("login.failure"))
        .map(AuditEntry::subject)
        .containsExactly(AccessAuditor.OVERFLOW, AccessAuditor.OVERFLOW, "b", "a");
    assertThat(records("login.failure").getFirst().json()).contains("\"omitted\":2");
  }

  @Test
  void manyReadsDoNotHideALaterOne() {
    AccessAuditor auditor = new AccessAuditor("message.read", Duration.ofHours(1), fixture.time);
    AuditLog log = fixture.broker.operations().auditLog();
    for (int i = 0; i < 10_002; i++) {
      auditor.record(() -> log, Author.of("ann", "rest"), "topic-" + i, Map.of());
    }
    assertThat(records("message.read").getFirst().subject()).isEqualTo("topic-10001");
  }

  @Test
  void aStoredEntryThatCannotMatchStillLoads() {
    createUser("ann");
    // One custom entry, which denies All on Topic:a.*, and no default entry.
    byte[] row =
        HexFormat.of()
            .parseHex("01000000010009546f7069633a612e2a01000000010003416c6c0000000000000000");
    BrokerFixture.get(
        fixture.storage.write(
            WriteBatch.of(new Mutation.Put("acls", Bytes.utf8("ann"), Bytes.wrap(row)))));
    fixture.restart();
    allow("ann", "orders", Action.GET);
    assertThat(fixture.broker.authority().acls().find("ann").orElseThrow().custom())
        .map(it -> EntryValidator.problemOf("ann", it).isPresent())
        .containsExactly(true, false);
  }

  @Test
  void concurrentAdditionsOfPermissionsAreAllKept() {
    try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
      IntStream.range(0, 40)
          .forEach(i -> threads.execute(() -> allow("sso/ann", "t" + i, Action.GET)));
    }
    fixture.restart();
    assertThat(fixture.broker.authority().acls().find("sso/ann").orElseThrow().custom())
        .hasSize(40);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "iban",
        "pay.*:iban",
        "payments:",
        "payments:$.iban",
        "payments:a[*].b",
        "a:x,b:y",
        "a:x..y"
      })
  void aMaskThatCannotMatchIsRefused(String setting) {
    assertThatThrownBy(() -> MaskedFields.parse(setting))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void unmaskingNeedsTheRoleAndAReasonAndIsAudited() throws Exception {
    fixture.send(Requests.to("payments").body(STORED));
    createUser("ann", Role.ADMIN, Role.UNMASK);
    fixture.restart();
    BrokerServices ann = as("ann");
    BrokerServices night = createUser("night", Role.MAINTAIN, Role.UNMASK);

    assertThat(body(first(ann))).isEqualTo(MASKED);
    assertThat(body(first(night))).isEmpty();
    assertThat(body(UnmaskScope.call("ticket 1", () -> first(as("admin"))))).isEqualTo(MASKED);
    for (String reason : List.of("ticket 1", "ticket 1", "ticket 2")) {
      assertThat(body(UnmaskScope.call(reason, () -> first(ann)))).isEqualTo(STORED);
    }
    var bodies = UnmaskScope.call("ticket 3", () -> night.authority().bodies());
    assertThat(bodies.showError(List.of("payments"), "bad DE89")).isEqualTo("bad DE89");
    assertThat(bodies.restricts(List.of("payments"))).isTrue();

    assertThat(records("message.unmask"))
        .map(it -> it.user() + " " + it.subject())
        .containsExactly("night payments", "ann payments", "ann payments");
    assertThat(records("message.unmask").getFirst().json()).contains("ticket 3");
  }

  @Test
  void lateRowsInheritTheMasksOfTheirJobsInputs() {
    Map<String, List<String>> inputs = Map.of("fraud", List.of("cards"), "stock", List.of("items"));
    var authority = fixture.broker.authority();
    var bodies =
        new BodyAccessPolicy(
                authority,
                MaskedFields.parse("cards:pin"),
                fixture.broker.operations().auditLog(),
                fixture.time,
                job -> inputs.getOrDefault(job, List.of()))
            .as(
                Caller.of(
                    authority.principal("admin").orElseThrow(),
                    InetAddress.getLoopbackAddress(),
                    _ -> {}));
    String row = "{\"step\":\"s\",\"row\":{\"renamed\":4711}}";
    String masked = "{\"step\":\"s\",\"row\":\"***\"}";

    assertThat(body(bodies.show(stored("fraud-late", row)))).isEqualTo(masked);
    assertThat(body(bodies.show(stored("stock-late", row)))).isEqualTo(row);
    assertThat(body(bodies.show(stored("trains-late", "text")))).isEqualTo("text");
    fixture.send(Requests.to("fraud-late").property("lateStore", "s").body("{\"renamed\":4711}"));
    assertThat(body(bodies.show(fixture.messages("fraud-late", 0).getLast()))).isEmpty();
    assertThat(bodies.restricts(List.of("fraud-late"))).isTrue();
    assertThat(bodies.restricts(List.of("stock-late", "trains-late"))).isFalse();
    assertThat(body(as("admin").authority().bodies().show(stored("deleted-late", row))))
        .isEqualTo(masked);
  }

  private Message stored(String topic, String body) {
    fixture.topic(topic, 1);
    fixture.send(Requests.to(topic).body(body));
    return fixture.broker.offsets().look(new QueueId(topic, 0), 0, 1).getFirst();
  }

  private MessageLookup lookupWithoutWages() {
    fixture.topic("wages", 1);
    createUser("clerk", Role.LOOK);
    addEntry("clerk", "wages", Action.ALL, PolicyEntry.Decision.DENY);
    return BrokerAdmin.of(as("clerk")).lookup();
  }

  @Test
  void deniedMatchesDoNotUseUpTheLimitOfALookup() {
    MessageLookup lookup = lookupWithoutWages();
    for (String topic : List.of("payments", "wages")) {
      fixture.send(Requests.to(topic).property("KEYS", "k").body(STORED));
      fixture.time.advance(Duration.ofMillis(1));
    }

    MessageLookup.Result result = lookup.find(new LookupQuery("k", Optional.empty(), 1, true));
    assertThat(result.matches()).map(LookupMatch::topic).containsExactly("payments");
    assertThat(result.more()).isFalse();
  }

  @Test
  void aLookupHidesATransactionThatIncludesADeniedTopic() {
    MessageLookup lookup = lookupWithoutWages();
    addToTransaction("mixed", 0, "payments");
    assertThat(lookup.find(LookupQuery.of("mixed")).matches()).hasSize(1);
    addToTransaction("mixed", 1, "wages");
    String blocked = addToTransaction("later", 0, "payments");
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .multiMessageTransactions()
            .end(
                new JointServices.EndRequest(
                    blocked, "producers", "c", Decision.COMMIT, Optional.empty(), false)));

    assertThat(lookup.find(LookupQuery.of("mixed")).matches()).isEmpty();
    LookupMatch match = lookup.find(LookupQuery.of("later")).matches().getFirst();
    assertThat(match.state()).isEqualTo(MatchState.BLOCKED);
    assertThat(((LookupMatch.InTransaction) match.location()).blockedBy()).isEmpty();
  }

  private String addToTransaction(String key, int sequence, String topic) {
    Requests message =
        Requests.to(topic).property(PropertyNames.ORDERING_KEY, "account").body(STORED);
    return BrokerFixture.get(
            fixture
                .broker
                .sending()
                .multiMessageTransactions()
                .addByKey(
                    new JointServices.KeyedAddRequest(key, "c", sequence, true, message.build())))
        .transactionId();
  }
}
