package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.ScriptedServer.ReceivedRequest;
import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The reader's rules of {@code docs/internals/formats/key-order.md}, and brokers without them. */
@Timeout(60)
final class ReportingTest {

  private static final Listening POPPED = Listening.to("orders", "billing");
  private static final Listening ORDERS = POPPED.byQueue();
  private static final int STORE_TIME_AT = 56;
  private static final List<String> OUTCOMES =
      List.of("RUNNING", "ALONE", "DONE", "FAILED", "RETURNED", "DEAD");

  private final BlockingQueue<String> begun = new LinkedBlockingQueue<>();
  private final Semaphore mayEnd = new Semaphore(0);
  private final ManualClock clock = new ManualClock();
  private final List<ReceivedRequest> passedOver = new ArrayList<>();
  private ScriptedServer server;
  private EscrowClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer();
    server.hasQueues(1);
    server.lacksTopic("%RETRY%billing");
    server.takesReports(true);
    client = EscrowClient.at(server.address()).clock(clock).start();
  }

  @AfterEach
  void close() throws IOException {
    mayEnd.release(1_000);
    Thread.currentThread().interrupt(); // requests that the script has left unanswered
    client.close();
    Thread.interrupted();
    server.close();
  }

  /** Fails at "bad", and waits at "slow", even if it is interrupted. */
  private void work(Received message) throws IOException {
    begun.add(message.text());
    if (message.text().equals("bad")) {
      throw new IOException("no funds");
    }
    if (message.text().equals("slow")) {
      mayEnd.acquireUninterruptibly();
    }
  }

  /** Returns the next request with this code, and lets the only member acquire offset 5. */
  private ReceivedRequest next(int code) throws InterruptedException {
    while (true) {
      ReceivedRequest request =
          passedOver.stream().filter(it -> it.frame().code() == code).findFirst().orElse(null);
      if (passedOver.remove(request)) {
        return request;
      }
      request = server.next();
      if (request.field("step").equals("ACQUIRE")
          || Set.of(
                  ProtocolCodes.MEMBERS,
                  ProtocolCodes.COMMITTED_OFFSET,
                  ProtocolCodes.COMMIT_OFFSET)
              .contains(request.frame().code())) {
        byte[] members = ("{\"consumerIdList\":[\"" + server.clientId() + "\"]}").getBytes(UTF_8);
        request.answer(
            ProtocolCodes.SUCCESS, members, "offset", "5", "status", "ACCEPTED", "position", "5");
      } else {
        passedOver.add(request);
      }
    }
  }

  /** Responds to a pull with messages "KEY:TEXT" from an offset on, and with these flags. */
  private static void respond(
      ReceivedRequest pull, int from, List<String> messages, String... flags) {
    long end = Math.max(pull.frame().number("queueOffset"), from + messages.size());
    List<String> fields = new ArrayList<>(List.of("nextBeginOffset", "" + end));
    Stream.of(flags).forEach(flag -> fields.addAll(List.of(flag, "true")));
    pull.answer(ProtocolCodes.SUCCESS, encode(from, messages), fields.toArray(String[]::new));
  }

  private static byte[] encode(int from, List<String> messages) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int i = 0; i < messages.size(); i++) {
      String[] parts = messages.get(i).split(":", -1);
      String key = parts[0].isEmpty() ? "" : "__SHARDINGKEY\1" + parts[0] + "\2";
      byte[] message = ScriptedServer.message(from + i, parts[1], key.getBytes(UTF_8));
      all.writeBytes(ByteBuffer.wrap(message).putLong(STORE_TIME_AT, parts[1].length()).array());
    }
    return all.toByteArray();
  }

  private void popped(int generation, int from, String... messages) throws InterruptedException {
    String fields = "keyOrder true popTime 1000 invisibleTime 60000 reviveQid " + generation;
    next(ProtocolCodes.POP)
        .answer(ProtocolCodes.SUCCESS, encode(from, List.of(messages)), fields.split(" "));
  }

  /** Returns the lease generation and the first offset of an acknowledgement. */
  private static String describeAck(ReceivedRequest request) {
    JsonElement ack = request.frame().jsonElement().get("acks").items().getFirst();
    return ack.get("rq").text() + " from " + ack.get("so").text();
  }

  private void pulled(int from, String... messages) throws InterruptedException {
    respond(next(ProtocolCodes.PULL), from, List.of(messages), "keyOrder");
  }

  private static String describe(ReceivedRequest report) {
    StringBuilder text = new StringBuilder(report.field("step") + " " + report.field("position"));
    for (ByteBuffer in = report.frame().body().duplicate(); in.hasRemaining(); ) {
      text.append(", ").append(OUTCOMES.get(in.get())).append(' ').append(in.getLong());
      in.getLong();
      for (int part = 0; part < 3; part++) {
        int length = in.getInt();
        in.position(in.position() + length);
      }
    }
    return text.toString();
  }

  private static void accept(ReceivedRequest report) {
    report.answer(ProtocolCodes.SUCCESS, "status", "ACCEPTED");
  }

  private String acceptNext() throws InterruptedException {
    ReceivedRequest report = next(ProtocolCodes.REPORT_PROGRESS);
    accept(report);
    return describe(report);
  }

  @Test
  void aFailureReturnsItsKeyIncludingTheResponseThatWasUnderWay() throws Exception {
    client.listen(ORDERS, this::work);
    pulled(5, "a:slow", "a:bad", "a:later");
    ReceivedRequest underWay = next(ProtocolCodes.PULL);
    mayEnd.release();
    assertThat(acceptNext()).isEqualTo("CONTINUE 8, FAILED 6, RETURNED 7");

    respond(underWay, 8, List.of("a:overtaking", "b:slow"), "keyOrder");

    assertThat(acceptNext()).isEqualTo("CONTINUE 9, RETURNED 8");
    assertThat(next(ProtocolCodes.PULL).field("sentBackUntil")).isEqualTo("9");
    assertThat(List.of(begun.take(), begun.take(), begun.take()))
        .containsExactly("slow", "bad", "slow");
  }

  @Test
  void aLongCallIsLeasedAndAReleaseReturnsOnlyTheGapsBeforeTheLastStartedMessage()
      throws Exception {
    Subscription subscription = client.listen(ORDERS, this::work);
    pulled(5, "a:slow", "a:gap", "b:slow", "b:unread");
    assertThat(List.of(begun.take(), begun.take())).containsOnly("slow");

    Wire.beginToClose(subscription);

    assertThat(acceptNext()).isEqualTo("RELEASE 8, RUNNING 5, RETURNED 6, RUNNING 7");
    clock.advance(Duration.ofSeconds(5));
    assertThat(acceptNext()).isEqualTo("LEASES -1, RUNNING 5, RUNNING 7");
    mayEnd.release();
    assertThat(acceptNext()).matches("LEASES -1, DONE [57]");
  }

  @Test
  void theMessagesBehindAHungCallWaitOnTheBroker() throws Exception {
    client.listen(ORDERS, this::work);
    pulled(5, "a:slow", "a:next");
    assertThat(begun.take()).isEqualTo("slow");

    clock.advance(Duration.ofSeconds(10));

    assertThat(acceptNext()).isEqualTo("CONTINUE 7, RUNNING 5, RETURNED 6");
  }

  @Test
  void aReleasePassesAWithheldMessageThatWasFinishedWithALease() throws Exception {
    Subscription subscription = client.listen(ORDERS, this::work);
    byte[] passed = encode(5, List.of("a:slow", "a:gap"));
    next(ProtocolCodes.PULL)
        .answer(ProtocolCodes.SUCCESS, passed, "nextBeginOffset", "8", "keyOrder", "true");
    assertThat(begun.take()).isEqualTo("slow");
    respond(next(ProtocolCodes.PULL), 7, List.of("b:waited"), "keyOrder", "leased");
    assertThat(acceptNext()).isEqualTo("CONTINUE 5, DONE 7");

    Wire.beginToClose(subscription);

    assertThat(acceptNext()).isEqualTo("RELEASE 8, RUNNING 5, RETURNED 6");
  }

  @Test
  void aReplayRepeatsARunningMessageAfterTheEarlierOnesOfItsKey() throws Exception {
    client.listen(POPPED, this::work);
    popped(1, 6, "a:slow");
    assertThat(begun.take()).isEqualTo("slow");
    popped(2, 5, "a:first", "a:slow", "b:other");
    assertThat(begun.take()).isEqualTo("other");
    next(ProtocolCodes.ACKNOWLEDGE).answer(ProtocolCodes.SUCCESS);

    mayEnd.release();

    assertThat(describeAck(next(ProtocolCodes.ACKNOWLEDGE))).isEqualTo("1 from 6");
    assertThat(acceptNext()).isEqualTo("LEASES -1, RETURNED 5, RETURNED 6");
  }

  @Test
  void aMessageOfARecreatedTopicIsNoDuplicateOfTheOneThatHadItsOffset() throws Exception {
    client.listen(POPPED, this::work);
    popped(1, 0, "a:slow");
    assertThat(begun.take()).isEqualTo("slow");
    popped(2, 0, "b:new");
    next(ProtocolCodes.POP);

    mayEnd.release();

    next(ProtocolCodes.ACKNOWLEDGE);
    Awaitility.await().untilAsserted(() -> assertThat(begun).containsExactly("new"));
  }

  @Test
  void anAcknowledgementOutlastsAnOutageSoThatNoLaterOneOvertakesIt() throws Exception {
    client.listen(POPPED, this::work);
    popped(1, 5, "a:first", "a:slow");
    ReceivedRequest lost = next(ProtocolCodes.ACKNOWLEDGE);
    mayEnd.release();

    clock.advance(Duration.ofSeconds(16));
    lost.hangUp();

    assertThat(next(ProtocolCodes.ACKNOWLEDGE).text()).isEqualTo(lost.text());
  }

  @Test
  void aDoneAndItsPositionWaitForACheckpoint() throws Exception {
    BlockingQueue<CompletableFuture<Boolean>> prompt = new LinkedBlockingQueue<>();
    ProgressGate gate =
        new ProgressGate() {
          @Override
          public CompletableFuture<Boolean> nextCheckpoint(String broker, boolean urgent) {
            return urgent ? CompletableFuture.completedFuture(true) : new CompletableFuture<>();
          }

          @Override
          public CompletableFuture<Boolean> promptCheckpoint(String broker) {
            CompletableFuture<Boolean> checkpoint = new CompletableFuture<>();
            prompt.add(checkpoint);
            return checkpoint;
          }
        };
    client.listen(
        ORDERS,
        new ListenerOptions(1, false, false, ListenerOptions.PLATFORM_THREADS, gate),
        messages -> work(messages.getFirst()));
    respond(next(ProtocolCodes.PULL), 2, List.of("a:retry"), "keyOrder", "leased");
    CompletableFuture<Boolean> checkpoint = prompt.take();
    pulled(5, "b:bad");
    assertThat(acceptNext()).isEqualTo("CONTINUE -1, FAILED 5");

    checkpoint.complete(true);

    assertThat(acceptNext()).isEqualTo("CONTINUE 5, DONE 2");
  }

  @Test
  void aSuspectStartsWhenTheBrokerKnowsAndAfterTheOutcomeOfThePreviousOne() throws Exception {
    client.listen(ORDERS, this::work);
    respond(next(ProtocolCodes.PULL), 5, List.of("a:first", "b:second"), "keyOrder", "alone");

    ReceivedRequest alone = next(ProtocolCodes.REPORT_PROGRESS);
    assertThat(describe(alone)).isEqualTo("CONTINUE 6, ALONE 5");
    assertThat(begun).isEmpty();
    accept(alone);

    assertThat(acceptNext()).isEqualTo("CONTINUE 6, DONE 5");
    ReceivedRequest second = next(ProtocolCodes.REPORT_PROGRESS);
    assertThat(describe(second)).isEqualTo("CONTINUE 7, ALONE 6");
    assertThat(begun).containsExactly("first");
  }

  @Test
  void aThreadThatIgnoresItsTimeoutIsReplaced() throws Exception {
    server.takesReports(false);
    BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
    client.listen(
        ORDERS
            .concurrency(1)
            .timeout(Duration.ofMillis(100))
            .onFailure((_, failure) -> {
              failures.add(failure);
              return Verdict.done();
            }),
        this::work);
    pulled(5, "a:slow", "a:next");
    assertThat(begun.take()).isEqualTo("slow");

    Awaitility.await()
        .until(() -> {
          clock.advance(Duration.ofSeconds(1));
          return !failures.isEmpty();
        });

    assertThat(begun.take()).isEqualTo("next");
    assertThat(failures.take())
        .isInstanceOf(CallAbortedException.class)
        .hasMessageContaining("100 ms");
  }

  @Test
  void theResponseOfAnOlderBrokerIsDiscardedAndItsKeysWaitInTheClient() throws Exception {
    client.listen(ORDERS.retryAfter(Duration.ofMillis(100)), this::work);
    ReceivedRequest keyed = next(ProtocolCodes.PULL);
    server.takesReports(false);
    ReceivedRequest plain = keyed;
    while (!plain.field("reader").isEmpty()) {
      respond(plain, 5, List.of("a:discarded"));
      plain = next(ProtocolCodes.PULL);
    }

    respond(plain, 5, List.of("a:bad", "a:later"));
    assertThat(begun.take()).isEqualTo("bad");
    respond(next(ProtocolCodes.PULL), 7, List.of("b:other"));
    assertThat(begun.take()).isEqualTo("other");
    Awaitility.await()
        .until(() -> {
          clock.advance(Duration.ofMillis(100));
          return !begun.isEmpty();
        });

    assertThat(begun).containsOnly("bad");
    assertThat(keyed.field("reader")).isNotEmpty();
    assertThat(plain.frame().fields())
        .containsEntry("queueOffset", "5")
        .doesNotContainKey("reader");

    server.takesReports(true);
    clock.advance(Duration.ofSeconds(20));
    ReceivedRequest pull = next(ProtocolCodes.PULL);
    while (pull.field("reader").isEmpty()) {
      pull = next(ProtocolCodes.PULL);
    }
    assertThat(pull.field("reader")).isNotEqualTo(keyed.field("reader"));
  }

  @Test
  void messagesThatArePostponedInTheClientStopTheFetchingAtTheMemoryLimit() throws Exception {
    server.takesReports(false);
    String large = ":" + "x".repeat(4 << 20);
    Semaphore tried = new Semaphore(0);
    client.listen(
        ORDERS.onFailure((_, _) -> Verdict.postpone(Duration.ofHours(1))),
        _ -> {
          tried.release();
          throw new IOException("the archive is down");
        });
    for (int offset = 5; offset < 13; offset++) {
      respond(next(ProtocolCodes.PULL), offset, List.of(large));
      tried.acquire();
    }

    // The response to a send follows the pulls on the same connection.
    CompletableFuture<Sent> marker = client.sendAsync(Outgoing.to("orders", "marker"));
    next(ProtocolCodes.SEND).stored(0);
    marker.get();

    assertThat(passedOver).as("pulls beyond 32 MiB").isEmpty();
  }
}
