package io.escrowmq.crash.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Sent;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** The behaviour of the light client with any server that speaks the remoting protocol. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 3, unit = TimeUnit.MINUTES)
abstract class LightContract {

  static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(90);
  static final Duration MOMENT = Duration.ofMillis(50);

  final BlockingQueue<Received> inbox = new LinkedBlockingQueue<>();
  EscrowClient client;
  String topic;
  Listening listening;

  abstract String nameServer();

  @BeforeEach
  void connect(TestInfo test) {
    client = EscrowClient.at(nameServer()).timeout(AWAIT_TIMEOUT).start();
    topic = "t" + Integer.toHexString(test.getDisplayName().hashCode());
    listening = Listening.to(topic, "g-" + topic);
    inbox.clear();
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  Received next() throws InterruptedException {
    return Objects.requireNonNull(
        inbox.poll(AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS), "nothing came");
  }

  List<String> next(int count) throws InterruptedException {
    List<String> texts = new ArrayList<>();
    while (texts.size() < count) {
      texts.add(next().text());
    }
    return texts;
  }

  void sendAll(Stream<Outgoing> messages) {
    client.sendEach(messages.toList()).forEach(CompletableFuture::join);
  }

  static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  @Test
  void aListenerWaitsForItsTopicAndGetsAllThatWasSaid() throws Exception {
    client.listen(listening.tags("eu", "uk"), inbox::add);
    client.send(Outgoing.to(topic, "elsewhere").tag("us"));
    Sent sent =
        client.send(Outgoing.to(topic, "größe").tag("eu").key("a").key("b").property("shop", "7"));

    Received got = next();
    assertThat(got.id()).isEqualTo(sent.id());
    assertThat(got.text()).isEqualTo("größe");
    assertThat(got.keys()).containsExactly("a", "b");
    assertThat(got.properties()).containsExactly(Map.entry("shop", "7"));
    assertThat(got.attempt()).isOne();
  }

  @Test
  void whatWasAcknowledgedDoesNotComeAgain() throws Exception {
    sendAll(numbers(600).stream().map(number -> Outgoing.to(topic, number)));
    Subscription first = client.listen(listening, 100, inbox::addAll);
    assertThat(next(600)).containsExactlyInAnyOrderElementsOf(numbers(600));
    first.close();

    // An ordered listener receives nothing while an earlier message of its queue is unacknowledged.
    client.listen(listening.ordered(), inbox::add);
    sendAll(numbers(8).stream().map(key -> Outgoing.to(topic, "new").orderedBy(key)));
    assertThat(next(8)).containsOnly("new");
  }

  @Test
  void aMessageOnWhichTheListenerFailsComesAgainBeforeTheRestOfItsKey() throws Exception {
    sendAll(
        Stream.of("good", "bad", "fine").map(text -> Outgoing.to(topic, text).orderedBy("one")));
    client.listen(
        listening.retryAfter(MOMENT),
        10,
        some -> {
          if (some.stream().anyMatch(it -> it.text().equals("bad") && it.attempt() < 3)) {
            throw new IOException("not yet");
          }
          inbox.addAll(some);
        });

    assertThat(Stream.of(next(), next(), next()).map(it -> it.text() + it.attempt()))
        .containsExactly("good1", "bad3", "fine1");
  }

  @Test
  void inOrderAFailureHoldsUpItsQueueAndNoOther() throws Exception {
    sendAll(numbers(50).stream().map(number -> Outgoing.to(topic, number).orderedBy("a")));
    AtomicBoolean mended = new AtomicBoolean();
    CountDownLatch stuck = new CountDownLatch(1);
    client.listen(
        listening.ordered().concurrency(1).retryAfter(MOMENT),
        message -> {
          if (message.text().equals("20") && !mended.get()) {
            stuck.countDown();
            throw new IOException("not yet");
          }
          inbox.add(message);
        });
    stuck.await();
    client.send(Outgoing.to(topic, "other").orderedBy("b"));

    assertThat(next(20)).isEqualTo(numbers(20));
    assertThat(next().text()).isEqualTo("other");
    mended.set(true);
    assertThat(next(30)).isEqualTo(numbers(50).subList(20, 50));
  }

  /** "Aa" and "BB" have the same hash, which is all that brokers compare. */
  @Test
  void aTagThatOnlyLooksAlikeIsLeftOut() throws Exception {
    sendAll(Stream.of("BB", "Aa").map(tag -> Outgoing.to(topic, tag).tag(tag).orderedBy("one")));

    client.listen(listening.tags("Aa").ordered(), inbox::add);
    client.listen(
        Listening.to(topic, "queues-" + topic).tags("Aa").ordered().byQueue(), inbox::add);

    assertThat(next(2)).containsOnly("Aa");
  }

  @Test
  void byQueueTheNextSubscriptionGoesOnWhereTheLastOneEnded() throws Exception {
    sendAll(numbers(600).stream().map(number -> Outgoing.to(topic, number)));
    client.send(Outgoing.to(topic + "-too", "600"));
    Listening both = listening.and(topic + "-too").byQueue();
    Subscription first = client.listen(both, 1_000, inbox::addAll);
    assertThat(next(601)).containsExactlyInAnyOrderElementsOf(numbers(601));
    assertThatThrownBy(() -> client.listen(both, inbox::add)).hasMessageContaining("already");
    first.close();

    client.listen(both.ordered(), inbox::add);
    sendAll(numbers(8).stream().map(key -> Outgoing.to(topic, "new").orderedBy(key)));

    assertThat(next(8)).containsOnly("new");
  }

  @Test
  void byQueueAFailureComesAgainUntilItsAttemptsEndOrAHandlerDecides() throws Exception {
    sendAll(Stream.of("stubborn", "hopeless", "harmless").map(text -> Outgoing.to(topic, text)));
    Map<String, Verdict> verdicts =
        Map.of(
            "stubborn",
            Verdict.retry(),
            "hopeless",
            Verdict.deadLetter(),
            "harmless",
            Verdict.done());
    Queue<String> attempts = new ConcurrentLinkedQueue<>();

    client.listen(
        listening
            .byQueue()
            .attempts(2)
            .retryAfter(MOMENT)
            .onFailure((message, _) -> verdicts.get(message.text())),
        message -> {
          attempts.add(message.topic() + " " + message.text() + message.attempt());
          throw new IOException("never");
        });
    client.listen(Listening.to("%DLQ%g-" + topic, "mourners-" + topic).byQueue(), inbox::add);

    assertThat(next(2)).containsExactly("hopeless", "stubborn");
    assertThat(attempts)
        .containsExactlyInAnyOrder(
            topic + " stubborn1", topic + " stubborn2", topic + " hopeless1", topic + " harmless1");
  }

  @Test
  void inOrderTheLastAttemptMakesADeadLetterThatCountsThemAllAndTheQueueGoesOn() throws Exception {
    sendAll(Stream.of("poison", "next").map(text -> Outgoing.to(topic, text).orderedBy("one")));
    client.listen(
        listening.byQueue().ordered().attempts(3).retryAfter(MOMENT),
        message -> {
          assertThat(message.text()).isNotEqualTo("poison");
          inbox.add(message);
        });
    assertThat(next().text()).isEqualTo("next");

    client.listen(Listening.to("%DLQ%g-" + topic, "mourners-" + topic).byQueue(), inbox::add);

    Received letter = next();
    assertThat(letter.text() + letter.attempt()).isEqualTo("poison4");
    assertThat(letter.exceptionClass()).contains("java.lang.AssertionError");
    assertThat(letter.property("RETRY_TOPIC")).contains(topic);
  }

  @Test
  void aBroadcastBringsEachClientWhatIsSentWhileItListens() throws Exception {
    client.send(Outgoing.to(topic, "before"));
    try (EscrowClient other = EscrowClient.at(nameServer()).start()) {
      for (EscrowClient one : List.of(client, other)) {
        assertThat(one.listen(listening.broadcast(), inbox::add).awaitStart(AWAIT_TIMEOUT))
            .isTrue();
      }
      client.send(Outgoing.to(topic, "news"));

      assertThat(next(2)).containsOnly("news");
    }
  }

  @Test
  void aMessageForLaterComesThen() throws Exception {
    Instant due = Instant.now().plusSeconds(2);
    client.send(Outgoing.to(topic, "later").deliverAt(due));
    client.send(Outgoing.to(topic, "now"));
    client.listen(listening, inbox::add);

    assertThat(next(2)).containsExactlyInAnyOrder("now", "later");
    // Apache RocketMQ's timer has steps of a second.
    assertThat(Instant.now()).isAfter(due.minusSeconds(1));
  }

  @Test
  void requestsAndRepliesCrossBetweenBothClients() throws Exception {
    client.send(Outgoing.to(topic, "no request"));
    client.listen(
        listening,
        message -> {
          inbox.add(message);
          if (message.isRequest()) {
            message.reply(("light: " + message.text()).getBytes(UTF_8));
          }
        });
    assertThat(next().isRequest()).isFalse();
    assertThat(client.request(Outgoing.to(topic, "a"), AWAIT_TIMEOUT))
        .asString(UTF_8)
        .isEqualTo("light: a");

    DefaultMQProducer official = official();
    try {
      Message reply =
          official.request(new Message(topic, "b".getBytes(UTF_8)), AWAIT_TIMEOUT.toMillis());
      assertThat(reply.getBody()).asString(UTF_8).isEqualTo("light: b");
    } finally {
      Thread.ofVirtual().start(official::shutdown);
    }
  }

  DefaultMQProducer official() throws Exception {
    DefaultMQProducer producer = new DefaultMQProducer("official-" + topic);
    producer.setNamesrvAddr(nameServer());
    producer.setInstanceName(topic + System.nanoTime());
    producer.setSendMsgTimeout((int) AWAIT_TIMEOUT.toMillis());
    producer.start();
    return producer;
  }
}
