package io.escrowmq.client;

import static io.escrowmq.client.LoopbackServer.answer;
import static io.escrowmq.client.LoopbackServer.babble;
import static io.escrowmq.client.LoopbackServer.hangUp;
import static io.escrowmq.client.LoopbackServer.silence;
import static io.escrowmq.client.LoopbackServer.tear;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.client.LoopbackServer.RequestHandler;
import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests late responses, lost connections and closing, with both the light client and {@code
 * escrowmq-client}. Each client commits a transaction, and the test scripts how the server handles
 * the commit request.
 */
@Timeout(120)
@ParameterizedClass
@ValueSource(booleans = {false, true})
final class MissingAnswersIT {

  private static final String COMMITTED = "COMMITTED";
  private static final int TRY_MS = 1_500;

  private final LoopbackServer server = new LoopbackServer();

  /** Commits a transaction, and returns the result as a text that is the same for both clients. */
  private final Supplier<String> commit;

  private final Runnable close;
  private final int before;

  MissingAnswersIT(boolean light) throws Exception {
    if (light) {
      EscrowClient client =
          EscrowClient.at(server.address()).transactions("g", key -> Outcome.UNKNOWN).start();
      Transaction transaction = client.begin("t-1");
      transaction.send(Outgoing.to(LoopbackServer.TOPIC, "debit"));
      this.commit = () -> commit(transaction);
      this.close = client::close;
    } else {
      EscrowTransactions client =
          EscrowTransactions.builder("g", server.address())
              .instanceName("at-" + server.port())
              .timeouts(TRY_MS, 4)
              .start();
      EscrowTransaction transaction = client.open("t-1");
      transaction.send(new Message(LoopbackServer.TOPIC, new byte[1]));
      this.commit = () -> commit(transaction);
      this.close = client::close;
    }
    this.before = server.requests().size();
  }

  private static String commit(Transaction transaction) {
    try {
      transaction.commit();
      return COMMITTED;
    } catch (ClientException e) {
      return e.kind().name();
    }
  }

  private static String commit(EscrowTransaction transaction) {
    try {
      transaction.commit();
      return COMMITTED;
    } catch (EscrowException e) {
      return e.kind().name();
    }
  }

  @AfterEach
  void stop() {
    close.run();
    server.close();
  }

  private int tries() {
    return server.requests().size() - before;
  }

  @Test
  void aServerThatCannotNowIsAskedAgain() {
    server.then(answer(2), answer(14), answer(215));

    assertThat(commit.get()).isEqualTo(COMMITTED);
    assertThat(tries()).isEqualTo(4);
  }

  @Test
  void aConnectionThatDiesBeforeTheAnswerIsReplaced() {
    for (RequestHandler death : List.of(hangUp(), tear(), babble())) {
      int connections = server.connectionsUsed();
      server.then(death);

      assertThat(commit.get()).isEqualTo(COMMITTED);
      assertThat(server.connectionsUsed()).isEqualTo(connections + 1);
    }
    assertThat(tries()).isEqualTo(6);
  }

  @Test
  void aLateAnswerIsNotTakenForThatOfTheNextTry() {
    AtomicReference<RemotingCommand> first = new AtomicReference<>();
    server.then(
        (request, line) -> first.set(request),
        (request, line) -> {
          answer(0).treat(first.get(), line);
          answer(TransactionCodes.TRANSACTION_CONFLICT).treat(request, line);
        });

    assertThat(commit.get()).isEqualTo("CONFLICT");
    assertThat(tries()).isEqualTo(2);
  }

  @Test
  void aBrokerThatMovedIsFollowed() {
    try (LoopbackServer other = new LoopbackServer()) {
      RequestHandler moved =
          (request, line) -> {
            server.move(other);
            answer(14).treat(request, line);
          };
      server.then(Collections.nCopies(20, moved).toArray(RequestHandler[]::new));

      assertThat(commit.get()).isEqualTo(COMMITTED);
      assertThat(other.requests()).hasSize(1);
    }
  }

  @Test
  void closingEndsTheWaitWithAnUnknownOutcome() throws Exception {
    CountDownLatch asked = new CountDownLatch(1);
    server.then((request, line) -> asked.countDown(), silence(), silence(), silence());
    CompletableFuture<String> outcome =
        CompletableFuture.supplyAsync(commit, task -> new Thread(task).start());
    asked.await();

    close.run();

    assertThat(outcome.get(1, TimeUnit.MINUTES)).isEqualTo("OUTCOME_UNKNOWN");
  }
}
