package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.quotas.QuotaAdmin;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.WriteBatch;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The quotas of users and topics, on a broker with a manual clock. */
final class QuotaTest {

  private static final QuotaEntity ORDERS = QuotaEntity.topic("orders");
  private static final QuotaEntity ANN = QuotaEntity.user("ann");
  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Duration STEP = Duration.ofMillis(5);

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

  @BeforeEach
  void prepare() {
    fixture.topic("orders", 1);
    fixture.topic("other", 1);
    for (String name : List.of("ann", "bob")) {
      fixture
          .broker
          .authority()
          .users()
          .create(new User(name, new Secret("secret"), User.Type.SUPER, User.Status.ENABLED));
    }
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void noSendOvertakesARefusedOne() {
    quotas().put(ORDERS, new QuotaLimits(Map.of(QuotaKind.MESSAGES_IN, 20L)));
    List<String> bodies = IntStream.range(0, 300).mapToObj(Integer::toString).toList();
    for (String body : bodies) {
      var _ = fixture.broker.sending().send(Requests.to("orders").queue(0).body(body).build());
      fixture.pass(Duration.ofMillis(1));
    }
    List<String> stored = fixture.bodies("orders", 0);
    assertThat(stored).hasSizeBetween(40, 50).isEqualTo(bodies.subList(0, stored.size()));
  }

  @Test
  void sendersThatWaitAreSlowedToTheQuotaWithoutErrors() {
    limit(ORDERS, QuotaKind.MESSAGES_IN, 100);
    assertThat(rate(8, () -> send("ann", "orders").thenApply(_ -> 1)))
        .isCloseTo(100, withinPercentage(1));
    assertThat(usage().refused()).isZero();
    assertThat(usage().delayed()).isPositive();
    assertThat(usage().current()).isCloseTo(100, withinPercentage(5));
  }

  @Test
  void aFloodOfBatchesIsRefusedDownToTheQuota() {
    limit(ANN, QuotaKind.BYTES_IN, 1_000);
    BatchSendRequest batch = Requests.to("orders").batchOf("x".repeat(20), "y".repeat(30));
    long bytes =
        batch.entries().stream()
            .mapToLong(it -> it.body().remaining() + it.propertiesText().length())
            .sum();
    double batches =
        rate(
            100,
            () ->
                as("ann")
                    .sending()
                    .sendBatch(batch)
                    .handle((_, failure) -> failure == null ? 1 : 0));
    assertThat(batches * (double) bytes).isCloseTo(1_000, withinPercentage(3));
    assertThat(usage().refused()).isPositive();
  }

  @Test
  void pullsAreSlowedToTheQuotaOfTheUser() {
    fixture.send("orders", "m");
    limit(ANN, QuotaKind.MESSAGES_OUT, 50);
    PullRequest pull = BrokerFixture.pull(new FakeConnection("c"), QUEUE, 0, 0);
    assertThat(
            rate(
                4,
                () ->
                    as("ann")
                        .consuming()
                        .pull(pull)
                        .thenApply(it -> BrokerFixture.bodies(it).size())))
        .isCloseTo(50, withinPercentage(1));
    assertThat(as("bob").consuming().pull(pull).toCompletableFuture()).isCompleted();
  }

  @Test
  void aPossibleDropIsReportedAfterADelayThatUsesUpTheWait() {
    fixture.send(Requests.to("orders").bornAt(1));
    PopFixture member = new PopFixture(fixture, "g", "orders");
    member.connection.setDropsAtRetryLimit(OptionalInt.of(0));
    IntStream.range(0, 16).forEach(_ -> member.change(member.pop(1, 60_000).getFirst(), 0));
    limit(ORDERS, QuotaKind.MESSAGES_OUT, 1);
    for (String group : List.of("a", "b")) {
      var _ = new PopFixture(fixture, group, "orders").wait(1, 60_000, 1_000);
    }
    var delayed = member.wait(1, 60_000, 1_000);
    fixture.pass(Duration.ofSeconds(3));

    assertThat(BrokerFixture.get(delayed)).hasSize(1);
    assertThat(fixture.broker.statistics()).containsEntry("pop-possible-drops-total", 1L);
  }

  @Test
  void popsAreSlowedToTheQuotaOfTheTopic() {
    IntStream.range(0, 900).forEach(_ -> fixture.send("orders", "m"));
    int size = fixture.messages(QUEUE).getFirst().size();
    limit(ORDERS, QuotaKind.BYTES_OUT, 20L * size);
    PopFixture member = new PopFixture(fixture, "g", "orders");
    assertThat(rate(3, () -> member.wait(4, 600_000, 20_000).thenApply(List::size)))
        .isCloseTo(20, withinPercentage(3));
  }

  @ParameterizedTest
  @EnumSource(names = {"MESSAGES_OUT", "BYTES_OUT"})
  void manyPopsTogetherKeepTheQuota(QuotaKind kind) {
    IntStream.range(0, 200).forEach(_ -> fixture.send("orders", "m"));
    long size = fixture.messages(QUEUE).getFirst().size();
    limit(ORDERS, kind, kind == QuotaKind.BYTES_OUT ? 100 * size : 100);

    List<CompletableFuture<Integer>> pops = new ArrayList<>();
    for (int group = 0; group < 200; group++) {
      PopFixture member = new PopFixture(fixture, "g" + group, "orders");
      pops.add(member.wait(32, 600_000, 20_000).thenApply(List::size).toCompletableFuture());
    }
    fixture.pass(Duration.ofSeconds(1));
    assertThat(pops).allMatch(CompletableFuture::isDone);
    // The burst, the second that has passed, and at least one message for each reader.
    assertThat(pops.stream().mapToInt(CompletableFuture::join).sum()).isBetween(200, 500);
  }

  @Test
  void aReaderWithSlowRoundTripsReachesTheQuota() {
    IntStream.range(0, 700).forEach(_ -> fixture.send("orders", "m"));
    limit(ORDERS, QuotaKind.MESSAGES_OUT, 20);
    PopFixture member = new PopFixture(fixture, "g", "orders");
    int received = 0;
    for (int trip = 0; trip < 75; trip++) {
      received += member.pop(32, 600_000).size();
      fixture.pass(Duration.ofMillis(400));
    }
    assertThat(received).isCloseTo(600, withinPercentage(3));
  }

  @Test
  void aRefusedSendStoresNothingAndNamesTheQuota() {
    limit(ORDERS, QuotaKind.MESSAGES_IN, 1);
    List<CompletableFuture<SendReceipt>> sends =
        IntStream.range(0, 4).mapToObj(_ -> send("ann", "orders")).toList();
    assertThat(sends.getLast()).as("the refusal is the backoff").isNotDone();
    fixture.pass(Duration.ofSeconds(1));
    assertThat(sends.subList(0, 3)).allSatisfy(it -> assertThat(it).isCompleted());
    assertThatThrownBy(() -> BrokerFixture.get(sends.getLast()))
        .isInstanceOfSatisfying(
            BrokerException.class,
            it -> {
              assertThat(it.code()).isEqualTo(ErrorCode.THROTTLED);
              assertThat(it.describe())
                  .contains(
                      "topic orders", "1 messages per second in", "raise the limit messages-in");
            });
    assertThat(fixture.bodies("orders", 0)).hasSize(3);
  }

  @Test
  void decisionsAcknowledgementsAndRetriesPassAnExhaustedQuota() {
    SendReceipt half =
        fixture.send(
            Requests.to("orders")
                .group("bank")
                .property("TRAN_MSG", "true")
                .key("K1")
                .body("half"));
    fixture.send("orders", "first");
    PopFixture member = new PopFixture(fixture, "g", "orders");
    Delivery delivery = member.pop(1, 60_000).getFirst().delivery();
    QuotaLimits one = new QuotaLimits(Map.of(QuotaKind.BYTES_IN, 1L, QuotaKind.BYTES_OUT, 1L));
    quotas().put(ORDERS, one);
    quotas().put(ANN, one);
    BrokerServices ann = as("ann");
    var _ = ann.sending().send(Requests.to("orders").body("far beyond the quota").build());
    var _ = ann.consuming().pull(BrokerFixture.pull(new FakeConnection("c"), QUEUE, 0, 0));

    TransactionHandle handle =
        new TransactionHandle(half.queueOffset(), half.positions().getFirst());
    long position = fixture.messages(QUEUE).getFirst().position();
    assertThat(
            Stream.of(
                ann.sending()
                    .transactions()
                    .end(
                        new TransactionServices.EndRequest(
                            handle,
                            "bank",
                            "ann",
                            "K1",
                            TransactionServices.Decision.COMMIT,
                            false,
                            true)),
                ann.consuming().popping().ack("g", List.of(delivery)),
                ann.sending()
                    .sendBack(new SendBackRequest("g", position, "", 1, OptionalInt.empty()))
                    .thenApply(_ -> true),
                ann.sending()
                    .send(
                        Requests.to("%RETRY%g")
                            .property("RETRY_TOPIC", "orders")
                            .reconsumed(1, 16)
                            .body("again")
                            .build())))
        .allSatisfy(
            it -> assertThat(it.toCompletableFuture()).succeedsWithin(Duration.ofMinutes(1)));
    assertThat(fixture.bodies("orders", 0)).contains("half");
  }

  @Test
  void aHalfMessageWaitsBeforeItIsHeld() {
    limit(ORDERS, QuotaKind.MESSAGES_IN, 1);
    fixture.send("orders", "uses the quota");
    CompletableFuture<SendReceipt> half =
        as("ann")
            .sending()
            .send(Requests.to("orders").property("TRAN_MSG", "true").body("half").build())
            .toCompletableFuture();
    assertThat(fixture.broker.statistics()).containsEntry("sent-messages-total", 1L);
    fixture.pass(Duration.ofSeconds(1));
    assertThat(half).isCompleted();
    assertThat(fixture.broker.statistics()).containsEntry("sent-messages-total", 2L);
  }

  @Test
  void aDefaultAppliesToEachEntitySeparatelyUnlessItIsOverridden() {
    limit(QuotaEntity.defaultOf(QuotaEntity.Type.TOPIC), QuotaKind.MESSAGES_IN, 1);
    assertThat(send("ann", "orders")).isCompleted();
    assertThat(send("ann", "other")).isCompleted();
    limit(ORDERS, QuotaKind.BYTES_IN, 1_000_000);
    assertThat(send("ann", "orders")).as("the other kinds are inherited").isNotDone();
    limit(ORDERS, QuotaKind.MESSAGES_IN, QuotaLimits.UNLIMITED);
    assertThat(send("ann", "orders")).isCompleted();
    assertThat(send("bob", "other")).isNotDone();
  }

  @Test
  void aCallerWithoutPermissionDoesNotUseTheTopicsQuota() {
    limit(ORDERS, QuotaKind.MESSAGES_IN, 1);
    fixture
        .broker
        .authority()
        .users()
        .create(new User("eve", new Secret("secret"), User.Type.NORMAL, User.Status.ENABLED));
    assertThat(BrokerFixture.codeOf(() -> BrokerFixture.get(send("eve", "orders"))))
        .isEqualTo(ErrorCode.NO_PERMISSION);
    assertThat(send("ann", "orders")).isCompleted();
  }

  @Test
  void connectionsAreCountedBeforeTheyAreLimited() {
    QuotaLimiter limiter = fixture.broker.quotaLimiter();
    Registration first = limiter.connect("ann");
    limit(QuotaEntity.defaultOf(QuotaEntity.Type.USER), QuotaKind.CONNECTIONS, 1);
    assertThat(BrokerFixture.codeOf(() -> limiter.connect("ann"))).isEqualTo(ErrorCode.THROTTLED);
    assertThat(usage()).isEqualTo(new QuotaUsage(ANN, QuotaKind.CONNECTIONS, 1, 1, 0, 0, 1));
    limiter.connect("bob").close();
    first.close();
    Registration _ = limiter.connect("ann");
    first.close();
    assertThat(BrokerFixture.codeOf(() -> limiter.connect("ann"))).isEqualTo(ErrorCode.THROTTLED);
  }

  @Test
  void aStoppingBrokerAcknowledgesDelayedSends() {
    limit(ORDERS, QuotaKind.BYTES_IN, 1);
    CompletableFuture<SendReceipt> delayed = send("ann", "orders");
    assertThat(delayed).isNotDone();
    assertThat(fixture.broker.drain(Duration.ZERO)).isTrue();
    assertThat(delayed).isCompleted();
  }

  @Test
  void aBusyClientLearnsOfOtherSendersForTenSeconds() {
    QuotaLimiter limiter = fixture.broker.quotaLimiter();
    assertThat(limiter.hasOtherSenders(Requests.PRODUCER_HOST)).isFalse();
    fixture.send("orders", "its own");
    assertThat(limiter.hasOtherSenders(Requests.PRODUCER_HOST)).isFalse();
    SendRequest quiet =
        Requests.to("other").body("quiet").build().toBuilder()
            .sender("g", "quiet", BrokerFixture.ADDRESS, 1)
            .build();
    fixture.send(quiet);
    fixture.pass(Duration.ofSeconds(9));
    assertThat(limiter.hasOtherSenders(Requests.PRODUCER_HOST)).isTrue();
    fixture.pass(Duration.ofSeconds(2));
    fixture.send(quiet);
    assertThat(limiter.hasOtherSenders(Requests.PRODUCER_HOST)).as("the burst had ended").isFalse();
  }

  @Test
  void anIdleEntityIsForgotten() {
    limit(ORDERS, QuotaKind.MESSAGES_IN, 1);
    fixture.send("orders", "m");
    assertThat(quotas().usage()).hasSize(1);
    fixture.pass(Duration.ofMinutes(11));
    assertThat(quotas().usage()).isEmpty();
  }

  @Test
  void changesAreAuditedAndSurviveARestart() {
    limit(ORDERS, QuotaKind.MESSAGES_IN, 1);
    limit(ANN, QuotaKind.CONNECTIONS, 3);
    assertThat(quotas().remove(ANN)).isTrue();
    assertThat(quotas().remove(ANN)).isFalse();
    fixture.restart();
    assertThat(quotas().list()).containsOnlyKeys(ORDERS);
    assertThat(send("ann", "orders")).isCompleted();
    assertThat(send("ann", "orders")).isNotDone();
    assertThat(
            TableScan.all(fixture.storage.tables(), "audit").stream()
                .map(row -> row.value().asUtf8())
                .filter(it -> it.contains("quota.")))
        .satisfiesExactlyInAnyOrder(
            it -> assertThat(it).contains("quota.set", "topic orders", "\"messages-in\":1"),
            it -> assertThat(it).contains("quota.set", "user ann"),
            it -> assertThat(it).contains("quota.delete", "user ann", "\"connections\":3"));
  }

  @Test
  void aRowOfFormatVersion1IsRead() {
    byte[] row =
        HexFormat.of()
            .parseHex(
                "01"
                    + "00000000000003e8"
                    + "0000000000000000"
                    + "ffffffffffffffff"
                    + "0000000000100000"
                    + "0000000000000005");
    BrokerFixture.get(
        fixture.storage.write(
            WriteBatch.of(new Mutation.Put("quotas", Bytes.utf8("user:ann"), Bytes.wrap(row)))));
    fixture.restart();
    assertThat(quotas().list())
        .isEqualTo(
            Map.of(
                ANN,
                new QuotaLimits(
                    Map.of(
                        QuotaKind.MESSAGES_IN,
                        1_000L,
                        QuotaKind.MESSAGES_OUT,
                        QuotaLimits.UNLIMITED,
                        QuotaKind.BYTES_OUT,
                        1L << 20,
                        QuotaKind.CONNECTIONS,
                        5L))));
  }

  @Test
  void aQuotaThatCouldNotBeEnforcedIsRefused() {
    assertThatThrownBy(() -> limit(ORDERS, QuotaKind.CONNECTIONS, 1))
        .hasMessageContaining("one connection serves many topics");
    assertThatThrownBy(() -> limit(ORDERS, QuotaKind.MESSAGES_IN, 0))
        .hasMessageContaining("cannot be 0");
    assertThatThrownBy(() -> limit(QuotaEntity.topic("%RETRY%g"), QuotaKind.MESSAGES_IN, 1))
        .hasMessageContaining("belongs to the system");
    assertThatThrownBy(() -> limit(QuotaEntity.user("a b"), QuotaKind.MESSAGES_IN, 1))
        .hasMessageContaining("invalid user name");
    assertThatThrownBy(() -> quotas().put(ORDERS, QuotaLimits.NONE))
        .hasMessageContaining("has no limit");
    try (BrokerFixture open = BrokerFixture.withDefaults()) {
      QuotaLimits limits = new QuotaLimits(Map.of(QuotaKind.MESSAGES_IN, 1L));
      assertThatThrownBy(() -> open.broker.operations().quotas().put(ANN, limits))
          .hasMessageContaining("does not authenticate");
    }
    assertThat(quotas().list()).isEmpty();
  }

  /**
   * Keeps a number of requests in flight, and returns the messages per second after the first
   * burst.
   */
  private double rate(int inFlight, Supplier<CompletionStage<Integer>> request) {
    List<CompletableFuture<Integer>> open = new ArrayList<>();
    long counted = 0;
    for (int ms = 0; ms < 35_000; ms += (int) STEP.toMillis()) {
      while (open.size() < inFlight) {
        open.add(request.get().toCompletableFuture());
      }
      fixture.pass(STEP);
      for (int i = open.size() - 1; i >= 0; i--) {
        int messages = open.get(i).isDone() ? open.remove(i).join() : 0;
        counted += ms < 5_000 ? 0 : messages;
      }
    }
    return counted / 30.0;
  }

  private QuotaAdmin quotas() {
    return fixture.broker.operations().quotas();
  }

  private QuotaUsage usage() {
    return quotas().usage().getFirst();
  }

  private void limit(QuotaEntity entity, QuotaKind kind, long value) {
    quotas().put(entity, new QuotaLimits(Map.of(kind, value)));
  }

  private BrokerServices as(String user) {
    return fixture.broker.as(
        Caller.of(
            fixture.broker.authority().principal(user).orElseThrow(),
            InetAddress.getLoopbackAddress(),
            _ -> {}));
  }

  private CompletableFuture<SendReceipt> send(String user, String topic) {
    return as(user).sending().send(Requests.to(topic).body("body").build()).toCompletableFuture();
  }
}
