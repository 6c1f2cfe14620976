package io.escrowmq.sends;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cloudevents.CloudEvent;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.escrowmq.sends.ReplyingApplication.Price;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.ListenerFailedException;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.SendReceipt;
import io.escrowmq.spring.TestServer;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.exception.RequestTimeoutException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the options of sends, in one application. */
@ExtendWith(TestServer.class)
class SendsIT {

  private static final Duration LONG = Duration.ofSeconds(60);

  private static ConfigurableApplicationContext application;
  private static ReplyingApplication desk;
  private static EscrowTemplate messages;
  private static TransactionTemplate transaction;

  @BeforeAll
  static void start(TestServer.Running running) {
    application =
        SpringApplication.run(
            ReplyingApplication.class,
            "--escrowmq.client.servers=" + running.address(),
            "--spring.application.name=desk",
            "--escrowmq.client.send.without-transaction=direct",
            "--spring.main.banner-mode=off");
    desk = application.getBean(ReplyingApplication.class);
    messages = application.getBean(EscrowTemplate.class);
    transaction = new TransactionTemplate(application.getBean(PlatformTransactionManager.class));
  }

  @AfterAll
  static void stop() {
    application.close();
  }

  @Test
  void aReceiptTellsIdAndPlaceOfAMessage() {
    SendReceipt plain = messages.sendForReceipt("notes", "plain");
    SendReceipt later = messages.to("notes").orderingKey("k").sendAsyncForReceipt("async").join();

    assertThat(receipt(read("plain"))).isEqualTo(plain);
    assertThat(receipt(read("async"))).isEqualTo(later);
  }

  @Test
  void whereThePlaceIsNotKnownYetTheReceiptHasNone() {
    SendReceipt delayed =
        messages.to("notes").deliverAfter(Duration.ofMillis(100)).sendForReceipt("delayed");
    SendReceipt within =
        Objects.requireNonNull(
            transaction.execute(status -> messages.sendForReceipt("notes", "within")));

    assertThat(delayed.place()).isEmpty();
    assertThat(within.place()).isEmpty();
    assertThat(read("delayed").getMsgId()).isEqualTo(delayed.messageId());
    assertThat(read("within").getMsgId()).isEqualTo(within.messageId());
  }

  @Test
  void aBlockingSendDoesNotOvertakeAsynchronousSendsWithItsKey() {
    List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
    for (int i = 1; i <= 20; i++) {
      OutgoingMessage message = messages.to("mixed-sends").orderingKey("k");
      sends.add(
          i % 4 == 0
              ? CompletableFuture.completedFuture(message.sendForReceipt("blocking"))
              : message.sendAsyncForReceipt("async"));
    }

    assertThat(sends.stream().map(it -> it.join().place().orElseThrow().offset())).isSorted();
  }

  @Test
  void aBatchListenerAnswersEachRequest() {
    List<String> articles = IntStream.range(0, 24).mapToObj(it -> "article " + it).toList();
    List<CompletableFuture<String>> answers = new ArrayList<>();
    for (String article : articles) {
      answers.add(
          CompletableFuture.supplyAsync(
              () -> messages.to("baskets").orderingKey("k").request(article, String.class, LONG),
              task -> new Thread(task).start()));
    }

    assertThat(answers).map(CompletableFuture::join).isEqualTo(articles);
  }

  @Test
  void anAnswerMayBeAList() {
    List<Price> prices =
        messages
            .to("prices")
            .request(
                List.of("tea", "milk"), new ParameterizedTypeReference<List<Price>>() {}, LONG);

    assertThat(prices).containsExactly(new Price("tea", 100), new Price("milk", 101));
  }

  /** A failed request needs no retry, because the caller is told of the failure. */
  @Test
  void aFailingListenerTellsWhoAskedAndIsNotAskedAgain(TestServer.Running running)
      throws Exception {
    assertThatThrownBy(() -> messages.to("doubts").request("why", String.class, LONG))
        .isInstanceOf(ListenerFailedException.class)
        .hasMessageEndingWith("java.lang.IllegalStateException: nobody knows why");

    assertThatThrownBy(
            () -> messages.to("doubts").request("late", String.class, Duration.ofSeconds(2)))
        .isExactlyInstanceOf(SendFailedException.class)
        .hasMessageContaining("no reply within");
    desk.endPatience();

    DefaultMQProducer official = new DefaultMQProducer("official");
    official.setNamesrvAddr(running.address());
    official.start();
    try {
      Message question = new Message("doubts", "official".getBytes(UTF_8));
      assertThatThrownBy(() -> official.request(question, 2_000))
          .isInstanceOf(RequestTimeoutException.class);
      await().atMost(LONG).until(() -> desk.deliveries("official") == 2);
    } finally {
      official.shutdown();
    }
    await().atMost(LONG).until(() -> desk.deliveries("late") == 2);
    assertThat(desk.deliveries("why")).isEqualTo(1);
  }

  @Test
  void interceptorsAddToMessagesInTheirOrder() {
    messages.to("notes").keys("n-1").send("plain with stamps");
    transaction.executeWithoutResult(
        status -> messages.to("notes").keys("n-1").send("stamps within"));

    for (String text : List.of("plain with stamps", "stamps within")) {
      assertThat(read(text).getProperty("stamps")).isEqualTo("first, second");
      assertThat(read(text).getKeys()).isEqualTo("n-1 desk");
    }
  }

  @Test
  void anInterceptorRefuses() {
    assertThatThrownBy(() -> messages.send("notes", "forbidden"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("not to notes");
  }

  @Test
  void aCloudEventArrivesAsSuch() {
    CloudEvent sent =
        CloudEventBuilder.v1()
            .withId("e-1")
            .withType("opened")
            .withSource(URI.create("/desk"))
            .withExtension("floor", "3")
            .withData("application/json", "{}".getBytes(UTF_8))
            .build();
    messages.send("happenings", sent);

    CloudEvent heard = await().atMost(LONG).until(() -> desk.event("e-1"), Objects::nonNull);
    assertThat(heard).isEqualTo(sent);
  }

  @Test
  void anApplicationHasItsOwnConverter() {
    messages.send("sealed", new Sealed("secret"));

    await().atMost(LONG).until(() -> desk.letters().contains(new Sealed("secret")));
  }

  @Test
  void figuresAreByTopicAndGroup() {
    messages.send("notes", "counted");
    read("counted");

    await()
        .atMost(LONG)
        .untilAsserted(() ->
            assertThat(ReplyingApplication.Figures.seen())
                .contains(
                    "escrowmq.send group=desk topic=notes",
                    "escrowmq.receive group=notes topic=notes"));
  }

  private static MessageExt read(String text) {
    return await().atMost(LONG).until(() -> desk.note(text), Objects::nonNull);
  }

  /** Builds the receipt that the sender of a received message should have got. */
  private static SendReceipt receipt(MessageExt message) {
    return new SendReceipt(
        message.getMsgId(),
        Optional.of(
            new SendReceipt.Place(
                message.getBrokerName(), message.getQueueId(), message.getQueueOffset())));
  }
}
