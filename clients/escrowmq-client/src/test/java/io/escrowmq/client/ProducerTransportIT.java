package io.escrowmq.client;

import static io.escrowmq.client.LoopbackServer.answer;
import static io.escrowmq.client.LoopbackServer.hangUp;
import static io.escrowmq.client.LoopbackServer.silence;
import static io.escrowmq.client.LoopbackServer.tear;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.client.EscrowException.Kind;
import io.escrowmq.client.LoopbackServer.RequestHandler;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.remoting.exception.RemotingConnectException;
import org.apache.rocketmq.remoting.exception.RemotingTimeoutException;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the transport over the official client's connections, against a server that misbehaves. */
@Timeout(300)
final class ProducerTransportIT {

  private static final int TRIES = 4;
  private static final Duration FOREVER = Duration.ofDays(1);
  private static final int SHORT_MS = 1_000;

  /**
   * A timeout longer than a test may take, for tests that must finish without waiting for a
   * timeout.
   */
  private static final int LONG_MS = 600_000;

  /**
   * The longest wait after a connection has closed. The official client 5.5.0 fails the requests of
   * a closed connection at once, unless another of its threads has already replaced that
   * connection. In that case, the requests wait for their timeout.
   */
  private static final int MISSED_DEATH_MS = 5_000;

  private static final AtomicInteger names = new AtomicInteger();

  private final LoopbackServer server = new LoopbackServer();
  private final DefaultMQProducer producer = new DefaultMQProducer("g");

  @BeforeEach
  void start() throws MQClientException {
    producer.setNamesrvAddr(server.address());
    producer.setInstanceName("transport-" + names.incrementAndGet());
    producer.setPollNameServerInterval(LONG_MS);
    producer.start();
  }

  @AfterEach
  void stop() {
    producer.shutdown();
    server.close();
  }

  @Test
  void sendsWhatItIsGiven() throws EscrowException {
    transport(LONG_MS).call("a", "debits", 30_002, Map.of("sequence", "7"), "body".getBytes(UTF_8));

    RemotingCommand request = server.requests().get(0);
    assertThat(request.getCode()).isEqualTo(30_002);
    assertThat(request.getExtFields()).containsEntry("sequence", "7");
    assertThat(request.getBody()).asString(UTF_8).isEqualTo("body");
  }

  @Test
  void knowsTheQueuesOfTopicsThatExist() {
    ProducerTransport transport = transport(LONG_MS);
    assertThat(transport.queues("debits")).hasSize(4);
    assertThat(transport.queues("nowhere")).isEmpty();
    server.close();
    assertThat(transport.queues("elsewhere")).isEmpty();
    assertThat(transport.queues("debits")).as("what was known stays").hasSize(4);
  }

  @Test
  void oneLookUpFindsOutThatThereIsNoTopic() {
    ProducerTransport transport = new ProducerTransport(producer, LONG_MS, TRIES, FOREVER);
    for (int i = 0; i < 10; i++) {
      assertThat(transport.queues("nowhere")).isEmpty();
    }
    assertThat(server.lookUps())
        .as("the official client looks once by itself, soon after its start")
        .hasSizeBetween(10, 11);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 16, 604, 30_101, 30_102, 30_103, 30_104})
  void anAnswerThatWillNotChangeIsFinal(int code) {
    server.then(answer(code));
    assertThatExceptionOfType(EscrowException.class)
        .isThrownBy(() -> call(transport(LONG_MS)))
        .satisfies(e -> assertThat(e.kind()).isEqualTo(TransactionCodes.kind(code)))
        .withMessageContaining(code + ": told so");
    assertThat(server.requests()).hasSize(1);
  }

  @Test
  void aRefusalAfterALostResponseIsAnUnknownOutcome() {
    server.then(hangUp(), answer(16));
    assertUnknown(() -> call(transport(MISSED_DEATH_MS))).hasMessageContaining("16: told so");
  }

  @Test
  void aRefusalAfterAnUnavailableServerIsAnUnknownOutcome() {
    server.then(answer(14), answer(16));
    assertUnknown(() -> call(transport(LONG_MS))).hasMessageContaining("16: told so");
  }

  @Test
  void aRefusalAfterABusyServerIsARefusal() {
    server.then(answer(2), answer(16));
    assertThatExceptionOfType(EscrowException.class)
        .isThrownBy(() -> call(transport(LONG_MS)))
        .satisfies(e -> assertThat(e.kind()).isEqualTo(Kind.REFUSED));
  }

  /** The retries must end in time, because a committing application holds database locks. */
  @Test
  void patienceEndsTheTries() {
    ProducerTransport hurried =
        new ProducerTransport(producer, LONG_MS, 1_000, Duration.ofMillis(300));
    hurried.queues("debits");
    server.then(Collections.nCopies(1_000, answer(2)).toArray(RequestHandler[]::new));

    long beginNanos = System.nanoTime();
    assertUnknown(() -> call(hurried)).hasMessageContaining("times; last error: 2: told so");
    assertThat(since(beginNanos)).isBetween(Duration.ofMillis(300), Duration.ofSeconds(20));
    assertThat(server.requests()).hasSizeBetween(1, 4);
  }

  @Test
  void aConnectionThatDiesIsNotWaitedFor() {
    ProducerTransport transport = transport(MISSED_DEATH_MS);
    assertThat(IntStream.range(0, 5).boxed())
        .as("one of them is noticed at once")
        .anySatisfy(attempt -> {
          server.then(hangUp());
          long start = System.nanoTime();
          call(transport);
          assertThat(since(start)).isLessThan(Duration.ofMillis(MISSED_DEATH_MS));
        });
  }

  @Test
  void aConnectionThatDiesEveryTimeEndsInAnUnknownOutcome() {
    server.then(hangUp(), tear(), hangUp(), hangUp(), hangUp());
    assertUnknown(() -> call(transport(MISSED_DEATH_MS)));
    assertThat(server.requests()).hasSize(TRIES);
  }

  @Test
  void silenceEndsInAnUnknownOutcome() {
    server.then(silence(), silence(), silence(), silence(), silence());
    long start = System.nanoTime();
    assertUnknown(() -> call(transport(SHORT_MS)))
        .hasCauseInstanceOf(RemotingTimeoutException.class);

    assertThat(server.requests()).hasSize(TRIES);
    assertThat(since(start)).isGreaterThanOrEqualTo(Duration.ofMillis(TRIES * SHORT_MS));
  }

  @Test
  void aServerThatComesBackAtItsAddressIsFound() throws Exception {
    ProducerTransport transport = transport(LONG_MS);
    call(transport);
    int port = server.port();
    server.close();
    assertUnknown(() -> call(transport)).hasCauseInstanceOf(RemotingConnectException.class);

    try (LoopbackServer again = new LoopbackServer(port)) {
      assertThat(call(transport).getCode()).isZero();
      assertThat(again.requests()).isNotEmpty();
    }
  }

  @Test
  void aBrokerThatNobodyKnowsIsAnUnknownOutcomeWithItsName() {
    assertUnknown(() -> transport(SHORT_MS).call("b", "debits", 30_001, Map.of(), null))
        .hasMessageContaining("no address of broker b");
    assertThat(server.requests()).isEmpty();
  }

  @Test
  void anInterruptEndsTheWaitAndIsKept() throws InterruptedException {
    CountDownLatch asked = new CountDownLatch(1);
    server.then((request, line) -> asked.countDown());
    AtomicReference<Throwable> thrown = new AtomicReference<>();
    AtomicReference<Boolean> kept = new AtomicReference<>(false);
    Thread caller =
        new Thread(() -> {
          try {
            call(transport(LONG_MS));
          } catch (EscrowException e) {
            thrown.set(e);
            kept.set(Thread.currentThread().isInterrupted());
          }
        });
    caller.start();
    assertThat(asked.await(1, TimeUnit.MINUTES)).isTrue();
    caller.interrupt();
    caller.join(TimeUnit.MINUTES.toMillis(1));

    assertThat(thrown.get())
        .isInstanceOfSatisfying(
            EscrowException.class, e -> assertThat(e.kind()).isEqualTo(Kind.OUTCOME_UNKNOWN));
    assertThat(kept.get()).isTrue();
    assertThat(server.requests()).hasSize(1);
  }

  @Test
  void anInterruptBetweenTwoTriesEndsThemToo() throws InterruptedException {
    AtomicReference<Thread> caller = new AtomicReference<>();
    server.then((request, line) -> {
      answer(2).treat(request, line);
      caller.get().interrupt();
    });
    AtomicReference<Throwable> thrown = new AtomicReference<>();
    caller.set(
        new Thread(() -> {
          try {
            call(transport(LONG_MS));
          } catch (EscrowException e) {
            thrown.set(e);
          }
        }));
    caller.get().start();
    caller.get().join(TimeUnit.MINUTES.toMillis(1));

    assertThat(thrown.get())
        .isInstanceOfSatisfying(
            EscrowException.class, e -> assertThat(e.kind()).isEqualTo(Kind.OUTCOME_UNKNOWN));
    assertThat(server.requests()).hasSize(1);
  }

  private ProducerTransport transport(int timeoutMs) {
    ProducerTransport transport = new ProducerTransport(producer, timeoutMs, TRIES, FOREVER);
    transport.queues("debits");
    return transport;
  }

  private static RemotingCommand call(ProducerTransport transport) throws EscrowException {
    return transport.call("a", "debits", 30_003, Map.of("decision", "COMMIT"), null);
  }

  private static Duration since(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private static org.assertj.core.api.AbstractThrowableAssert<?, ?> assertUnknown(
      org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
    return assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            EscrowException.class, e -> assertThat(e.kind()).isEqualTo(Kind.OUTCOME_UNKNOWN));
  }
}
