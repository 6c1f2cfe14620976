package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests sending when a response is late, missing or an error. */
@Timeout(60)
final class SendingTest {

  private static final Outgoing ORDER = Outgoing.to("orders", "one coffee");

  /** Longer than the client's minimum interval between two attempts to connect. */
  private static final Duration RECONNECT_INTERVAL = Duration.ofMillis(100);

  private static final Duration ATTEMPT_TIMEOUT =
      Duration.ofMillis(OutboundRequest.DEFAULT_TIMEOUT_MS);
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(1_200);

  private final ManualClock clock = new ManualClock();
  private ScriptedServer server;
  private ScriptedServer other;
  private EscrowClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer();
    other = new ScriptedServer();
    client = clientOf(server).start();
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    server.close();
    other.close();
  }

  private static ClientException failureOf(CompletableFuture<?> send) {
    return ClientFutures.failureOf(
        Objects.requireNonNull(send.handle((sent, failure) -> failure).join(), "it succeeded"));
  }

  private EscrowClient.Builder clientOf(ScriptedServer nameServer) {
    return EscrowClient.at(nameServer.address()).clock(clock);
  }

  /**
   * Returns a client with a short timeout. The route is fetched in advance, because the timeout of
   * a route lookup runs in real time.
   */
  private EscrowClient impatient() {
    EscrowClient own = clientOf(server).timeout(SHORT_TIMEOUT).start();
    own.clientContext().topicRouteCache().of(ORDER.topic()).join();
    return own;
  }

  /** Closes the request's connection, and lets the client connect again. */
  private void hangUp(ScriptedServer.ReceivedRequest request) throws IOException {
    request.hangUp();
    clock.advance(RECONNECT_INTERVAL);
  }

  /** Waits for the next request, and returns the server that has received it. */
  private ScriptedServer chosen() {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> server.waiting() + other.waiting() > 0);
    return server.waiting() > 0 ? server : other;
  }

  @Test
  void afterALostConnectionTheSameBrokerGetsTheSameMessageAsARepetition() throws Exception {
    server.routesTo(Map.of("a", server, "b", other));
    CompletableFuture<Sent> sent = client.sendAsync(ORDER);
    ScriptedServer broker = chosen();
    ScriptedServer.ReceivedRequest first = broker.next();
    hangUp(first);
    ScriptedServer.ReceivedRequest second = broker.next();
    second.stored(7);

    assertThat(sent.join().offset()).isEqualTo(7);
    assertThat(first.field("repeated")).isEqualTo("false");
    assertThat(second.field("repeated")).isEqualTo("true");
    assertThat(second.field("properties"))
        .isEqualTo(first.field("properties"))
        .contains(sent.join().id());
    assertThat(second.field("bornTimestamp")).isEqualTo(first.field("bornTimestamp"));
    assertThat(server.waiting() + other.waiting()).isZero();
  }

  @Test
  void aRefusalThatLeavesTheOutcomeOpenBindsToTheBrokerToo() throws Exception {
    server.routesTo(Map.of("a", server, "b", other));
    CompletableFuture<Sent> sent = client.sendAsync(ORDER);
    ScriptedServer broker = chosen();
    broker.next().answer(ProtocolCodes.NOT_SERVING);
    broker.next().answer(ProtocolCodes.BUSY);
    ScriptedServer.ReceivedRequest third = broker.next();
    third.stored(0);

    assertThat(third.field("repeated")).isEqualTo("true");
    assertThat(sent.join().broker()).isEqualTo(broker.equals(server) ? "a" : "b");
  }

  @Test
  void whatSurelyWasNotStoredGoesToAnotherBroker() throws Exception {
    server.routesTo(Map.of("a", server, "b", other));
    CompletableFuture<Sent> sent = client.sendAsync(ORDER);
    ScriptedServer full = chosen();
    while (chosen().equals(full)) {
      full.next().answer(ProtocolCodes.NOT_SERVING, "stored", "false");
    }
    ScriptedServer.ReceivedRequest elsewhere = chosen().next();
    elsewhere.stored(3);

    assertThat(elsewhere.field("repeated")).isEqualTo("false");
    assertThat(sent.join().offset()).isEqualTo(3);
  }

  @Test
  void aBrokerThatFallsSilentIsFollowedToItsNewServer() throws Exception {
    CompletableFuture<Sent> sent = client.sendAsync(ORDER);
    server.next(ProtocolCodes.SEND);
    server.routesTo(Map.of("a", other));
    clock.advance(Duration.ofSeconds(1));
    ScriptedServer.ReceivedRequest again = other.next();
    again.stored(1);

    assertThat(again.field("repeated")).isEqualTo("true");
    assertThat(sent.join().broker()).isEqualTo("a");
  }

  @Test
  void aTryDoesNotUseUpTheTimeOut() throws Exception {
    try (EscrowClient own = clientOf(other).start()) {
      other.routesTo(Map.of("a", server));
      CompletableFuture<Sent> sent = own.sendAsync(ORDER);
      ScriptedServer.ReceivedRequest unanswered = server.next();
      clock.advance(ATTEMPT_TIMEOUT);
      ScriptedServer.ReceivedRequest again = server.next();
      again.stored(1);

      assertThat(again.from()).as("a new connection").isNotEqualTo(unanswered.from());
      assertThat(sent.join().offset()).isOne();
    }
  }

  @Test
  void aRefusalIsFinalAndChangesNothingUnlessAnEarlierTryMayHave() throws Exception {
    CompletableFuture<Sent> refused = client.sendAsync(ORDER);
    server.next().answer(16);
    assertThat(failureOf(refused).kind()).isEqualTo(ClientException.Kind.REFUSED);

    CompletableFuture<Sent> doubtful = client.sendAsync(ORDER);
    hangUp(server.next());
    server.next().answer(16);
    assertThat(failureOf(doubtful).kind()).isEqualTo(ClientException.Kind.OUTCOME_UNKNOWN);
    assertThat(failureOf(doubtful)).hasMessageContainingAll("orders", server.address(), "code 16");
  }

  @Test
  void orderedSendsFollowATopicThatWasRecreatedWithFewerQueues() throws Exception {
    CompletableFuture<Sent> first = client.sendAsync(ORDER.orderedBy("a"));
    CompletableFuture<Sent> second = client.sendAsync(ORDER.orderedBy("a"));
    ScriptedServer.ReceivedRequest stale = server.next();
    server.hasQueues(1);
    stale.answer(ProtocolCodes.INVALID_PARAMETER);
    ScriptedServer.ReceivedRequest resent = server.next();
    resent.stored(0);
    ScriptedServer.ReceivedRequest following = server.next();
    following.stored(1);

    assertThat(List.of(stale, resent, following))
        .extracting(it -> it.field("queueId"))
        .containsExactly("1", "0", "0");
    assertThat(resent.field("properties")).isEqualTo(stale.field("properties"));
    assertThat(first.join().offset()).isZero();
    assertThat(second.join().offset()).isEqualTo(1);
  }

  @Test
  void anInvalidSendIsNotRepeatedIfTheRouteIsCurrent() throws Exception {
    CompletableFuture<Sent> sent = client.sendAsync(ORDER.orderedBy("a"));
    server.next().answer(ProtocolCodes.INVALID_PARAMETER);

    assertThat(failureOf(sent).kind()).isEqualTo(ClientException.Kind.REFUSED);
    assertThat(server.waiting()).isZero();
  }

  @Test
  void aSendThatMayBeStoredIsNotMovedToAnotherQueue() throws Exception {
    CompletableFuture<Sent> sent = client.sendAsync(ORDER.orderedBy("a"));
    hangUp(server.next());
    ScriptedServer.ReceivedRequest repeated = server.next();
    server.hasQueues(1);
    repeated.answer(ProtocolCodes.INVALID_PARAMETER);

    assertThat(failureOf(sent).kind()).isEqualTo(ClientException.Kind.OUTCOME_UNKNOWN);
    assertThat(server.waiting()).isZero();
  }

  @Test
  void aRefusedTransactionRefreshesTheRoute() throws Exception {
    Transaction transaction = client.transactions("shop", key -> Outcome.UNKNOWN).begin("t-1");
    CompletableFuture<Void> added =
        CompletableFuture.runAsync(() -> transaction.send(ORDER.orderedBy("a")));
    ScriptedServer.ReceivedRequest stale = server.next();
    server.hasQueues(1);
    stale.answer(ProtocolCodes.INVALID_PARAMETER);

    assertThat(failureOf(added).kind()).isEqualTo(ClientException.Kind.REFUSED);
    Awaitility.await().until(() -> new Wire(client).writeQueues(ORDER.topic()).join().size() == 1);
  }

  @Test
  void aPausedBrokerGetsNothingSoNothingIsInDoubt() throws Exception {
    other.silent(true);
    server.routesTo(Map.of("a", other));
    try (EscrowClient own = impatient()) {
      CompletableFuture<Sent> sent = own.sendAsync(ORDER);
      other.awaitIgnoredRequest();
      clock.advance(SHORT_TIMEOUT);
      assertThat(failureOf(sent).kind()).isEqualTo(ClientException.Kind.UNAVAILABLE);
      assertThat(other.waiting()).isZero();
    }
  }

  @Test
  void aNameServerThatIsAwayIsPassedOverAndNamedIfThereIsNoOther() throws Exception {
    other.close();
    try (EscrowClient both =
            EscrowClient.at(other.address() + " , " + server.address() + ";").start();
        EscrowClient lonely = EscrowClient.at(other.address()).timeout(SHORT_TIMEOUT).start()) {
      CompletableFuture<Sent> sent = both.sendAsync(ORDER);
      server.next().stored(5);

      assertThat(sent.join().offset()).isEqualTo(5);
      assertThatThrownBy(() -> lonely.send(ORDER))
          .isInstanceOfSatisfying(
              ClientException.class,
              failure -> assertThat(failure.kind()).isEqualTo(ClientException.Kind.UNAVAILABLE))
          .hasMessageContainingAll(other.address(), "refused");
    }
  }

  @Test
  void oneMessageOfAnOrderingKeyIsUnansweredAtATime() throws Exception {
    List<CompletableFuture<Sent>> all = new ArrayList<>();
    for (String body : List.of("1", "2")) {
      all.add(client.sendAsync(Outgoing.to("orders", body).orderedBy("ann")));
    }
    ScriptedServer.ReceivedRequest first = server.next();
    all.add(client.sendAsync(Outgoing.to("orders", "of bob").orderedBy("bob")));
    ScriptedServer.ReceivedRequest unrelated = server.next();
    unrelated.stored(0);
    first.answer(ProtocolCodes.BUSY);
    ScriptedServer.ReceivedRequest again = server.next();
    again.stored(0);
    ScriptedServer.ReceivedRequest second = server.next();
    second.stored(1);

    assertThat(Stream.of(first, unrelated, again, second).map(ScriptedServer.ReceivedRequest::text))
        .containsExactly("1", "of bob", "1", "2");
    assertThat(second.field("queueId")).isEqualTo("" + Math.abs("ann".hashCode() % 2));
    all.forEach(CompletableFuture::join);
  }

  @Test
  void nothingOvertakesAMessageThatFailed() throws Exception {
    Outgoing ordered = ORDER.orderedBy("ann");
    List<CompletableFuture<Sent>> all =
        Stream.generate(() -> client.sendAsync(ordered)).limit(8_192).toList();

    server.next().answer(16);
    assertThat(failureOf(all.get(8_191)))
        .hasMessageContaining("an earlier message with the same ordering key failed");
    assertThat(server.waiting()).isZero();

    client.resumeKey("orders", "ann");
    CompletableFuture<Sent> afterwards = client.sendAsync(ordered);
    server.next().stored(0);
    assertThat(afterwards.join().offset()).isZero();
  }

  @Test
  void aCallbackThatWaitsHoldsUpNoAnswer() throws Exception {
    CompletableFuture<Sent> second =
        client.sendAsync(ORDER).thenApply(first -> client.send(Outgoing.to("orders", "more")));
    server.next().stored(0);
    server.next().stored(1);

    assertThat(second.join().offset()).isOne();
  }

  @Test
  void anInterruptedSenderLeavesTheConnectionToTheOthers() throws Exception {
    CompletableFuture<ClientException.Kind> told = new CompletableFuture<>();
    Thread sender =
        new Thread(() -> {
          try {
            client.send(ORDER);
          } catch (ClientException e) {
            told.complete(Thread.currentThread().isInterrupted() ? e.kind() : null);
          }
        });
    sender.start();
    ScriptedServer.ReceivedRequest first = server.next();
    sender.interrupt();
    assertThat(told.join()).isEqualTo(ClientException.Kind.OUTCOME_UNKNOWN);

    CompletableFuture<Sent> next = client.sendAsync(ORDER);
    ScriptedServer.ReceivedRequest second = server.next();
    first.stored(0);
    second.stored(1);
    assertThat(second.from()).isEqualTo(first.from());
    assertThat(next.join().offset()).isOne();
  }

  @Test
  void eachOfSeveralHasItsOwnOutcome() throws Exception {
    CompletableFuture<List<CompletableFuture<Sent>>> ended =
        CompletableFuture.supplyAsync(() ->
            client.sendEach(List.of(Outgoing.to("orders", "good"), Outgoing.to("orders", "bad"))));
    for (ScriptedServer.ReceivedRequest one : List.of(server.next(), server.next())) {
      one.answer(
          one.text().equals("good") ? ProtocolCodes.SUCCESS : 13,
          "queueId",
          "1",
          "queueOffset",
          "4");
    }

    assertThat(ended.join().get(0).join().queue()).isOne();
    assertThat(failureOf(ended.join().get(1)).kind()).isEqualTo(ClientException.Kind.REFUSED);
  }

  @Test
  void anInterruptedThreadGetsTheOutcomeOfEachOfSeveral() {
    Thread.currentThread().interrupt();
    List<Outgoing> two = List.of(ORDER.orderedBy("ann"), ORDER.orderedBy("ann"));
    List<CompletableFuture<Sent>> ended = client.sendEach(two);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(ended)
        .extracting(it -> failureOf(it).kind())
        .containsOnly(ClientException.Kind.UNAVAILABLE);
    assertThat(server.waiting()).isZero();
  }

  @Test
  void shortTimeOutsAddUpToADeadConnection() throws Exception {
    try (EscrowClient own = impatient()) {
      CompletableFuture<Sent> sent = own.sendAsync(ORDER);
      Socket silent = server.next().from();
      clock.advance(SHORT_TIMEOUT);

      assertThat(failureOf(sent).kind()).isEqualTo(ClientException.Kind.OUTCOME_UNKNOWN);
      clock.advance(ATTEMPT_TIMEOUT.minus(SHORT_TIMEOUT));
      Awaitility.await("the connection to end").until(silent::isClosed);
    }
  }

  @Test
  void anErrorOfTheEventsHoldsUpNothing() throws Exception {
    ClientEvents broken =
        new ClientEvents() {
          @Override
          public void sent(String topic, long nanos) {
            throw new NoClassDefFoundError("metrics");
          }
        };
    try (EscrowClient own = clientOf(server).events(broken).start()) {
      CompletableFuture<Sent> sent = own.sendAsync(ORDER);
      server.next().stored(9);
      assertThat(sent.join().offset()).isEqualTo(9);
    }
  }

  @Test
  void whoFindsItsKeyInUseDoesNotRollBackTheTransactionOfAnother() throws Exception {
    try (EscrowClient own = clientOf(server).transactions("shop", key -> Outcome.UNKNOWN).start()) {
      Transaction transaction = own.begin("t-1");
      CompletableFuture<Void> added = CompletableFuture.runAsync(() -> transaction.send(ORDER));
      server.next().answer(ProtocolCodes.KEY_USED);
      assertThat(failureOf(added).kind()).isEqualTo(ClientException.Kind.CONFLICT);

      transaction.rollback();
      assertThat(server.waiting()).isZero();
    }
  }

  @Test
  void closingWaitsForWhatIsUnanswered() throws Exception {
    CompletableFuture<Sent> sent = client.sendAsync(ORDER);
    ScriptedServer.ReceivedRequest asked = server.next();
    Thread closing = new Thread(client::close);
    closing.start();
    Awaitility.await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);

    assertThatThrownBy(() -> client.send(ORDER)).isInstanceOf(IllegalStateException.class);
    asked.stored(2);
    closing.join();
    assertThat(sent.join().offset()).isEqualTo(2);
  }

  @Test
  void closingInAHurryFailsWhatIsUnanswered() throws Exception {
    CompletableFuture<Sent> sent = client.sendAsync(ORDER);
    server.next(ProtocolCodes.SEND);
    Thread.currentThread().interrupt();
    client.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(failureOf(sent).kind()).isEqualTo(ClientException.Kind.OUTCOME_UNKNOWN);
  }

  @Test
  void messagesOfATransactionTravelTogetherAndItsCommitNamesThem() throws Exception {
    try (EscrowClient own = clientOf(server).transactions("shop", key -> Outcome.UNKNOWN).start()) {
      Transaction transaction = own.begin("t-1");
      CompletableFuture<Void> done =
          CompletableFuture.runAsync(() -> {
            transaction.sendAll(List.of(ORDER, ORDER, ORDER));
            transaction.commit();
          });
      for (ScriptedServer.ReceivedRequest add :
          List.of(server.next(), server.next(), server.next())) {
        assertThat(add.field("transactionKey")).isEqualTo("t-1");
        add.answer(ProtocolCodes.SUCCESS, "transactionId", "x");
      }
      hangUp(server.next(ProtocolCodes.DECIDE_TRANSACTION));
      ScriptedServer.ReceivedRequest commit = server.next(ProtocolCodes.DECIDE_TRANSACTION);
      commit.answer(ProtocolCodes.TRANSACTION_CONFLICT);

      assertThat(commit.field("messages")).isEqualTo("0-2");
      assertThat(failureOf(done).kind()).isEqualTo(ClientException.Kind.CONFLICT);
    }
  }

  @Test
  void aRollbackFindsTheMessagesThatCameBehindARefusedOne() throws Exception {
    Transaction transaction = client.transactions("shop", key -> Outcome.UNKNOWN).begin("t-1");
    CompletableFuture<Void> added =
        CompletableFuture.runAsync(() -> transaction.sendAll(List.of(ORDER, ORDER)));
    server.next().answer(ProtocolCodes.MESSAGE_ILLEGAL);
    server.next().answer(ProtocolCodes.SUCCESS, "transactionId", "x");
    assertThat(failureOf(added).kind()).isEqualTo(ClientException.Kind.REFUSED);

    Future<?> told = transaction.rollbackAsync();

    ScriptedServer.ReceivedRequest rollback = server.next(ProtocolCodes.DECIDE_TRANSACTION);
    rollback.answer(ProtocolCodes.SUCCESS);
    told.get();
    assertThat(rollback.frame().fields())
        .containsEntry("transactionId", "x")
        .containsEntry("decision", "ROLLBACK");
  }

  @Test
  void aTransactionThatLacksAMessageCannotCommit() throws Exception {
    try (EscrowClient own = clientOf(server).transactions("shop", key -> Outcome.UNKNOWN).start()) {
      Transaction transaction = own.begin("t-1");
      CompletableFuture<Void> added = CompletableFuture.runAsync(() -> transaction.send(ORDER));
      server.next().answer(ProtocolCodes.SYSTEM_ERROR);
      assertThat(failureOf(added).kind()).isEqualTo(ClientException.Kind.OUTCOME_UNKNOWN);
      assertThatThrownBy(transaction::commit).hasMessageContaining("can only be rolled back");

      CompletableFuture<Void> ended = CompletableFuture.runAsync(transaction::rollback);
      server
          .next(ProtocolCodes.OPEN_TRANSACTION)
          .answer(ProtocolCodes.SUCCESS, "transactionId", "x");
      ScriptedServer.ReceivedRequest decision = server.next();
      decision.answer(ProtocolCodes.SUCCESS);
      ended.join();
      assertThat(decision.field("decision")).isEqualTo("ROLLBACK");
    }
    assertThatThrownBy(() -> client.begin("t-2")).hasMessageContaining("transactions(group");
  }
}
