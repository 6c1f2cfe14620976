package io.escrowmq.openmessaging.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openmessaging.api.Action;
import io.openmessaging.api.Message;
import io.openmessaging.api.MessageListener;
import io.openmessaging.api.MessagingAccessPoint;
import io.openmessaging.api.OMS;
import io.openmessaging.api.OMSBuiltinKeys;
import io.openmessaging.api.OnExceptionContext;
import io.openmessaging.api.Producer;
import io.openmessaging.api.SendCallback;
import io.openmessaging.api.SendResult;
import io.openmessaging.api.exception.OMSRuntimeException;
import io.openmessaging.api.exception.OMSSecurityException;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code MessagingAccessPoint}, {@code Producer} and {@code MessageBuilder}. */
final class ProducerIT {

  @RegisterExtension final Kit kit = new Kit();

  private final BlockingQueue<Message> received = new LinkedBlockingQueue<>();

  private void receive(String topic) {
    var consumer = kit.started(kit.accessPoint().createConsumer(kit.group()));
    consumer.subscribe(
        topic,
        "*",
        (MessageListener)
            (message, context) -> {
              received.add(message);
              return Action.CommitMessage;
            });
  }

  private Message next() throws InterruptedException {
    Message next = received.poll(Kit.AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(next).isNotNull();
    return next;
  }

  /** A callback that records the result of a send. */
  private static final class RecordingCallback implements SendCallback {

    private final CompletableFuture<SendResult> result = new CompletableFuture<>();
    private final CompletableFuture<OnExceptionContext> failure = new CompletableFuture<>();
    private volatile String thread = "";

    @Override
    public void onSuccess(SendResult sent) {
      thread = Thread.currentThread().getName();
      result.complete(sent);
    }

    @Override
    public void onException(OnExceptionContext context) {
      failure.complete(context);
    }
  }

  @Test
  void theAccessPointTellsItsVersionAndAttributes() {
    MessagingAccessPoint accessPoint = kit.accessPoint();

    assertThat(accessPoint.version()).isEqualTo(OMS.specVersion);
    assertThat(accessPoint.attributes())
        .containsEntry(OMSBuiltinKeys.ENDPOINT, kit.endpoint())
        .containsEntry(OMSBuiltinKeys.REGION, "test");
  }

  @Test
  void sendGivesTheIdThatTheConsumerSees() throws Exception {
    String topic = kit.topic(1);
    receive(topic);

    SendResult result = kit.producer().send(Kit.message(topic, "hello"));

    Message message = next();
    assertThat(Kit.text(message)).isEqualTo("hello");
    assertThat(result.getTopic()).isEqualTo(topic).isEqualTo(message.getTopic());
    assertThat(result.getMessageId()).isNotBlank().isEqualTo(message.getMsgID());
  }

  @Test
  void messageBuilderSetsEveryPart() throws Exception {
    String topic = kit.topic(4);
    receive(topic);
    Producer producer = kit.producer();
    var builder =
        producer
            .<String>messageBuilder()
            .withTopic(topic)
            .withTags("new")
            .withKey("order-1")
            .withShardingKey("customer-1")
            .withProperty("price", "10")
            .withValue("a text");
    assertThat(builder.getTopic()).isEqualTo(topic);
    long before = System.currentTimeMillis();

    producer.send(builder.build());

    Message message = next();
    assertThat(Kit.text(message)).isEqualTo("a text");
    assertThat(message.getTag()).isEqualTo("new");
    assertThat(message.getKey()).isEqualTo("order-1");
    assertThat(message.getShardingKey()).isEqualTo("customer-1");
    assertThat(message.getUserProperties()).isEqualTo(Kit.properties("price", "10"));
    assertThat(message.getReconsumeTimes()).isZero();
    assertThat(message.getBornTimestamp()).isBetween(before, System.currentTimeMillis());
    assertThat(message.getBornHost()).isNotBlank();
    assertThat(message.getOffset()).isZero();
    assertThat(message.getTopicPartition().getPartition()).isNotBlank();
  }

  @Test
  void setStartDeliverTimeDelaysTheDelivery() throws Exception {
    String topic = kit.topic(1);
    receive(topic);
    Message message = Kit.message(topic, "late");
    long time = System.currentTimeMillis() + 1_500;
    message.setStartDeliverTime(time);

    kit.producer().send(message);

    assertThat(Kit.text(next())).isEqualTo("late");
    assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(time - 100);
  }

  @Test
  void sendAsyncCallsBackOnTheExecutorThatWasSet() throws Exception {
    String topic = kit.topic(1);
    receive(topic);
    Producer producer = kit.producer();
    ExecutorService executor =
        Executors.newSingleThreadExecutor(task -> new Thread(task, "callbacks"));
    producer.setCallbackExecutor(executor);
    RecordingCallback heard = new RecordingCallback();

    producer.sendAsync(Kit.message(topic, "later"), heard);

    SendResult result = heard.result.get(Kit.AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(result.getMessageId()).isEqualTo(next().getMsgID());
    assertThat(heard.thread).isEqualTo("callbacks");
    executor.shutdown();
  }

  @Test
  void sendAsyncTellsItsCallbackWhatFailed() throws Exception {
    RecordingCallback heard = new RecordingCallback();

    kit.producer().sendAsync(Kit.message("nowhere", "lost"), heard);

    OnExceptionContext context = heard.failure.get(Kit.AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(context.getTopic()).isEqualTo("nowhere");
    assertThat(context.getException()).hasMessageContaining("nowhere");
  }

  @Test
  void sendOnewayReachesTheTopicAndThrowsNothing() throws Exception {
    String topic = kit.topic(1);
    receive(topic);
    Producer producer = kit.producer();

    producer.sendOneway(Kit.message("nowhere", "lost"));
    producer.sendOneway(Kit.message(topic, "one way"));

    assertThat(Kit.text(next())).isEqualTo("one way");
  }

  @Test
  void startAndShutdownCanBeRepeated() throws Exception {
    String topic = kit.topic(1);
    receive(topic);
    Producer producer = kit.accessPoint().createProducer(new Properties());
    assertThat(producer.isStarted()).isFalse();
    assertThat(producer.isClosed()).isFalse();
    for (String body : List.of("first life", "second life")) {
      producer.start();
      assertThat(producer.isStarted()).isTrue();
      assertThat(producer.isClosed()).isFalse();
      Kit.send(producer, topic, body);
      assertThat(Kit.text(next())).isEqualTo(body);
      producer.shutdown();
      assertThat(producer.isStarted()).isFalse();
      assertThat(producer.isClosed()).isTrue();
    }
    assertThatThrownBy(() -> Kit.send(producer, topic, "dead"))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("start()");
  }

  @Test
  void updateCredentialCountsForOpenConnections() {
    String topic = kit.topic(1);
    Producer producer = kit.producer();
    Kit.send(producer, topic, "known");

    producer.updateCredential(Kit.credentials("a-wrong-secret"));
    assertThatThrownBy(() -> Kit.send(producer, topic, "unknown"))
        .isInstanceOf(OMSSecurityException.class)
        .hasMessageContaining("user and secret");

    producer.updateCredential(Kit.credentials(Kit.SECRET));
    Kit.send(producer, topic, "known again");
  }

  @Test
  void shutdownSettlesWhatIsUnderWay() {
    String topic = kit.topic(4);
    Producer producer = kit.producer();
    List<RecordingCallback> all = new CopyOnWriteArrayList<>();
    for (int i = 0; i < 100; i++) {
      RecordingCallback heard = new RecordingCallback();
      all.add(heard);
      producer.sendAsync(Kit.message(topic, "m" + i), heard);
    }

    producer.shutdown();

    assertThat(all).allMatch(each -> each.result.isDone() || each.failure.isDone());
    assertThat(all).anyMatch(each -> each.result.isDone());
  }
}
