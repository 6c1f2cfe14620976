package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.ClientException.Kind;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the in-flight limit of asynchronous sends, and their ordering keys after a failure. */
@Timeout(60)
final class AsyncSendingTest {
  private static final Outgoing ORDER = Outgoing.to("orders", "one coffee");
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);
  private static final int CALLBACK_THREADS = 4;

  private final ManualClock clock = new ManualClock();
  private ScriptedServer server;
  private EscrowClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer();
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    server.close();
  }

  /** Requests time out by the manual clock, and a wait for capacity in real time. */
  private EscrowClient.Builder builder() {
    return EscrowClient.at(server.address()).clock(clock).timeout(Duration.ofHours(1));
  }

  private void startImpatient(int maxInFlight) {
    client = builder().timeout(SHORT_TIMEOUT).maxInFlight(maxInFlight).start();
    await()
        .ignoreExceptions()
        .until(() -> client.clientContext().topicRouteCache().of("orders").join() != null);
  }

  private static Outgoing ofAnn(String text) {
    return Outgoing.to("orders", text).orderedBy("ann");
  }

  private static ClientException failureOf(CompletableFuture<?> send) {
    return ClientFutures.failureOf(send.handle((_, failure) -> failure).join());
  }

  private void assertStored(Outgoing message) throws Exception {
    CompletableFuture<Sent> sent = client.sendAsync(message);
    ScriptedServer.ReceivedRequest request = server.next();
    request.stored(7);
    assertThat(request.text().getBytes(UTF_8)).isEqualTo(message.body());
    assertThat(sent.join().offset()).isEqualTo(7);
  }

  private void assertPaused(Outgoing message) {
    CompletableFuture<Sent> sent = client.sendAsync(message);
    await().until(sent::isDone);
    ClientException refusal = failureOf(sent);
    assertThat(refusal.kind()).isEqualTo(Kind.REFUSED);
    assertThat(refusal).hasMessageContainingAll("is paused", "resumeKey");
  }

  @Test
  void aSendBeyondTheLimitWaitsForCapacity() throws Exception {
    client = builder().maxInFlight(1).start();
    CompletableFuture<Sent> first = client.sendAsync(ORDER);
    ScriptedServer.ReceivedRequest request = server.next();
    CompletableFuture<CompletableFuture<Sent>> second = new CompletableFuture<>();
    Thread sender = Thread.ofPlatform().start(() -> second.complete(client.sendAsync(ORDER)));
    await().until(() -> sender.getState() == Thread.State.TIMED_WAITING);
    assertThat(second).isNotDone();

    request.stored(0);
    server.next().stored(1);

    assertThat(first.join().offset()).isZero();
    assertThat(second.join().join().offset()).isOne();
  }

  @Test
  void theWaitEndsWithTheTimeoutAndLeavesNoGap() throws Exception {
    startImpatient(1);
    CompletableFuture<Sent> first = client.sendAsync(ofAnn("1"));

    assertThat(failureOf(client.sendAsync(ofAnn("2"))).kind()).isEqualTo(Kind.BUSY);
    server.next().stored(0);
    first.join();

    assertPaused(ofAnn("3"));
    client.resumeKey("orders", "ann");
    assertStored(ofAnn("2"));
    assertStored(ofAnn("3"));
  }

  @Test
  void anIoThreadDoesNotWaitForTheResponseThatItMustProcess() throws Exception {
    CompletableFuture<CompletableFuture<Sent>> nested = new CompletableFuture<>();
    ClientEvents events =
        new ClientEvents() {
          @Override
          public void sent(String topic, long nanos) {
            nested.complete(client.sendAsync(ORDER));
          }
        };
    client = builder().maxInFlight(1).events(events).start();
    CompletableFuture<Sent> first = client.sendAsync(ORDER);
    ScriptedServer.ReceivedRequest request = server.next();
    request.stored(0);

    assertThat(failureOf(nested.join()).kind()).isEqualTo(Kind.BUSY);
    assertThat(first.join().offset()).isZero();
  }

  @Test
  void callbacksSendWhileOtherCallbacksWaitForTheirThreads() throws Exception {
    client = builder().maxInFlight(1).start();
    CountDownLatch running = new CountDownLatch(CALLBACK_THREADS);
    CountDownLatch maySend = new CountDownLatch(1);
    List<CompletableFuture<Sent>> followers = new ArrayList<>();
    for (int i = 0; i < CALLBACK_THREADS; i++) {
      followers.add(
          client
              .sendAsync(ORDER)
              .thenCompose(_ -> {
                running.countDown();
                await().pollInSameThread().forever().until(() -> maySend.getCount() == 0);
                return client.sendAsync(ORDER);
              }));
      server.next().stored(i);
    }
    running.await();
    CompletableFuture<?> waiting = new Wire(client).onCallbackThread(ClientFutures.DONE);

    maySend.countDown();
    for (int i = 0; i < CALLBACK_THREADS; i++) {
      server.next().stored(9);
    }

    waiting.join();
    assertThat(followers).allMatch(it -> it.join().offset() == 9);
  }

  @Test
  void aFailurePausesOnlyItsKeyUntilTheKeyIsResumed() throws Exception {
    client = builder().start();
    CompletableFuture<Sent> failed = client.sendAsync(ofAnn("1"));
    server.next().answer(ProtocolCodes.NO_PERMISSION);
    assertThat(failureOf(failed).kind()).isEqualTo(Kind.REFUSED);

    assertPaused(ofAnn("2"));
    assertThatThrownBy(() -> client.send(ofAnn("2"))).hasMessageContaining("is paused");
    assertStored(ORDER.orderedBy("bob"));
    assertStored(Outgoing.to("bills", "2").orderedBy("ann"));

    client.resumeKey("orders", "ann");
    assertStored(ofAnn("2"));
  }

  @Test
  void aResendLetsNoOtherSenderOvertakeTheFailedMessages() throws Exception {
    client = builder().start();
    CompletableFuture<Sent> _ = client.sendAsync(ofAnn("1"));
    CompletableFuture<Sent> second = client.sendAsync(ofAnn("2"));
    server.next().answer(ProtocolCodes.NO_PERMISSION);
    assertThat(failureOf(second).kind()).isEqualTo(Kind.UNAVAILABLE);

    assertPaused(ofAnn("1"));
    assertPaused(ofAnn("3"));

    client.resumeKey("orders", "ann");
    for (String text : List.of("1", "2", "3")) {
      assertStored(ofAnn(text));
    }
  }

  @Test
  void aSendThatFailsBehindABlockingOnePausesTheKey() throws Exception {
    client = builder().start();
    CompletableFuture<Sent> first = CompletableFuture.supplyAsync(() -> client.send(ofAnn("1")));
    ScriptedServer.ReceivedRequest request = server.next();
    CompletableFuture<Sent> second = client.sendAsync(ofAnn("2"));
    request.answer(ProtocolCodes.NO_PERMISSION);

    assertThat(failureOf(first).kind()).isEqualTo(Kind.REFUSED);
    assertThat(failureOf(second).kind()).isEqualTo(Kind.UNAVAILABLE);
    assertPaused(ofAnn("3"));
  }

  @Test
  void aBlockingSendThatThrowsPausesNothing() throws Exception {
    client = builder().start();
    CompletableFuture<Sent> failed = CompletableFuture.supplyAsync(() -> client.send(ofAnn("1")));
    server.next().answer(ProtocolCodes.NO_PERMISSION);
    assertThat(failureOf(failed).kind()).isEqualTo(Kind.REFUSED);

    assertStored(ofAnn("2"));
  }

  @Test
  void aRestartWithinTheTimeoutPausesNothing() throws Exception {
    client = builder().start();
    CompletableFuture<Sent> first = client.sendAsync(ofAnn("1"));
    server.next().hangUp();
    clock.advance(Duration.ofMillis(100));
    server.next().stored(0);
    first.join();

    assertStored(ofAnn("2"));
  }
}
