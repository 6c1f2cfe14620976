package io.escrowmq.checkpoints;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.LinkFeature;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.messages.DerivedMessageIds;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RepairKind;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.checkpoint.CheckpointBroker;
import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.CheckpointPendingException;
import io.escrowmq.inbox.checkpoint.CheckpointSession;
import io.escrowmq.inbox.checkpoint.CheckpointSession.State;
import io.escrowmq.inbox.checkpoint.Checkpointer;
import io.escrowmq.inbox.checkpoint.DerivedIds;
import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableOwner;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Restores and copies the database of a consumer, on a manual clock. A message's id is its text.
 */
final class CheckpointScenariosTest {

  private static final String GROUP = "bank";
  private static final QueueId QUEUE = new QueueId("credits", 0);
  private static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 10_911);
  private static final AtomicInteger NUMBERS = new AtomicInteger();

  private final ManualTimeSource time = new ManualTimeSource();
  private final InMemoryStorage storage =
      InMemoryStorage.openInline(
          StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
  private final ConsumerDatabase database = new ConsumerDatabase();
  private MessageBroker broker = startBroker();
  private Set<String> subscribed = Set.of(QUEUE.topic(), "fees");

  private record TestConnection(
      String id, InetSocketAddress remoteAddress, String clientDescription, boolean isOpen)
      implements ClientConnection {
    @Override
    public boolean push(ServerPush push) {
      return true;
    }
  }

  /** One process of the consumer. With tenants, capital letters belong to the tenant "upper". */
  private final class Instance {
    private final String id = "instance-" + NUMBERS.incrementAndGet();
    private final Map<String, DataSource> tenants;
    private final Checkpointer checkpointer;
    private CheckpointSession session;
    private long next = -1;
    private TableOwner cluster = new TableOwner("production", "mq1");

    Instance(ConsumerDatabase own) {
      this(Map.of("", own.source));
    }

    Instance(Map<String, DataSource> tenants) {
      this.tenants = tenants;
      checkpointer =
          new Checkpointer(
              GROUP,
              "broker-a",
              id,
              new CheckpointDatabase(TableSchema.DEFAULT, ProcessedRows.INBOX, () -> tenants),
              CheckpointScenariosTest.this::exchange,
              () -> cluster,
              time::nanos);
      session = checkpointer.newSession();
    }

    Instance connect(String clusterId, String address) {
      cluster = new TableOwner(clusterId, address);
      return this;
    }

    State poll() throws SQLException {
      if (!session.checkpoint() && session.state() == State.REWOUND) {
        session = checkpointer.newSession();
        next = -1;
        session.checkpoint();
      }
      return session.state();
    }

    /** Processes the new messages without reporting progress. */
    void process() throws SQLException {
      next = next < 0 ? broker.offsets().committed(GROUP, QUEUE, false).orElse(0) : next;
      PullRequest request =
          new PullRequest(
              new TestConnection(id, ADDRESS, id, true),
              id,
              GROUP,
              QUEUE,
              next,
              32,
              Integer.MAX_VALUE,
              OptionalLong.empty(),
              0,
              Optional.of(new Subscription(QUEUE.topic(), Subscription.TAG, Subscription.ALL, 0)),
              0);
      try (PullAnswer answer = broker.consuming().pull(request).toCompletableFuture().join()) {
        for (Message message : answer.messages()) {
          credit(SampleMessages.textOf(message));
        }
        next = answer.nextOffset();
        if (answer.status() == PullAnswer.Status.OFFSET_MOVED && next == request.offset()) {
          process();
        }
      }
    }

    private void credit(String text) throws SQLException {
      String tenant = tenants.size() == 1 ? "" : text.matches("[A-Z]") ? "upper" : "lower";
      try (Connection connection = Objects.requireNonNull(tenants.get(tenant)).getConnection()) {
        connection.setAutoCommit(false);
        CheckpointSession.Transaction transaction = session.begin(connection);
        Inbox.create()
            .once(
                connection,
                GROUP,
                text,
                new byte[0],
                it -> Sql.on(it).update("insert into ledger (entry) values (?)", text));
        transaction.verify(connection);
        connection.commit();
        transaction.committed(List.of(text));
      }
    }

    /** Sends one message for each letter, consumes the queue, and lets the checkpoint catch up. */
    Instance consume(String letters) throws SQLException {
      send(letters);
      assertThat(poll()).isEqualTo(State.OPEN);
      next = -1;
      process();
      assertThat(session.checkpoint()).isTrue();
      broker.offsets().commit(GROUP, QUEUE, next);
      time.advance(Duration.ofSeconds(2));
      assertThat(session.checkpoint()).isTrue();
      return this;
    }
  }

  private MessageBroker startBroker() {
    MessageBroker started =
        MessageBroker.start(
            BrokerSettings.DEFAULT,
            storage,
            new BrokerRuntime(time, (_, _) -> () -> {}, Runnable::run),
            () -> {},
            LinkFeature.Factory.NONE);
    started.advertise(ADDRESS);
    started.topics().createOrUpdate(TopicConfig.of(QUEUE.topic(), 1));
    return started;
  }

  private void restartBroker() {
    broker.close();
    broker = startBroker();
  }

  @AfterEach
  void close() {
    broker.close();
    storage.close();
  }

  private CheckpointBroker.Response exchange(CheckpointBroker.Request request) {
    CheckpointBroker.Checkpoint own = request.checkpoint();
    CheckpointResponse response =
        broker
            .offsets()
            .checkpoint(
                new CheckpointRequest(
                    GROUP,
                    subscribed,
                    "broker-a",
                    request.tenant(),
                    request.database(),
                    request.member(),
                    CheckpointRequest.Action.valueOf(request.action().name()),
                    new InboxCheckpoint(own.epoch(), own.sequence(), own.id(), own.positions()),
                    request.inboxCleaned(),
                    request.lastProcessedMs(),
                    "",
                    CheckpointRequest.NO_REBUILDS));
    return new CheckpointBroker.Response(
        CheckpointBroker.Status.valueOf(response.status().name()),
        response.epoch(),
        response.returnedAtMs(),
        response
            .next()
            .map(it ->
                new CheckpointBroker.Checkpoint(
                    it.epoch(), it.sequence(), it.id(), it.positions())));
  }

  private void send(String letters) {
    send(QUEUE, letters);
  }

  private void send(QueueId queue, String letters) {
    letters.chars().mapToObj(Character::toString).forEach(text -> send(queue, "", text));
  }

  private void send(QueueId queue, String properties, String text) {
    broker
        .sending()
        .send(
            new SendRequestBuilder(queue.topic())
                .queue(queue.queue())
                .sender("payer", "", ADDRESS, time.nowMs())
                .contents(properties, StandardCharsets.UTF_8.encode(text))
                .build())
        .toCompletableFuture()
        .join();
  }

  private void reset(long offset) {
    broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, offset));
  }

  private void sendAndGiveUp(String letter) {
    send(letter);
    sendBackLast(-1);
  }

  private void sendBackLast(int delayLevel) {
    long offset = storage.log().bounds(QUEUE).max() - 1;
    long position = broker.offsets().look(QUEUE, offset, 1).getFirst().position();
    broker
        .sending()
        .sendBack(new SendBackRequest(GROUP, position, "", delayLevel, OptionalInt.empty()))
        .toCompletableFuture()
        .join();
    broker.offsets().commit(GROUP, QUEUE, offset + 1);
  }

  private void changeDeadLetter(DeadLetterChange.Operation operation) {
    DeadLetterDesk.Order order =
        new DeadLetterDesk.Order(
            GROUP, List.of(new DeadLetterDesk.Letter(0, 0)), false, "ann", "settled");
    BrokerAdmin.of(broker).deadLetters().change(new DeadLetterChange(order, operation, false));
  }

  private RecoveryEvent event() {
    List<RecoveryEvent> events = BrokerAdmin.of(broker).recovery().list();
    assertThat(events).hasSize(1);
    return events.getFirst();
  }

  private void assertReported(String reason) {
    assertThat(event().unrepaired()).singleElement().asString().contains(reason);
  }

  @Test
  void anIdleGroupReturnsOnceAllInstancesHaveNoticed() throws SQLException {
    Instance first = new Instance(database).consume("ab");
    Instance second = new Instance(database);
    assertThat(List.of(second.poll(), first.poll(), second.poll()))
        .containsExactly(State.WAITING, State.OPEN, State.OPEN);
    List<String> backup = database.backUp();
    first.consume("cd");
    database.restore(backup);

    assertThat(first.poll()).isEqualTo(State.WAITING);
    second.consume("e");

    assertThat(database.entries()).isEqualTo("abcde");
    assertThat(event().state()).isEqualTo(RecoveryEvent.State.DETECTED); // no outbox
    assertThat(event().repaired()).containsEntry(RepairKind.MESSAGES_REREAD, 2L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noCreditOvertakesALostOne(boolean checkpointLost) throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    send("b");
    instance.process();
    if (checkpointLost) {
      instance.consume("");
    }
    database.restore(backup);
    send("c");

    assertThatThrownBy(instance::process).isInstanceOf(CheckpointPendingException.class);
    assertThat(instance.session.checkpoint()).isFalse();
    instance.consume("");

    assertThat(database.entries()).isEqualTo("abc");
    assertThat(event().kind()).isEqualTo(RecoveryKind.RECEIVER_REWOUND);
  }

  @Test
  void aNewInstanceReturnsTheGroupWhenTheOldOneHasTimedOut() throws SQLException {
    Instance crashed = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    crashed.consume("b");
    database.restore(backup);
    Instance successor = new Instance(database);

    assertThat(successor.poll()).isEqualTo(State.WAITING);
    time.advance(Duration.ofSeconds(10));
    successor.consume("c").checkpointer.leave();
    new Instance(database).consume("d");

    assertThat(database.entries()).isEqualTo("abcd");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyIsRefusedEvenIfItReachesARestartedBrokerFirst(boolean outdated) throws SQLException {
    Instance production = new Instance(database).consume("a");
    ConsumerDatabase copy = new ConsumerDatabase();
    copy.restore(database.backUp());
    production.consume(outdated ? "b" : "");
    restartBroker();
    Instance staging = new Instance(copy);

    for (int round = 0; round < 3; round++) {
      assertThat(staging.poll()).isNotEqualTo(State.OPEN);
      assertThat(production.session.checkpoint()).isTrue();
    }

    assertThat(staging.poll()).isEqualTo(State.COPY);
    assertThat(event().kind()).isEqualTo(RecoveryKind.COPY_REFUSED);
    assertThat(broker.offsets().committed(GROUP, QUEUE, false)).hasValue(outdated ? 2 : 1);
  }

  @Test
  void skippedAndPurgedMessagesStaySkippedAcrossARestart() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    instance.consume("b");
    send("x");
    reset(3);
    sendAndGiveUp("y");
    changeDeadLetter(new DeadLetterChange.Purge());
    instance.consume("c");
    database.restore(backup);

    instance.poll();
    restartBroker();
    instance.consume("");

    assertThat(database.entries()).isEqualTo("abc");
  }

  @Test
  void skippedRetriesAndMessagesAreNeitherCreditedNorShownAsConsumed() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    send("x");
    sendBackLast(1);
    send("y");
    reset(3);
    instance.consume("b");
    database.restore(backup);

    instance.consume("");

    assertThat(database.entries()).isEqualTo("ab");
    assertThat(broker.offsets().look(QUEUE, 0, 4))
        .map(it -> broker.operations().messageAdmin().courses(it).getFirst().state())
        .containsExactly(
            MessageDesk.State.CONSUMED,
            MessageDesk.State.SKIPPED,
            MessageDesk.State.SKIPPED,
            MessageDesk.State.CONSUMED);
  }

  @Test
  void aMessageThatWasSkippedAfterAResetIsNotCredited() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    sendAndGiveUp("x");
    reset(1);
    assertThat(BrokerAdmin.of(broker).groups().skip(GROUP, QUEUE, 1, false)).isTrue();
    instance.consume("b");
    database.restore(backup);

    instance.consume("");

    assertThat(database.entries()).isEqualTo("ab");
  }

  @Test
  void aDeadLetterIsNotCreditedBecauseItMayHaveBeenRefunded() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    sendAndGiveUp("x");
    instance.consume("b");
    database.restore(backup);

    instance.consume("");

    assertThat(database.entries()).isEqualTo("ab");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeadLetterThatWasCreditedAfterAResetIsCreditedAgain(boolean purged) throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    sendAndGiveUp("x");
    reset(1);
    instance.consume("b");
    if (purged) {
      changeDeadLetter(new DeadLetterChange.Purge());
    }
    database.restore(backup);

    instance.consume("");

    assertThat(database.entries()).isEqualTo("axb");
  }

  @Test
  void aMessageThatFailedAfterAResetIsNotCreditedWhileAHandlerHasItsLetter() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    sendAndGiveUp("x");
    reset(1);
    instance.consume("");
    sendBackLast(-1);
    BrokerAdmin.of(broker).groups().ensureExists(GROUP + "-dead-letters");
    database.restore(backup);
    instance.consume("b");
    assertThat(database.entries()).isEqualTo("ab");
  }

  @Test
  void anIdWithTwoBodiesAndAPurgedDeadLetterIsListed() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    String sameId = MessageProperties.format(Map.of(MessageProperties.UNIQUE_KEY, "derived"));
    send(QUEUE, sameId, "x");
    instance.consume("");
    send(QUEUE, sameId, "y");
    sendBackLast(-1);
    changeDeadLetter(new DeadLetterChange.Purge());
    database.restore(backup);

    instance.consume("b");

    assertThat(database.entries()).isEqualTo("ab");
    assertThat(event().unresolvedMessages()).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLateCommitDoesNotUndoAReturn(boolean afterProgress) throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    instance.consume("b".repeat(40)).consume("c");
    database.restore(backup);
    assertThat(instance.poll()).isEqualTo(State.OPEN);
    if (afterProgress) {
      instance.consume("");
    }

    broker.offsets().commit(GROUP, QUEUE, 42);
    instance.consume("").consume("");

    assertThat(database.entries()).isEqualTo("abc");
    assertThat(broker.offsets().committed(GROUP, QUEUE, false)).hasValue(42);
  }

  @Test
  void aSkipOfMessagesThatWereAlreadyReadIsReported() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    instance.consume("b");
    reset(0);
    reset(2);
    database.restore(backup);

    instance.consume("c");

    assertThat(database.entries()).isEqualTo("ac");
    assertReported("back and then forward");
  }

  @ParameterizedTest
  @ValueSource(strings = {"shrunk", "deleted", "unsubscribed"})
  void aQueueThatTheGroupNoLongerReadsIsReported(String change) throws SQLException {
    QueueId fees = new QueueId("fees", 1);
    broker.topics().createOrUpdate(TopicConfig.of("fees", 2));
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    send(fees, "f");
    broker.offsets().commit(GROUP, fees, 1);
    instance.consume("b");
    switch (change) {
      case "shrunk" -> {
        StoreWrites.atomic(storage, new Mutation.Trim(fees, 1));
        broker.topics().createOrUpdate(TopicConfig.of("fees", 1));
      }
      case "deleted" -> broker.topics().delete("fees");
      default -> subscribed = Set.of(QUEUE.topic());
    }
    database.restore(backup);

    instance.consume("");

    assertThat(database.entries()).isEqualTo("ab");
    assertReported("no longer reads all queues of topic fees");
  }

  @Test
  void aGroupThatWasDeletedAndCreatedAgainReturns() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    broker.operations().groups().delete(GROUP, true);
    instance.consume("b");
    assertThat(BrokerAdmin.of(broker).recovery().list()).isEmpty();
    database.restore(backup);

    instance.consume("c");

    assertThat(database.entries()).isEqualTo("abc");
    assertThat(event().state()).isEqualTo(RecoveryEvent.State.DETECTED); // no outbox
  }

  @Test
  void aSkipThatWasRevokedAfterTheBackupIsReadAgain() throws SQLException {
    Instance instance = new Instance(database).consume("a");
    send("x");
    reset(2);
    instance.consume("b");
    List<String> backup = database.backUp();
    reset(1);
    instance.consume("");
    database.restore(backup);

    instance.consume("");

    assertThat(database.entries()).isEqualTo("abx");
  }

  @Test
  void aBackupFromBeforeTheFirstCheckpointIsRepairedFromThereOn() throws SQLException {
    List<String> backup = database.backUp();
    send("x");
    broker.offsets().commit(GROUP, QUEUE, 1);
    Instance instance = new Instance(database).consume("ab");
    database.restore(backup);

    instance.consume("c");

    assertThat(database.entries()).isEqualTo("abc");
    assertReported("older than the group's first checkpoint");
  }

  @Test
  void aDeletedCheckpointStartsNoReplay() throws SQLException {
    Instance instance = new Instance(database).consume("ab");
    time.advance(Duration.ofDays(1));
    database.execute(
        "delete from escrow_inbox_checkpoint; delete from escrow_inbox where message_key = 'a'; update escrow_inbox set processed_at_ms = "
            + time.nowMs());

    instance.consume("c");

    assertThat(database.entries()).isEqualTo("abc");
    assertReported("no checkpoint");
  }

  @ParameterizedTest
  @CsvSource({"true, ad, inbox was cleaned", "false, acd, no longer has all messages"})
  void aGapBeyondTheInboxOrTheRetentionIsReported(boolean cleaned, String entries, String reason)
      throws SQLException {
    Instance instance = new Instance(database).consume("a");
    List<String> backup = database.backUp();
    instance.consume("bc");
    database.restore(backup);
    if (cleaned) {
      database.execute("delete from escrow_inbox");
    } else {
      StoreWrites.atomic(storage, new Mutation.Trim(QUEUE, 2));
    }

    instance.consume("d");

    assertThat(database.entries()).isEqualTo(entries);
    assertReported(reason);
  }

  @Test
  void oneTenantFailsAndIsRestoredWhileTheOtherContinues() throws SQLException {
    ConsumerDatabase upper = new ConsumerDatabase();
    Instance instance =
        new Instance(Map.of("lower", database.source, "upper", upper.source)).consume("aA");
    List<String> backup = upper.backUp();
    instance.consume("Bb");
    upper.execute("drop all objects");
    instance.consume("c");
    assertThat(instance.session.failedTenant()).get().asString().startsWith("tenant upper");
    upper.restore(backup);

    instance.consume("C");

    assertThat(List.of(database.entries(), upper.entries())).containsExactly("abc", "ABC");
  }

  @ParameterizedTest
  @ValueSource(strings = {"staging", "test"})
  void aListenerOfAnotherClusterIsRefusedAndChangesNothing(String address) throws SQLException {
    new Instance(database).consume("a").checkpointer.leave();
    List<String> before = database.backUp();
    Instance stray = new Instance(database).connect("other", address);
    send("x");

    assertThatThrownBy(stray::poll).hasMessageContaining("table move inbox --to other");

    assertThatThrownBy(stray::process).isInstanceOf(CheckpointPendingException.class);
    assertThat(database.backUp()).isEqualTo(before);
  }

  @Test
  void aRunningListenerStopsWhenItReachesAnotherCluster() throws SQLException {
    Instance instance = new Instance(database).consume("a").connect("other", "staging");
    send("x");

    assertThatThrownBy(instance::poll).hasMessageContaining("belongs to the cluster production");
    assertThatThrownBy(instance::process).isInstanceOf(CheckpointPendingException.class);
  }

  @Test
  void aClusterThatReplacesTheOwnerTakesTheInbox() throws SQLException {
    Instance instance = new Instance(database).consume("a").connect("recreated", "mq1");
    assertThat(instance.poll()).isEqualTo(State.WAITING);
    time.advance(Duration.ofSeconds(4));

    instance.consume("b");

    assertThatThrownBy(new Instance(database).connect("other", "staging")::poll)
        .hasMessageContaining("belongs to the cluster recreated");
  }

  @Test
  void aRunningOwnerKeepsItsInboxFromAClusterWithTheSameAddress() throws SQLException {
    Instance owner = new Instance(database).consume("a");
    Instance stray = new Instance(database).connect("other", "mq1");
    assertThat(stray.poll()).isEqualTo(State.WAITING);

    assertThat(owner.poll()).isEqualTo(State.OPEN);

    for (int attempt = 0; attempt < 3; attempt++) {
      time.advance(Duration.ofMinutes(1));
      assertThatThrownBy(stray::poll).hasMessageContaining("belongs to the cluster production");
    }
  }

  @Test
  void aBackupWithoutAnOwnerKeepsItsCheckpointAndIsClaimed() throws SQLException {
    Instance instance = new Instance(database).consume("ab");
    database.execute("delete from escrow_inbox_checkpoint where tenant = 'owner'");
    List<String> backup = database.backUp();
    instance.consume("cd");
    database.restore(backup);

    instance.consume("e");

    assertThat(database.entries()).isEqualTo("abcde");
    assertThat(event().repaired()).containsEntry(RepairKind.MESSAGES_REREAD, 2L);
    assertThat(ownerRows()).containsExactly("- - owner 0 2 0 - production@mq1");
  }

  @Test
  void aStoredOwnerWithATakeoverRequestKeepsItsFormat() throws SQLException {
    database.execute(
        "insert into escrow_inbox_checkpoint values ('-', '-', 'owner', 0, 7, 0, X'2D', 'production@mq1')");

    assertThatThrownBy(new Instance(database).connect("other", "staging")::poll)
        .hasMessageContaining("belongs to the cluster production");
    new Instance(database).consume("a");

    assertThat(ownerRows()).containsExactly("- - owner 0 8 0 - production@mq1");
  }

  private List<String> ownerRows() {
    return database.run(sql ->
        sql.texts(
            "select concat_ws(' ', consumer_group, broker_name, tenant, epoch, sequence_no, checkpoint_id, utf8tostring(positions), message_key) from escrow_inbox_checkpoint where tenant not like '/%'"));
  }

  @Test
  void theServersOfTestsShareAnInbox() throws SQLException {
    new Instance(database)
        .connect("first", "test")
        .consume("a")
        .connect("second", "test")
        .consume("b");

    assertThat(database.entries()).isEqualTo("ab");
  }

  @Test
  void derivedIdsNeverChange() {
    assertThat(DerivedIds.of("bank", "", "A1", "next", 0))
        .isEqualTo("F0DE21ED8B77C159D45E24D0CE0EEEF4")
        .matches(DerivedMessageIds::isDerived);
  }
}
