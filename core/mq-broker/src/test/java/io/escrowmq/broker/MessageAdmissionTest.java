package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static io.escrowmq.broker.sending.SendOrigin.CLIENT;
import static io.escrowmq.broker.sending.SendOrigin.DEVICE;
import static io.escrowmq.broker.sending.SendOrigin.KEYED;
import static io.escrowmq.broker.sending.SendOrigin.SAGA;
import static io.escrowmq.broker.sending.SendOrigin.STREAM;
import static io.escrowmq.broker.sending.SendOrigin.TRANSACTION;
import static io.escrowmq.spi.protocol.ErrorCode.ILLEGAL_OPERATION;
import static io.escrowmq.spi.protocol.ErrorCode.INVALID_PARAMETER;
import static io.escrowmq.spi.protocol.ErrorCode.MESSAGE_ILLEGAL;
import static io.escrowmq.spi.protocol.ErrorCode.NO_PERMISSION;
import static io.escrowmq.spi.protocol.messages.PropertyNames.ORDERING_KEY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.spi.storage.batch.RecordBatchBuilder;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs every admission rule on every origin of a message, through the broker's services. */
final class MessageAdmissionTest {
  private static final String TOPIC = "orders";
  private static final int MAX_BYTES = BrokerSettings.Limits.DEFAULT.maxMessageBytes();
  private static final int READ_WRITE = TopicConfig.READ | TopicConfig.WRITE;

  private final CompletableFuture<Void> testEnded = new CompletableFuture<>();
  private BrokerFixture fixture =
      new BrokerFixture(
          BrokerSettings.DEFAULT,
          Set.of(
              Capability.PUSH_NOTIFICATIONS,
              Capability.RETENTION_GUARD,
              Capability.RECORD_BATCHES));

  @AfterEach
  void close() {
    testEnded.complete(null);
    fixture.close();
  }

  /**
   * A rule for new messages.
   *
   * @param violation prepares the broker and returns a request that violates the rule
   * @param code the error code of the refusal, by origin
   * @param origins the origins that can violate the rule; streams and sagas set their messages'
   *     properties themselves
   */
  record Rule(
      String name,
      Function<BrokerFixture, Requests> violation,
      Function<SendOrigin, ErrorCode> code,
      Set<SendOrigin> origins) {}

  private static List<Rule> rules() {
    Function<SendOrigin, ErrorCode> illegal = _ -> MESSAGE_ILLEGAL;
    return List.of(
        new Rule("body size", _ -> order().body("x".repeat(MAX_BYTES + 1)), illegal, allBut()),
        new Rule(
            "properties size",
            _ -> order().property("p", "x".repeat(40_000)),
            illegal,
            allBut(STREAM, SAGA)),
        new Rule(
            "write permission",
            it -> toTopic(it, TopicConfig.READ, "MIXED"),
            _ -> NO_PERMISSION,
            allBut()),
        new Rule(
            "message type",
            it -> toTopic(it, READ_WRITE, "NORMAL").property(ORDERING_KEY, "key"),
            illegal,
            allBut(STREAM, SAGA)),
        new Rule(
            "transaction topic",
            it -> toTopic(it, READ_WRITE, "TRANSACTION"),
            illegal,
            allBut(TRANSACTION, SendOrigin.OUTBOX)),
        new Rule(
            "compaction key",
            it ->
                toTopic(
                    it,
                    READ_WRITE,
                    Map.of("cleanup.policy", "COMPACTION", "compaction.key", "KEYS")),
            illegal,
            allBut()),
        new Rule(
            "system topic",
            _ -> Requests.to("TBW102"),
            it -> it == DEVICE ? NO_PERMISSION : MESSAGE_ILLEGAL,
            allBut()),
        new Rule(
            "dead-letter topic",
            _ -> Requests.to("%DLQ%readers"),
            it ->
                switch (it) {
                  case KEYED, TRANSACTION -> INVALID_PARAMETER;
                  case DEVICE -> NO_PERMISSION;
                  case STREAM -> ILLEGAL_OPERATION;
                  default -> MESSAGE_ILLEGAL;
                },
            allBut(CLIENT)),
        new Rule(
            "half message",
            _ -> order().property(MessageProperties.TRANSACTION, "true"),
            it -> it == KEYED || it == TRANSACTION ? INVALID_PARAMETER : MESSAGE_ILLEGAL,
            allBut(CLIENT, STREAM, SAGA)),
        new Rule(
            "delay limit",
            _ -> order().property(MessageProperties.DELAY_MS, "9".repeat(15)),
            illegal,
            allBut(STREAM, SAGA)));
  }

  private static Set<SendOrigin> allBut(SendOrigin... exempt) {
    Set<SendOrigin> origins = EnumSet.allOf(SendOrigin.class);
    // A link stops a queue instead of failing a request; see LinkMessagesTest.
    origins.remove(SendOrigin.LINK);
    origins.remove(SendOrigin.FORWARDED); // needs several shards; see ResizeTest
    List.of(exempt).forEach(origins::remove);
    return origins;
  }

  static Stream<Arguments> everyRuleOnEveryOrigin() {
    return rules().stream()
        .flatMap(rule ->
            rule.origins().stream().map(it -> Arguments.of(Named.of(rule.name(), rule), it)));
  }

  @ParameterizedTest(name = "{0} on {1}")
  @MethodSource("everyRuleOnEveryOrigin")
  void aViolationIsRefusedAndStoresNothing(Rule rule, SendOrigin origin) {
    SendRequest request = rule.violation().apply(fixture).build();

    assertRefused(origin, request, rule.code().apply(origin));
    assertThat(messages(request.topic())).isEmpty();
  }

  /** The paths that store several messages as one record batch, without admitting each singly. */
  enum PackedPath {
    BATCH_SEND(SendOrigin.BATCH),
    RECORD_BATCH(SendOrigin.BATCH),
    STREAM_OUTPUTS(STREAM);

    private final SendOrigin origin;

    PackedPath(SendOrigin origin) {
      this.origin = origin;
    }
  }

  static Stream<Arguments> everyRuleOnEveryPackedPath() {
    return rules().stream()
        .flatMap(rule ->
            Stream.of(PackedPath.values())
                .filter(it -> rule.origins().contains(it.origin))
                // A record batch cannot hold a body of that size.
                .filter(it -> it != PackedPath.RECORD_BATCH || !rule.name().equals("body size"))
                .map(it -> Arguments.of(Named.of(rule.name(), rule), it)));
  }

  @ParameterizedTest(name = "{0} on {1}")
  @MethodSource("everyRuleOnEveryPackedPath")
  void aViolationInALaterEntryIsRefusedAndStoresNothing(Rule rule, PackedPath path) {
    SendRequest request = rule.violation().apply(fixture).build();

    assertThat(BrokerFixture.codeOf(() -> sendAsSecondEntry(path, request)))
        .isEqualTo(rule.code().apply(path.origin));
    assertThat(messages(request.topic())).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void validEntriesAreStoredAsOneRecordBatch(PackedPath path) {
    sendAsSecondEntry(path, toTopic(fixture, READ_WRITE, "NORMAL").build());

    assertThat(fixture.storage.takeBatches())
        .flatMap(WriteBatch::mutations)
        .anyMatch(it ->
            it instanceof Mutation.Append append
                && RecordBatch.messageCount(append.message()) == 2);
  }

  private void sendAsSecondEntry(PackedPath path, SendRequest request) {
    List<SendRequest> both =
        List.of(Requests.to(request.topic()).property("KEYS", "k").body("valid").build(), request);
    SendServices sending = fixture.broker.sending();
    Object _ =
        switch (path) {
          case BATCH_SEND -> get(sending.sendBatch(batchOf(both)));
          case RECORD_BATCH ->
              get(sending.repeatable().sendRecordBatches(recordBatchOf(both), false));
          case STREAM_OUTPUTS -> commitAsStreamOutputs(both);
        };
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"LINK", "FORWARDED"})
  void aMissingTopicIsCreatedAndTheBrokerAddsItsProperties(SendOrigin origin) {
    send(origin, order().build());

    assertThat(messages(TOPIC))
        .singleElement()
        .satisfies(it ->
            assertThat(it.propertiesText().replace('\u0001', '=').replace('\u0002', ';'))
                .matches(
                    ".*UNIQ_KEY=[0-9A-F]{32};"
                        + "CLUSTER=DefaultCluster;MSG_REGION=DefaultRegion;TRACE_ON=true;"
                        + (origin == SendOrigin.OUTBOX ? "DUP_INFO=\\w+;" : "")));
    assertThat(fixture.broker.statistics())
        .containsEntry("sent-messages-total", origin == SendOrigin.SAGA ? 2L : 1L);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"LINK", "FORWARDED"})
  void aMissingTopicIsRefusedWithoutAutoCreation(SendOrigin origin) {
    fixture.close();
    fixture =
        BrokerFixture.start(
            BrokerSettings.DEFAULT.withTopics(BrokerSettings.Topics.DEFAULT.withAutoCreate(false)));

    assertRefused(origin, order().build(), ErrorCode.TOPIC_NOT_FOUND);
    assertThat(fixture.broker.topics().configured(TOPIC)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"CLIENT", "KEYED", "TRANSACTION", "DEVICE", "OUTBOX"})
  void aDelayedMessageBecomesVisibleAtItsTime(SendOrigin origin) {
    SendRequest request = order().property(MessageProperties.DELAY_MS, "60000").build();
    send(origin, request);

    fixture.pass(Duration.ofSeconds(59));
    assertThat(messages(TOPIC)).isEmpty();
    fixture.pass(Duration.ofSeconds(2));
    assertThat(messages(TOPIC)).hasSize(1);
  }

  private static Requests order() {
    return Requests.to(TOPIC).body("order");
  }

  private static Requests toTopic(BrokerFixture fixture, int permission, String type) {
    return toTopic(fixture, permission, Map.of("message.type", type));
  }

  private static Requests toTopic(
      BrokerFixture fixture, int permission, Map<String, String> attributes) {
    fixture
        .broker
        .topics()
        .createOrUpdate(new TopicConfig(TOPIC, 1, 1, permission, 0, false, attributes));
    return order();
  }

  private List<Message> messages(String topic) {
    return IntStream.range(0, 8)
        .boxed()
        .flatMap(it -> fixture.messages(topic, it).stream())
        .toList();
  }

  private void assertRefused(SendOrigin origin, SendRequest request, ErrorCode code) {
    if (origin == SendOrigin.OUTBOX) {
      // An outbox records the text of a refusal, but not its code.
      assertThat(relay(request)).isNotEmpty();
    } else {
      assertThat(BrokerFixture.codeOf(() -> send(origin, request))).isEqualTo(code);
    }
  }

  private void send(SendOrigin origin, SendRequest request) {
    MessageBroker broker = fixture.broker;
    Object _ =
        switch (origin) {
          case CLIENT -> fixture.send(request);
          case BATCH -> get(broker.sending().sendBatch(batchOfOne(request)));
          case KEYED -> get(broker.sending().sendOnce(request, SendKey.of("key")));
          case TRANSACTION -> commitInTransaction(request);
          case DEVICE ->
              get(
                  broker
                      .devices()
                      .publish(Caller.NOBODY, new DeviceSend(request, false, List.of())));
          case OUTBOX -> relay(request);
          case STREAM -> commitAsStreamOutputs(List.of(request));
          case SAGA -> startSagaWithStep(request);
          case LINK, FORWARDED -> throw new IllegalArgumentException(origin + " needs two brokers");
        };
  }

  /** Gives each entry a unique key, because a batch is not packed otherwise. */
  private static BatchSendRequest batchOf(List<SendRequest> requests) {
    List<BatchSendRequest.Entry> entries = new ArrayList<>();
    for (SendRequest request : requests) {
      String text =
          MessageProperties.append(
              request.propertiesText(),
              MessageProperties.UNIQUE_KEY,
              "%032X".formatted(entries.size()));
      entries.add(new BatchSendRequest.Entry(0, text, request.body()));
    }
    return new BatchSendRequest(requests.getFirst(), entries);
  }

  private static BatchSendRequest batchOfOne(SendRequest request) {
    return new BatchSendRequest(
        request, List.of(new BatchSendRequest.Entry(0, request.propertiesText(), request.body())));
  }

  private static SendRequest recordBatchOf(List<SendRequest> requests) {
    RecordBatchBuilder builder = RecordBatchBuilder.withOwnIds(0);
    for (BatchSendRequest.Entry entry : batchOf(requests).entries()) {
      assertThat(builder.add(0, 0, entry.propertiesText(), entry.body())).isTrue();
    }
    return requests.getFirst().toBuilder().contents("", builder.build()).build();
  }

  private JointServices.Ended commitInTransaction(SendRequest request) {
    JointServices joint = fixture.broker.sending().multiMessageTransactions();
    String group = request.producerGroup();
    String id =
        get(joint.open(new JointServices.OpenRequest(group, "key", "", Optional.empty())))
            .transactionId();
    get(joint.add(new JointServices.AddRequest(id, 0, request)));
    return get(
        joint.end(
            new JointServices.EndRequest(id, group, "", Decision.COMMIT, Optional.empty(), false)));
  }

  private Commit.Verdict commitAsStreamOutputs(List<SendRequest> requests) {
    String id = "0123abcd";
    fixture.topic("in", 1);
    StreamServices streams = fixture.broker.streams();
    FakeConnection member = new FakeConnection("member");
    Plan plan = new Plan(List.of("in"), List.of(requests.getFirst().topic()), List.of(), "", "");
    Layout layout = new Layout(id, List.of("escrowmq"), 1, true);
    streams.open(new Open("app", Optional.of(new Open.Definition(layout, plan))));
    Take take =
        new Take("app", id, plan.version(), member.id(), Take.Wish.SHARE, 10_000, List.of());
    TaskRow row = streams.take(take, member).tasks().getFirst();
    TaskRow next =
        new TaskRow(
            row.name(),
            row.epoch(),
            row.commit() + 1,
            row.progress(),
            row.counts(),
            row.size(),
            row.stop(),
            row.skip());
    List<Commit.Output> outputs =
        requests.stream()
            .map(it ->
                new Commit.Output(
                    it.topic(),
                    false,
                    0,
                    "key",
                    0,
                    textOf(it).getBytes(UTF_8),
                    it.propertiesText()))
            .toList();
    return streams.commit(
        new Commit("app", id, List.of(new Commit.Task(next, List.of())), outputs, List.of()),
        member);
  }

  /** The rules for a saga's messages apply to the message that starts the saga. */
  private SendReceipt startSagaWithStep(SendRequest request) {
    return fixture.send(
        SagaDesk.TOPIC,
        "{\"saga\":\"s\",\"key\":\"k\",\"steps\":[{\"name\":\"%s\",\"command\":\"%s\"}]}"
            .formatted(request.topic(), textOf(request)));
  }

  private static String textOf(SendRequest request) {
    return UTF_8.decode(request.body().duplicate()).toString();
  }

  /** Returns the refusals of an outbox batch with one message. */
  private List<OutboxAppendResult.Refusal> relay(SendRequest request) {
    OutboxServices outboxes = fixture.broker.outboxes();
    OutboxLease lease = new OutboxLease("bank", 1, "relay");
    long sequence = get(outboxes.claim(lease)).sequence();
    OutboxBatch batch = new OutboxBatch(lease, sequence, Bytes.EMPTY, List.of(request));
    return get(outboxes.append(batch)) instanceof OutboxAppendResult.Refused refused
        ? refused.refusals()
        : List.of();
  }
}
