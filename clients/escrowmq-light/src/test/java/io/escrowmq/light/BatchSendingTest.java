package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.ScriptedServer.ReceivedRequest;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests sending to a broker that accepts record batches. */
@Timeout(60)
final class BatchSendingTest {

  private static final Outgoing ORDER = Outgoing.to("orders", "one coffee");

  private final ManualClock clock = new ManualClock();
  private ScriptedServer server;
  private EscrowClient client;

  @BeforeEach
  void start() throws IOException {
    server = new ScriptedServer();
    server.acceptsRecordBatches(true);
    client = EscrowClient.at(server.address()).clock(clock).start();
  }

  @AfterEach
  void close() throws IOException {
    Thread.currentThread().interrupt(); // requests that the script has left unanswered
    client.close();
    Thread.interrupted();
    server.close();
  }

  private static ClientException.Kind kindOf(CompletableFuture<?> send) {
    return ClientFutures.failureOf(
            Objects.requireNonNull(send.handle((sent, failure) -> failure).join(), "it succeeded"))
        .kind();
  }

  private static List<MessageView> messagesOf(ReceivedRequest batch) {
    return Envelopes.messagesOf(batch.frame().body(), batch.frame().number("bornTimestamp"));
  }

  private static List<String> textsOf(ReceivedRequest batch) {
    return messagesOf(batch).stream().map(it -> new String(it.copyBody(), UTF_8)).toList();
  }

  private ReceivedRequest nextBatch() throws InterruptedException {
    return server.next(ProtocolCodes.SEND_RECORD_BATCHES);
  }

  private ReceivedRequest nextSingle() throws InterruptedException {
    return server.next(ProtocolCodes.SEND);
  }

  /** Sends messages while two requests are unanswered, and then answers these requests. */
  private List<CompletableFuture<Sent>> gather(String... texts) throws InterruptedException {
    List<CompletableFuture<Sent>> ahead = List.of(client.sendAsync(ORDER), client.sendAsync(ORDER));
    List<ReceivedRequest> unanswered = List.of(nextSingle(), nextSingle());
    List<CompletableFuture<Sent>> all =
        Stream.of(texts).map(text -> client.sendAsync(Outgoing.to("orders", text))).toList();
    unanswered.forEach(request -> request.stored(0));
    ahead.forEach(CompletableFuture::join);
    return all;
  }

  private List<CompletableFuture<Sent>> sendInOrder(String... texts) {
    return Stream.of(texts)
        .map(text -> client.sendAsync(Outgoing.to("orders", text).orderedBy("ann")))
        .toList();
  }

  private void hangUp(ReceivedRequest request) throws IOException {
    request.hangUp();
    clock.advance(Duration.ofMillis(100));
  }

  @Test
  void sendsBehindTwoUnansweredRequestsShareOne() throws Exception {
    List<CompletableFuture<Sent>> all = gather("a", "b", "c");
    ReceivedRequest batch = nextBatch();
    batch.stored(40);

    assertThat(textsOf(batch)).containsExactly("a", "b", "c");
    assertThat(all).map(it -> it.join().offset()).containsExactly(40L, 41L, 42L);
    assertThat(all)
        .map(it -> it.join().id())
        .isEqualTo(messagesOf(batch).stream().map(it -> it.stored().id()).toList());
  }

  @Test
  void aBatchInDoubtIsRepeatedUnchanged() throws Exception {
    List<CompletableFuture<Sent>> all = gather("a", "b");
    ReceivedRequest first = nextBatch();
    hangUp(first);
    ReceivedRequest second = nextBatch();
    second.stored(7);

    assertThat(first.field("repeated")).isEqualTo("false");
    assertThat(second.field("repeated")).isEqualTo("true");
    assertThat(second.frame().body()).isEqualTo(first.frame().body());
    assertThat(second.field("bornTimestamp")).isEqualTo(first.field("bornTimestamp"));
    assertThat(all.get(1).join().offset()).isEqualTo(8);
  }

  @Test
  void aFailedHeartbeatDoesNotSplitABatchInDoubt() throws Exception {
    List<CompletableFuture<Sent>> all = gather("a", "b");
    ReceivedRequest first = nextBatch();
    server.failHeartbeats();
    hangUp(first);
    nextBatch().stored(7);

    assertThat(all.get(1).join().offset()).isEqualTo(8);
  }

  @Test
  void aSlowCallbackDoesNotKeepAStoredMessageInMemory() throws Exception {
    checkMessageIsReleased(ProtocolCodes.SUCCESS);
  }

  @Test
  void aSlowCallbackDoesNotKeepARefusedMessageInMemory() throws Exception {
    checkMessageIsReleased(ProtocolCodes.MESSAGE_ILLEGAL);
  }

  private void checkMessageIsReleased(int responseCode) throws InterruptedException {
    CompletableFuture<Boolean> mayReturn = new CompletableFuture<>();
    WeakReference<Outgoing> message = sendWithBlockedCallback(mayReturn);
    nextSingle().answer(responseCode, "queueId", "0", "queueOffset", "0");
    try {
      Awaitility.await()
          .until(() -> {
            System.gc();
            return message.get() == null;
          });
    } finally {
      mayReturn.complete(true);
    }
  }

  private WeakReference<Outgoing> sendWithBlockedCallback(CompletableFuture<Boolean> mayReturn) {
    Outgoing message = Outgoing.to("orders", "large");
    CompletableFuture<Boolean> unused =
        client.sendAsync(message).handle((sent, failure) -> mayReturn.join());
    return new WeakReference<>(message);
  }

  @Test
  void eachMessageOfARefusedBatchGetsItsOwnOutcome() throws Exception {
    List<CompletableFuture<Sent>> all = gather("good", "bad");
    nextBatch().answer(ProtocolCodes.MESSAGE_ILLEGAL);
    ReceivedRequest good = nextSingle();
    good.stored(3);
    nextSingle().answer(ProtocolCodes.MESSAGE_ILLEGAL);

    assertThat(good.field("repeated")).isEqualTo("false");
    assertThat(all.get(0).join().offset()).isEqualTo(3);
    assertThat(kindOf(all.get(1))).isEqualTo(ClientException.Kind.REFUSED);
  }

  @Test
  void aBatchInDoubtGoesToAnOlderServerAsRepeatedSinglesWithTheSameIds() throws Exception {
    List<CompletableFuture<Sent>> all = gather("a", "b");
    ReceivedRequest batch = nextBatch();
    server.acceptsRecordBatches(false);
    hangUp(batch);

    for (MessageView message : messagesOf(batch)) {
      ReceivedRequest single = nextSingle();
      assertThat(single.field("repeated")).isEqualTo("true");
      assertThat(single.field("properties")).contains(message.stored().id());
      assertThat(single.frame().number("bornTimestamp")).isEqualTo(message.bornMs());
      single.answer(single.text().equals("a") ? 0 : 16, "queueId", "0", "queueOffset", "5");
    }
    assertThat(all.get(0).join().offset()).isEqualTo(5);
    assertThat(kindOf(all.get(1))).isEqualTo(ClientException.Kind.OUTCOME_UNKNOWN);
  }

  @Test
  void anOlderServerGetsEverySendAtOnce() throws Exception {
    server.acceptsRecordBatches(false);
    List<CompletableFuture<Sent>> all =
        Stream.generate(() -> client.sendAsync(ORDER)).limit(50).toList();
    for (int i = 0; i < all.size(); i++) {
      assertThat(nextSingle().field("repeated")).isEqualTo("false");
    }
  }

  @Test
  void aBatchFollowsItsBrokerToANewServer() throws Exception {
    try (ScriptedServer other = new ScriptedServer()) {
      other.acceptsRecordBatches(true);
      List<CompletableFuture<Sent>> all = gather("a", "b");
      ReceivedRequest first = nextBatch();
      server.routesTo(Map.of("a", other));
      client.clientContext().topicRouteCache().query("orders").join();
      ReceivedRequest moved = other.next(ProtocolCodes.SEND_RECORD_BATCHES);
      moved.answer(ProtocolCodes.BUSY);
      other.next(ProtocolCodes.SEND_RECORD_BATCHES).stored(1);

      assertThat(moved.frame().body()).isEqualTo(first.frame().body());
      assertThat(all.get(1).join().offset()).isEqualTo(2);
    }
  }

  @Test
  void theWaitingMessagesOfAKeyLeaveTogetherButNeverPassASingleOne() throws Exception {
    sendInOrder("1", "2", "3");
    Outgoing delayed = Outgoing.to("orders", "4").orderedBy("ann").deliverAt(Instant.EPOCH);
    CompletableFuture<Sent> unused = client.sendAsync(delayed);
    CompletableFuture<Sent> last = sendInOrder("5", "6").get(1);

    nextSingle().stored(0);
    nextBatch().answer(ProtocolCodes.BUSY);
    ReceivedRequest again = nextBatch();
    again.stored(1);
    ReceivedRequest single = nextSingle();
    single.stored(0);
    ReceivedRequest rest = nextBatch();
    rest.stored(3);

    assertThat(textsOf(again)).containsExactly("2", "3");
    assertThat(again.field("queueId")).isEqualTo("" + Math.abs("ann".hashCode() % 2));
    assertThat(single.text()).isEqualTo("4");
    assertThat(textsOf(rest)).containsExactly("5", "6");
    assertThat(last.join().offset()).isEqualTo(4);
  }

  @Test
  void aRefusedMessageOfAnOrderedBatchFailsOnlyItsSuccessors() throws Exception {
    List<CompletableFuture<Sent>> all = sendInOrder("1", "2", "bad", "4");
    nextSingle().stored(0);
    nextBatch().answer(ProtocolCodes.MESSAGE_ILLEGAL);
    nextSingle().stored(1);
    nextSingle().answer(ProtocolCodes.MESSAGE_ILLEGAL);

    assertThat(all.get(1).join().offset()).isOne();
    assertThat(kindOf(all.get(2))).isEqualTo(ClientException.Kind.REFUSED);
    assertThat(kindOf(all.get(3))).isEqualTo(ClientException.Kind.UNAVAILABLE);
    assertThat(server.waiting()).isZero();
  }

  @Test
  void aCallbackMayWaitForAnotherMessageOfItsBatch() throws Exception {
    List<CompletableFuture<Sent>> all = gather("a", "b");
    CompletableFuture<Sent> both = all.get(0).thenApply(first -> all.get(1).join());
    nextBatch().stored(5);

    assertThat(both.join().offset()).isEqualTo(6);
  }

  @Test
  void compressionAppliesToALoneLargeMessageToo() throws Exception {
    client.close();
    client = EscrowClient.at(server.address()).clock(clock).compressBatches(true).start();
    String text = "coffee ".repeat(500);
    CompletableFuture<Sent> sent = client.sendAsync(Outgoing.to("orders", text));
    ReceivedRequest batch = nextBatch();
    batch.stored(2);

    assertThat(batch.frame().body().remaining()).isLessThan(200);
    assertThat(textsOf(batch)).containsExactly(text);
    assertThat(sent.join().offset()).isEqualTo(2);
  }

  @Test
  void theLimitOfMessagesInFlightMustBePositive() {
    assertThatThrownBy(() -> EscrowClient.at(server.address()).maxInFlight(0))
        .hasMessageContaining("1 to 262144");
  }

  @Test
  void messagesWithPrioritiesShareNoRequest() throws Exception {
    List<CompletableFuture<Sent>> all =
        Stream.of(0, 1, 2, 3, 4).map(it -> client.sendAsync(ORDER.priority(it))).toList();
    for (int i = 0; i < all.size(); i++) {
      ReceivedRequest single = nextSingle();
      assertThat(single.field("properties")).contains("_SYS_MSG_PRIORITY_");
      single.stored(i);
    }
    all.forEach(CompletableFuture::join);
  }

  @Test
  void aPriorityThatWouldBeIgnoredIsRefused() {
    server.acceptsRecordBatches(false);

    assertThatThrownBy(() -> client.send(ORDER.priority(1)))
        .hasMessageContainingAll("was refused", "Upgrade the server");
    assertThatThrownBy(() -> ORDER.priority(1).orderedBy("a")).hasMessageContaining("both");
    assertThatThrownBy(() -> ORDER.orderedBy("a").priority(1)).hasMessageContaining("both");
    assertThatThrownBy(() -> ORDER.priority(-1)).hasMessageContaining("negative");
  }
}
