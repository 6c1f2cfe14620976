package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.tracing.MessageSpan;
import io.escrowmq.spi.protocol.tracing.MessageSpan.CheckedBack;
import io.escrowmq.spi.protocol.tracing.MessageSpan.Decided;
import io.escrowmq.spi.protocol.tracing.MessageSpan.Delivered;
import io.escrowmq.spi.protocol.tracing.MessageSpan.Held;
import io.escrowmq.spi.protocol.tracing.MessageSpan.Parked;
import io.escrowmq.spi.protocol.tracing.TraceContext;
import io.escrowmq.spi.protocol.tracing.TracedMessage;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.tx.rules.CheckPolicy;
import io.escrowmq.tx.rules.CheckRules;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The spans that a broker records, and the trace context on the way of a message. */
final class SpansTest {

  private static final String TRACE = "00-0af7651916cd43dd8448eb211c80319c-";
  private static final TraceContext FIRST = new TraceContext(TRACE + "b7ad6b7169203331-01", "a=1");
  private static final TraceContext SECOND = new TraceContext(TRACE + "00f067aa0ba902b7-01", "");
  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);
  private static final CheckPolicy TWO_CHECKS =
      new CheckPolicy(
          CheckRules.regular(CHECK_INTERVAL, CHECK_INTERVAL, 2, Duration.ofDays(365)),
          500,
          100,
          Duration.ofMillis(1));

  private final List<MessageSpan> spans = new CopyOnWriteArrayList<>();
  private final BrokerFixture fixture =
      new BrokerFixture(BrokerSettings.DEFAULT.withChecks(TWO_CHECKS));
  private final FakeConnection connection = new FakeConnection("client");

  @BeforeEach
  void start() {
    fixture.spans = spans::add;
    fixture.restart();
    fixture.topic("orders", 1);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransactionHasOneSpanForEachStepAlsoAfterARestart(boolean restart) {
    long heldAtMs = fixture.time.nowMs();
    SendReceipt receipt = fixture.send(half(traced(FIRST)));
    fixture.send(half(traced(SECOND)));
    if (restart) {
      fixture.restart();
    }
    fixture.pass(Duration.ofSeconds(2));
    end(receipt, Decision.COMMIT);
    end(receipt, Decision.COMMIT);
    fixture.pass(Duration.ofSeconds(1));
    pull(QUEUE);

    List<TracedMessage> message = List.of(new TracedMessage(FIRST, QUEUE, "K", 4));
    assertThat(spans)
        .containsExactly(
            new MessageSpan(new Held("producers"), message, heldAtMs, heldAtMs),
            new MessageSpan(
                new Decided("producers", true, "PRODUCER"), message, heldAtMs, heldAtMs + 2_000),
            new MessageSpan(
                new Delivered("readers", "", 0, 1), message, heldAtMs + 2_000, heldAtMs + 3_000));
  }

  @Test
  void checkBacksAndParkingHaveSpans() {
    fixture.broker.groups().heartbeat(connection, BrokerFixture.producer("client", "producers"));
    SendReceipt receipt = fixture.send(half(traced(FIRST)));

    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> {
          fixture
              .broker
              .groups()
              .heartbeat(connection, BrokerFixture.producer("client", "producers"));
          fixture.pass(Duration.ofSeconds(1));
          return spans.getLast().step() instanceof Parked;
        });
    end(receipt, Decision.ROLLBACK);

    assertThat(spans)
        .extracting(MessageSpan::step)
        .containsExactly(
            new Held("producers"),
            new CheckedBack("producers", 1),
            new CheckedBack("producers", 2),
            new Parked("producers", "CHECKS_USED_UP"),
            new Decided("producers", false, "PRODUCER"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theDecisionOnSeveralMessagesRefersToEachTracedOne(boolean restart) {
    JointServices.OpenRequest open =
        new JointServices.OpenRequest("producers", "transfer-17", "client", Optional.empty());
    String id = get(joint().open(open)).transactionId();
    add(id, 0, Requests.to("orders").key("untraced"));
    add(id, 1, traced(FIRST));
    if (restart) {
      fixture.restart();
    }
    add(id, 2, traced(SECOND).key("L"));

    get(
        joint()
            .end(
                new JointServices.EndRequest(
                    id, "producers", "client", Decision.ROLLBACK, Optional.empty(), false)));

    assertThat(spans)
        .extracting(span -> span.messages().stream().map(TracedMessage::context).toList())
        .containsExactly(List.of(FIRST), List.of(SECOND), List.of(FIRST, SECOND));
    assertThat(spans.getLast().step()).isEqualTo(new Decided("producers", false, "PRODUCER"));
  }

  @ParameterizedTest
  @ValueSource(strings = {TRACE + "b7ad6b7169203331-00", TRACE + "0000000000000000-01", "01"})
  void aMessageThatIsNotSampledOrHasAnInvalidContextPassesWithoutSpans(String parent) {
    end(fixture.send(half(traced(new TraceContext(parent, "")))), Decision.COMMIT);
    pull(QUEUE);

    assertThat(fixture.messages(QUEUE).getFirst().property("traceparent")).contains(parent);
    assertThat(spans).isEmpty();
  }

  @Test
  void theContextSurvivesADelayARetryAndTheDeadLetterQueue() {
    QueueId retries = new QueueId("%RETRY%readers", 0);
    QueueId deadLetters = new QueueId("%DLQ%readers", 0);
    fixture.send(traced(FIRST).property("TIMER_DELAY_SEC", "5"));
    for (QueueId queue : List.of(QUEUE, retries)) {
      fixture.pass(Duration.ofMinutes(1));
      pull(queue);
      Message failed = fixture.messages(queue).getFirst();
      get(
          fixture
              .broker
              .sending()
              .sendBack(
                  new SendBackRequest("readers", failed.position(), "", 0, OptionalInt.of(1))));
    }
    pull(deadLetters);

    assertThat(spans)
        .extracting(span -> span.messages().getFirst())
        .containsExactly(
            new TracedMessage(FIRST, QUEUE, "K", 4),
            new TracedMessage(FIRST, retries, "K", 4),
            new TracedMessage(FIRST, deadLetters, "K", 4));
    assertThat(spans.get(1).step()).isEqualTo(new Delivered("readers", "", 0, 2));
  }

  @Test
  void eachPopIsADeliveryButAPeekIsNot() {
    fixture.send(traced(FIRST));
    PopServices popping = fixture.broker.consuming().popping();
    PopRequest request =
        new PopRequest(
            connection,
            "readers",
            "orders",
            0,
            QueueStride.ALL,
            1,
            1_000,
            0,
            Optional.empty(),
            false,
            "");

    try (PopAnswer peeked = get(popping.peek(request))) {
      assertThat(peeked.messages()).hasSize(1);
    }
    get(popping.pop(request)).close();
    fixture.pass(Duration.ofSeconds(2));
    get(popping.pop(request)).close();

    assertThat(spans)
        .extracting(MessageSpan::step)
        .containsExactly(new Delivered("readers", "", 0, 1), new Delivered("readers", "", 0, 2));
  }

  private static Requests traced(TraceContext context) {
    Requests request = Requests.to("orders").key("K").body("body");
    context.properties().forEach(request::property);
    return request;
  }

  private static Requests half(Requests request) {
    return request
        .property("TRAN_MSG", "true")
        .property("PGROUP", "producers")
        .systemFlag(MessageFormat.FLAG_TRANSACTION_PREPARED);
  }

  private void end(SendReceipt receipt, Decision decision) {
    TransactionHandle handle =
        new TransactionHandle(receipt.queueOffset(), receipt.positions().getFirst());
    get(
        fixture
            .broker
            .sending()
            .transactions()
            .end(
                new TransactionServices.EndRequest(
                    handle, "producers", "client", "", decision, false, true)));
  }

  private JointServices joint() {
    return fixture.broker.sending().multiMessageTransactions();
  }

  private void add(String id, int sequence, Requests message) {
    get(
        joint()
            .add(new JointServices.AddRequest(id, sequence, message.group("producers").build())));
  }

  private void pull(QueueId queue) {
    assertThat(BrokerFixture.bodies(get(fixture.pull(BrokerFixture.pull(connection, queue, 0, 0)))))
        .containsExactly("body");
  }
}
