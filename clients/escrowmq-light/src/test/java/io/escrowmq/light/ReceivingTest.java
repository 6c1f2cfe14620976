package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.PrefetchLimiter;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests which requests a subscription sends to the broker, and when. */
@Timeout(60)
final class ReceivingTest {

  private static final Listening ORDERS = Listening.to("orders", "billing").concurrency(1);

  private final BlockingQueue<String> begun = new LinkedBlockingQueue<>();
  private final Semaphore mayEnd = new Semaphore(0);
  private final ManualClock clock = new ManualClock();
  private ScriptedServer server;
  private EscrowClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer();
    client = EscrowClient.at(server.address()).clock(clock).start();
  }

  @AfterEach
  void close() throws IOException {
    Thread.currentThread().interrupt(); // requests that the script has left unanswered
    client.close();
    Thread.interrupted();
    server.close();
  }

  private void work(Received message) throws InterruptedException {
    begun.add(message.text());
    mayEnd.acquire();
  }

  private static String[] lease(int generation, long invisibleMs, String... more) {
    return Stream.concat(
            Stream.of(
                "popTime", "1000", "reviveQid", "" + generation, "invisibleTime", "" + invisibleMs),
            Stream.of(more))
        .toArray(String[]::new);
  }

  /** Answers the next pop with messages from offset 5 on. */
  private void hand(long invisibleMs, String... bodies) throws InterruptedException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int i = 0; i < bodies.length; i++) {
      all.writeBytes(ScriptedServer.message(5 + i, bodies[i]));
    }
    server
        .next(ProtocolCodes.POP)
        .answer(
            ProtocolCodes.SUCCESS,
            all.toByteArray(),
            lease(1, invisibleMs, "startOffsetInfo", "0 0 5", "restNum", "0"));
    server.next(ProtocolCodes.NOTIFICATION);
  }

  private static JsonElement entryOf(ScriptedServer.ReceivedRequest acknowledgement) {
    return acknowledgement.frame().jsonElement().get("acks").items().get(0);
  }

  @Test
  void aDamagedRecordBatchIsPulledAgainUnpacked() throws Exception {
    client.listen(ORDERS.broadcast(), message -> begun.add(message.text()));
    ScriptedServer.ReceivedRequest first = nextPullOfQueueZero();
    byte[] damaged = Envelopes.around(ByteBuffer.allocate(40), 5, 0);
    damaged[100] ^= 1;
    first.answer(ProtocolCodes.SUCCESS, damaged, "nextBeginOffset", "6");
    ScriptedServer.ReceivedRequest second = nextPullOfQueueZero();
    second.answer(ProtocolCodes.SUCCESS, ScriptedServer.message(5, "a"), "nextBeginOffset", "6");

    assertThat(first.field("recordBatches")).isEqualTo("true");
    assertThat(second.frame().fields())
        .containsEntry("recordBatches", "false")
        .containsEntry("queueOffset", "5");
    assertThat(begun.take()).isEqualTo("a");
    assertThat(nextPullOfQueueZero().field("recordBatches")).isEqualTo("true");
  }

  @Test
  void oneThreadKeepsTheOffsetOrderWhenABulkJobIsSplit() throws Exception {
    client.listen(
        ORDERS.broadcast(),
        message -> {
          begun.add(message.text());
          if (message.text().equals("6")) {
            mayEnd.acquire();
            throw new IllegalStateException("splits the bulk job");
          }
        });
    answerWithOffsets(nextPullOfQueueZero(), 5, 6); // shows that the listener is fast
    answerWithOffsets(nextPullOfQueueZero(), 6, 26);
    answerWithOffsets(nextPullOfQueueZero(), 26, 46);
    nextPullOfQueueZero();
    mayEnd.release();

    Awaitility.await().until(() -> begun.size() == 41);
    assertThat(begun)
        .containsExactlyElementsOf(IntStream.range(5, 46).mapToObj(Integer::toString).toList());
  }

  @Test
  void waitingFetchesAreMergedAndRepeatedOneByOneAfterAFailure() throws Exception {
    client.listen(
        ORDERS.broadcast(),
        new ListenerOptions(3, true, ListenerOptions.PLATFORM_THREADS),
        messages -> {
          String texts = messages.stream().map(Received::text).toList().toString();
          begun.add(texts);
          if (texts.equals("[6]")) {
            mayEnd.acquire();
          } else if (texts.equals("[10, 11]")) {
            throw new IllegalStateException("deadlock");
          }
        });
    for (int offset = 5; offset < 12; offset++) {
      answerWithOffsets(nextPullOfQueueZero(), offset, offset + 1);
      if (offset <= 6) {
        assertThat(begun.take()).isEqualTo("[" + offset + "]");
      }
    }
    nextPullOfQueueZero();
    mayEnd.release();

    Awaitility.await().until(() -> begun.size() == 4);
    assertThat(begun).containsExactly("[7, 8, 9]", "[10, 11]", "[10]", "[11]");
  }

  @Test
  void aRequestIsNotMergedWithOtherFetches() throws Exception {
    client.listen(
        ORDERS.broadcast(),
        new ListenerOptions(3, true, true, ListenerOptions.PLATFORM_THREADS, ProgressGate.NONE),
        messages -> {
          begun.add(messages.stream().map(Received::text).toList().toString());
          if (messages.get(0).text().equals("6")) {
            mayEnd.acquire();
          }
        });
    for (int offset = 5; offset < 7; offset++) {
      answerWithOffsets(nextPullOfQueueZero(), offset, offset + 1);
      assertThat(begun.take()).isEqualTo("[" + offset + "]");
    }
    answerWithOffsets(nextPullOfQueueZero(), 7, 8);
    nextPullOfQueueZero().answer(ProtocolCodes.SUCCESS, request(8), "nextBeginOffset", "9");
    answerWithOffsets(nextPullOfQueueZero(), 9, 10);
    nextPullOfQueueZero();
    mayEnd.release();

    for (String call : List.of("[7]", "[request]", "[9]")) {
      assertThat(begun.take()).isEqualTo(call);
    }
  }

  /** The second fetch finds a fast listener, and would be processed in bulk. */
  @Test
  void aRequestDividesTheBatchOfItsFetch() throws Exception {
    client.listen(
        ORDERS.broadcast(),
        new ListenerOptions(20, false, true, ListenerOptions.PLATFORM_THREADS, ProgressGate.NONE),
        messages -> begun.add(messages.size() + " from " + messages.get(0).text()));
    for (int first : List.of(5, 25)) {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      for (int offset = first; offset < first + 20; offset++) {
        all.writeBytes(
            offset == first + 2 ? request(offset) : ScriptedServer.message(offset, "plain"));
      }
      nextPullOfQueueZero()
          .answer(ProtocolCodes.SUCCESS, all.toByteArray(), "nextBeginOffset", "" + (first + 20));

      for (String call : List.of("2 from plain", "1 from request", "17 from plain")) {
        assertThat(begun.take()).isEqualTo(call);
      }
    }
  }

  private static byte[] request(long offset) {
    return ScriptedServer.message(
        offset, "request", "REPLY_TO_CLIENT\1shop\2".getBytes(StandardCharsets.UTF_8));
  }

  private static void answerWithOffsets(ScriptedServer.ReceivedRequest pull, int from, int to) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int offset = from; offset < to; offset++) {
      all.writeBytes(ScriptedServer.message(offset, "" + offset));
    }
    pull.answer(ProtocolCodes.SUCCESS, all.toByteArray(), "nextBeginOffset", "" + to);
  }

  /**
   * Returns the next pull of queue 0, and responds to the preceding requests for a broadcast's
   * start offsets.
   */
  private ScriptedServer.ReceivedRequest nextPullOfQueueZero() throws InterruptedException {
    while (true) {
      ScriptedServer.ReceivedRequest request = server.next();
      if (request.frame().code() != ProtocolCodes.PULL) {
        request.answer(ProtocolCodes.SUCCESS, "offset", "5");
      } else if (request.field("queueId").equals("0")) {
        return request;
      }
    }
  }

  @Test
  void itWaitsByANotificationAndNeverInAPop() throws Exception {
    client.listen(ORDERS, this::work);
    ScriptedServer.ReceivedRequest pop = server.next(ProtocolCodes.POP);
    pop.answer(ProtocolCodes.POLLING_TIMEOUT);
    server.next(ProtocolCodes.NOTIFICATION).answer(ProtocolCodes.SUCCESS, "hasMsg", "true");
    hand(60_000, "a");

    assertThat(pop.field("pollTime")).isEqualTo("0");
    assertThat(begun.take()).isEqualTo("a");
  }

  @Test
  void anInterruptFlagThatTheListenerLeavesSetDoesNotRepeatTheDeadLetter() throws Exception {
    client.listen(
        ORDERS.attempts(1),
        message -> {
          begun.add(message.text());
          Thread.currentThread().interrupt();
          throw new IllegalStateException("interrupted");
        });
    server
        .next(ProtocolCodes.POP)
        .answer(
            ProtocolCodes.SUCCESS,
            ScriptedServer.message(5, "bad"),
            lease(1, 60_000, "startOffsetInfo", "0 0 5", "restNum", "0"));

    nextBesidesNotifications(ProtocolCodes.SEND_BACK).answer(ProtocolCodes.SUCCESS);
    nextBesidesNotifications(ProtocolCodes.ACKNOWLEDGE);
    assertThat(begun).containsExactly("bad");
  }

  @Test
  void aFailureUnderTheGroupsLimitIsReportedWithTheLeaseChange() throws Exception {
    client.listen(
        ORDERS,
        message -> {
          throw new IOException("no funds");
        });
    server
        .next(ProtocolCodes.POP)
        .answer(
            ProtocolCodes.SUCCESS,
            ScriptedServer.message(5, "bad"),
            lease(1, 60_000, "startOffsetInfo", "0 0 5", "restNum", "0"));
    ScriptedServer.ReceivedRequest change = nextBesidesNotifications(ProtocolCodes.CHANGE_LEASE);
    change.answer(ProtocolCodes.NO_MESSAGE);

    assertThat(change.frame().fields())
        .containsEntry("exceptionClass", "java.io.IOException")
        .containsEntry("exceptionMessage", "no funds");
  }

  @Test
  void aPostponedMessageRepeatsItsLastAttempt() throws Exception {
    List<Integer> attempts = new CopyOnWriteArrayList<>();
    client.listen(
        ORDERS
            .attempts(1)
            .onFailure((message, failure) ->
                attempts.size() == 1 ? Verdict.postpone(Duration.ofMillis(1)) : Verdict.retry()),
        message -> {
          attempts.add(message.attempt());
          throw new IOException("no database");
        });
    server
        .next(ProtocolCodes.POP)
        .answer(
            ProtocolCodes.SUCCESS,
            ScriptedServer.message(5, "good"),
            lease(1, 60_000, "startOffsetInfo", "0 0 5", "restNum", "0"));
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          clock.advance(Duration.ofMillis(1));
          return attempts.size() > 1;
        });
    nextBesidesNotifications(ProtocolCodes.SEND_BACK).answer(ProtocolCodes.SUCCESS);

    assertThat(attempts).containsExactly(1, 1);
  }

  @Test
  void aListenerThatGivesUpReportsItsExceptionInTheSendBackAndInTheCopy() throws Exception {
    client.listen(
        ORDERS.onFailure((message, failure) -> Verdict.deadLetter().causedBy(failure.getCause())),
        message -> {
          throw new IOException(new IllegalStateException("no\n\u0002funds" + "😀".repeat(40_000)));
        });
    server
        .next(ProtocolCodes.POP)
        .answer(
            ProtocolCodes.SUCCESS,
            ScriptedServer.message(5, "bad"),
            lease(1, 60_000, "startOffsetInfo", "0 0 5", "restNum", "0"));
    ScriptedServer.ReceivedRequest back = nextBesidesNotifications(ProtocolCodes.SEND_BACK);
    back.answer(ProtocolCodes.SYSTEM_ERROR);
    ScriptedServer.ReceivedRequest copy = nextBesidesNotifications(ProtocolCodes.SEND);
    copy.answer(ProtocolCodes.SUCCESS);

    String text = "no funds" + "😀".repeat(494) + "...";
    assertThat(back.frame().fields())
        .containsEntry("delayLevel", "-1")
        .containsEntry("attempts", "1")
        .containsEntry("exceptionClass", "java.lang.IllegalStateException")
        .containsEntry("exceptionMessage", text);
    assertThat(copy.field("properties"))
        .contains("EMQ_EXCEPTION_CLASS\u0001java.lang.IllegalStateException\u0002")
        .contains("EMQ_EXCEPTION_MESSAGE\u0001" + text + "\u0002");
  }

  private ScriptedServer.ReceivedRequest nextBesidesNotifications(int code)
      throws InterruptedException {
    ScriptedServer.ReceivedRequest next = server.next();
    if (next.frame().code() == ProtocolCodes.NOTIFICATION) {
      return server.next(code);
    }
    assertThat(next.frame().code()).isEqualTo(code);
    return next;
  }

  @Test
  void theSecondAddressOfANameIsUsedIfTheFirstIsDown() throws Exception {
    String name = server.address().replace("127.0.0.1", "first-down.test");
    try (EscrowClient byName = EscrowClient.at(name).start()) {
      var sending = byName.sendAsync(Outgoing.to("orders", "paid"));
      server.next().stored(7);

      assertThat(sending.get().offset()).isEqualTo(7);
    }
  }

  @Test
  void anAcknowledgementWaitsForTheReceiptOfARenewal() throws Exception {
    client.listen(ORDERS.lease(Duration.ofSeconds(1)), this::work);
    hand(60_000, "slow");
    assertThat(begun.take()).isEqualTo("slow");
    clock.advance(Duration.ofMillis(500));
    ScriptedServer.ReceivedRequest renewal = server.next(ProtocolCodes.CHANGE_LEASE);
    mayEnd.release();
    Awaitility.await().until(() -> mayEnd.availablePermits() == 0);
    renewal.answer(ProtocolCodes.SUCCESS, lease(2, 60_000));

    assertThat(entryOf(server.next(ProtocolCodes.ACKNOWLEDGE)).get("rq").number()).isEqualTo(2);
  }

  @Test
  void aMessageWhoseLeaseHasEndedIsNotBegun() throws Exception {
    Subscription subscription = client.listen(ORDERS, this::work);
    hand(0, "too late");
    subscription.close();

    assertThat(begun).isEmpty();
    assertThat(server.waiting()).isZero();
  }

  @Test
  void acknowledgementsThatComeMeanwhileShareARequestWhichIsRepeated() throws Exception {
    client.listen(ORDERS, this::work);
    hand(60_000, "a", "b", "c", "last");
    mayEnd.release();
    ScriptedServer.ReceivedRequest first = server.next(ProtocolCodes.ACKNOWLEDGE);
    mayEnd.release(2);
    Awaitility.await().until(() -> begun.size() == 4);
    first.answer(ProtocolCodes.SUCCESS);
    server.next(ProtocolCodes.ACKNOWLEDGE).answer(ProtocolCodes.BUSY);

    JsonElement entry = entryOf(server.next(ProtocolCodes.ACKNOWLEDGE));
    assertThat(entry.get("so").number()).isEqualTo(5);
    assertThat(BitSet.valueOf(Base64.getDecoder().decode(entry.get("b").text())).stream())
        .containsExactly(1, 2);
  }

  @Test
  void closingFinishesAndAcknowledgesFirstAndTheListenerMayStillSend() throws Exception {
    client.listen(
        ORDERS,
        message -> {
          work(message);
          client.send(Outgoing.to("invoices", "last"));
        });
    hand(60_000, "a");
    assertThat(begun.take()).isEqualTo("a");
    Thread closing = new Thread(client::close);
    closing.start();
    Awaitility.await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);
    mayEnd.release();

    server.next(ProtocolCodes.SEND).stored(0);
    ScriptedServer.ReceivedRequest acknowledgement = server.next(ProtocolCodes.ACKNOWLEDGE);
    assertThat(closing.isAlive()).isTrue();
    acknowledgement.answer(ProtocolCodes.SUCCESS);
    closing.join();
  }

  @Test
  void inOrderAListenerThatIsInterruptedByClosingLeavesItsQueueFree() throws Exception {
    Subscription subscription = client.listen(ORDERS.ordered(), this::work);
    server
        .next(ProtocolCodes.POP)
        .answer(
            ProtocolCodes.SUCCESS,
            ScriptedServer.message(5, "a"),
            lease(1, 60_000, "restNum", "1"));
    assertThat(begun.take()).isEqualTo("a");
    Thread.currentThread().interrupt();
    subscription.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(server.next(ProtocolCodes.CHANGE_LEASE).field("invisibleTime")).isEqualTo("1");
  }

  @Test
  void anOrderedListenerDoesNotRetryAMessageThatAnOperatorHasSkipped() throws Exception {
    client.listen(
        ORDERS.ordered().retryAfter(Duration.ofMillis(1)),
        message -> {
          begun.add(message.text());
          throw new IllegalStateException("no account");
        });
    server
        .next(ProtocolCodes.POP)
        .answer(
            ProtocolCodes.SUCCESS,
            ScriptedServer.message(5, "a"),
            lease(1, 60_000, "restNum", "1"));
    assertThat(begun.take()).isEqualTo("a");

    ScriptedServer.ReceivedRequest nextPop = server.next(ProtocolCodes.POP);
    FutureTask<ScriptedServer.ReceivedRequest> confirmation =
        new FutureTask<>(() -> server.next(ProtocolCodes.CHANGE_LEASE));
    new Thread(confirmation).start();
    Awaitility.await()
        .until(() -> {
          clock.advance(Duration.ofMillis(1));
          return confirmation.isDone();
        });
    confirmation.get().answer(ProtocolCodes.NO_MESSAGE);
    nextPop.answer(
        ProtocolCodes.SUCCESS, ScriptedServer.message(6, "b"), lease(2, 60_000, "restNum", "0"));

    assertThat(begun.take()).isEqualTo("b");
  }

  @Test
  void aFailedBatchIsRepeatedWithoutTheMessageThatAnOperatorHasSkipped() throws Exception {
    client.listen(
        ORDERS,
        2,
        messages -> {
          if (messages.size() > 1) {
            mayEnd.acquire();
            clock.advance(Duration.ofSeconds(2));
            throw new IllegalStateException("timed out");
          }
          begun.add(messages.get(0).text());
        });
    hand(60_000, "skipped", "b");
    mayEnd.release();

    server.next(ProtocolCodes.CHANGE_LEASE).answer(ProtocolCodes.NO_MESSAGE);
    server
        .next(ProtocolCodes.CHANGE_LEASE)
        .answer(ProtocolCodes.SUCCESS, new byte[0], lease(2, 60_000));

    assertThat(begun.take()).isEqualTo("b");
  }

  @Test
  void aListenerMayCloseItsOwnClient() throws Exception {
    client.listen(
        ORDERS,
        message -> {
          work(message);
          client.close();
        });
    hand(60_000, "stop");
    mayEnd.release();
    server.next(ProtocolCodes.ACKNOWLEDGE).answer(ProtocolCodes.SUCCESS);

    Awaitility.await("its threads to end")
        .until(() ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("escrowmq-listener-")));
  }

  @Test
  void aRefusalIsTroubleUntilItEnds() throws Exception {
    Subscription subscription = client.listen(ORDERS, this::work);
    server.next(ProtocolCodes.POP).answer(16);
    ScriptedServer.ReceivedRequest again = server.next(ProtocolCodes.POP);
    assertThat(subscription.lastError().orElseThrow())
        .hasMessageContainingAll("billing", "orders", "code 16");

    again.answer(ProtocolCodes.POLLING_TIMEOUT);
    server.next(ProtocolCodes.NOTIFICATION);
    assertThat(subscription.lastError()).isEmpty();
  }

  /**
   * Responds to a broadcast's requests for queue 0 until a pull arrives, and returns that pull.
   * Requests for queue 1 get no response.
   */
  private ScriptedServer.ReceivedRequest nextPull() throws InterruptedException {
    while (true) {
      ScriptedServer.ReceivedRequest asked = server.next();
      if (asked.frame().code() == ProtocolCodes.MAX_OFFSET) {
        asked.answer(ProtocolCodes.SUCCESS, "offset", "5");
      } else if (asked.field("queueId").equals("0")) {
        return asked;
      }
    }
  }

  @Test
  void aQueueThatGetsShorterIsReadAgainFromItsFirstUnfinishedMessage() throws Exception {
    client.listen(ORDERS.concurrency(4).broadcast(), this::work);
    nextPull()
        .answer(ProtocolCodes.SUCCESS, ScriptedServer.message(5, "open"), "nextBeginOffset", "9");
    assertThat(begun.take()).isEqualTo("open");

    nextPull().answer(ProtocolCodes.OFFSET_MOVED, "nextBeginOffset", "7");

    assertThat(nextPull().field("queueOffset")).isEqualTo("5");
  }

  @Test
  void aNewIncarnationIsAdoptedOnlyAfterItHasCheckedEverySendBack() throws Exception {
    ScriptedServer.ReceivedRequest waiting = pullThatPrecedesASendBack();

    waiting.answer(ProtocolCodes.NOT_FOUND, "nextBeginOffset", "6", "incarnation", "new");
    ScriptedServer.ReceivedRequest repeated = nextOfMember(ProtocolCodes.PULL);
    repeated.answer(
        ProtocolCodes.SUCCESS,
        ScriptedServer.message(6, "b"),
        "nextBeginOffset",
        "7",
        "incarnation",
        "new");

    assertThat(waiting.field("sentBackUntil")).isEqualTo("5");
    assertThat(repeated.frame().fields())
        .containsEntry("incarnation", "old")
        .containsEntry("sentBackUntil", "6");
    assertThat(nextOfMember(ProtocolCodes.PULL).field("incarnation")).isEqualTo("new");
  }

  @Test
  void aSkipByANewIncarnationIsObeyedAndCountsAsASendBack() throws Exception {
    ScriptedServer.ReceivedRequest waiting = pullThatPrecedesASendBack();

    waiting.answer(ProtocolCodes.OFFSET_MOVED, "nextBeginOffset", "9", "incarnation", "new");

    assertThat(nextOfMember(ProtocolCodes.PULL).frame().fields())
        .containsEntry("queueOffset", "9")
        .containsEntry("incarnation", "old")
        .containsEntry("sentBackUntil", "9");
  }

  private ScriptedServer.ReceivedRequest pullThatPrecedesASendBack() throws Exception {
    server.hasQueues(1);
    client.listen(
        ORDERS.concurrency(4).byQueue(),
        message -> {
          work(message);
          throw new IllegalStateException("is sent back");
        });
    nextOfMember(ProtocolCodes.PULL)
        .answer(
            ProtocolCodes.SUCCESS,
            ScriptedServer.message(5, "a"),
            "nextBeginOffset",
            "6",
            "incarnation",
            "old");
    ScriptedServer.ReceivedRequest waiting = nextOfMember(ProtocolCodes.PULL);
    mayEnd.release();
    nextOfMember(ProtocolCodes.SEND_BACK).answer(ProtocolCodes.SUCCESS);
    return waiting;
  }

  /** Responds to a group's only member until a request has the code. Ignores the retry topic. */
  private ScriptedServer.ReceivedRequest nextOfMember(int code) throws InterruptedException {
    while (true) {
      ScriptedServer.ReceivedRequest request = server.next();
      if (request.field("topic").startsWith("%RETRY%")) {
        continue;
      }
      if (request.frame().code() == code) {
        return request;
      }
      byte[] members =
          ("{\"consumerIdList\":[\"" + server.clientId() + "\"]}").getBytes(StandardCharsets.UTF_8);
      request.answer(ProtocolCodes.SUCCESS, members, "offset", "5", "incarnation", "old");
    }
  }

  @Test
  void aPauseIsToldByItsNumberIfItHasOne() {
    assertThat(Stream.of(1, 1_000, 2_500, 60_000).map(ms -> DelayLevels.of(Duration.ofMillis(ms))))
        .containsExactly(1, 1, 2_500, 5);
  }

  @Test
  void asManyAreWantedAsTheListenerFinishesInASecond() {
    PrefetchLimiter load = new PrefetchLimiter(false, 4, 1);
    assertThat(load.demand()).as("before anything is known").isEqualTo(4);

    load.onHandled(1, TimeUnit.MILLISECONDS.toNanos(100));
    assertThat(load.demand()).isEqualTo(40);
    load.onQueued(21, 1);
    assertThat(load.demand()).as("more than half is there").isZero();
    load.onDequeued(21, 1);
    load.onFetched(2, 8 << 20);
    assertThat(load.demand()).as("of 4 MiB each").isEqualTo(8);
    PrefetchLimiter batches = new PrefetchLimiter(false, 4, 100);
    batches.onFetched(2, 8 << 20);
    assertThat(batches.demand()).as("also for large batches").isEqualTo(8);
  }
}
