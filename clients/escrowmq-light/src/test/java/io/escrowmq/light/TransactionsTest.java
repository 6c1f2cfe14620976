package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.internal.ProtocolCodes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Asynchronous holds, deferred commits, and the listing of undecided keys. */
final class TransactionsTest {

  private static final Outgoing BALANCE = Outgoing.to("balances", "1").orderedBy("ann");

  private final ManualClock clock = new ManualClock();
  private ScriptedServer server;
  private EscrowClient client;
  private Transactions transactions;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer();
    client = EscrowClient.at(server.address()).clock(clock).start();
    transactions =
        client
            .transactions("bank", key -> Outcome.UNKNOWN)
            .ordered()
            .timeout(Duration.ofMinutes(1));
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    server.close();
  }

  @Test
  void aRollbackFollowsAHoldThatIsInFlight() throws Exception {
    Transaction transaction = transactions.begin("t");
    transaction.sendAllAsync(List.of(BALANCE));
    Future<?> rolledBack = transaction.rollbackAsync();
    confirmHold();
    ScriptedServer.ReceivedRequest decision = server.next(ProtocolCodes.DECIDE_TRANSACTION);
    decision.answer(ProtocolCodes.SUCCESS);
    rolledBack.get();
    assertThat(decision.frame().fields())
        .containsEntry("transactionId", "x")
        .containsEntry("decision", "ROLLBACK");
  }

  @Test
  void messagesToANewTopicShareOneRouteLookup() throws Exception {
    Outgoing message = Outgoing.to(ScriptedServer.SCRIPTED_TOPIC, "1").orderedBy("ann");
    Future<?> added =
        CompletableFuture.runAsync(
            () -> transactions.begin("t").sendAll(List.of(message, message)));

    server.next(ProtocolCodes.ROUTE).answer(ProtocolCodes.NO_TOPIC);
    confirmHold();
    confirmHold();

    assertThat(added).succeedsWithin(Duration.ofSeconds(30));
  }

  @Test
  void aRefusedHoldPreventsTheCommit() throws Exception {
    Transaction transaction = transactions.begin("t");
    transaction.sendAllAsync(List.of(BALANCE));
    server.next().answer(ProtocolCodes.MESSAGE_ILLEGAL);
    assertThatThrownBy(transaction::awaitHeld).hasMessageContaining("was refused");
    assertThatThrownBy(transaction::commitDeferred).hasMessageContaining("can only be rolled back");
  }

  @Test
  void commitsAreDeferredOnlyWhileHoldsFollowThemClosely() throws Exception {
    List<Boolean> deferred = new ArrayList<>();
    for (int i = 0; i < 22; i++) {
      Transaction transaction = transactions.begin("t");
      transaction.sendAllAsync(List.of(BALANCE));
      confirmHold();
      Future<?> committed = transaction.commitDeferred();
      ScriptedServer.ReceivedRequest decision = server.next(ProtocolCodes.DECIDE_TRANSACTION);
      decision.answer(ProtocolCodes.SUCCESS);
      committed.get();
      deferred.add(decision.field("deferrable").equals("true"));
      clock.advance(Duration.ofMillis(i < 19 ? 1 : 20));
    }
    assertThat(deferred.subList(0, 16)).containsOnly(false);
    assertThat(deferred.subList(16, 22)).containsExactly(true, true, true, true, true, false);
  }

  @Test
  void undecidedKeysComeFromAllPagesOfAllBrokersOrNotAtAll() throws Exception {
    CompletableFuture<Set<String>> partial = undecidedKeys();
    answerPage(server, "", "a", "");
    assertThatThrownBy(partial::join).hasMessageContaining("lists 1 of 2 brokers");

    try (ScriptedServer other = new ScriptedServer()) {
      server.routesTo(Map.of("a", server, "b", other));
      CompletableFuture<Set<String>> keys = undecidedKeys();
      answerPage(server, "", "a", "more");
      answerPage(server, "more", "b", "");
      answerPage(other, "", "c", "");
      assertThat(keys.join()).containsExactlyInAnyOrder("a", "b", "c");

      CompletableFuture<Set<String>> refused = undecidedKeys();
      answerPage(server, "", "a", "");
      other.next().answer(ProtocolCodes.NOT_SUPPORTED);
      assertThatThrownBy(refused::join).hasMessageContaining("code 3");
    }
  }

  private CompletableFuture<Set<String>> undecidedKeys() {
    return CompletableFuture.supplyAsync(() -> transactions.undecidedKeys("journal."));
  }

  private static void answerPage(ScriptedServer broker, String cursor, String key, String next)
      throws InterruptedException {
    ScriptedServer.ReceivedRequest request = broker.next(ProtocolCodes.LIST_UNDECIDED_TRANSACTIONS);
    assertThat(request.field("cursor")).isEqualTo(cursor);
    request.answer(
        ProtocolCodes.SUCCESS,
        ("{\"keys\":[\"" + key + "\"]}").getBytes(UTF_8),
        "shards",
        "2",
        "cursor",
        next);
  }

  private void confirmHold() throws InterruptedException {
    ScriptedServer.ReceivedRequest hold = server.next(ProtocolCodes.ADD_TO_TRANSACTION);
    assertThat(hold.frame().fields())
        .containsEntry("ordered", "true")
        .containsEntry("transactionKey", "t");
    hold.answer(ProtocolCodes.SUCCESS, "transactionId", "x", "ordered", "true");
  }
}
