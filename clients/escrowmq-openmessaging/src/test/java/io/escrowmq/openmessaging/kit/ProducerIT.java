package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openmessaging.Future;
import io.openmessaging.ServiceLifeState;
import io.openmessaging.exception.OMSDestinationException;
import io.openmessaging.exception.OMSRuntimeException;
import io.openmessaging.extension.QueueMetaData;
import io.openmessaging.interceptor.Context;
import io.openmessaging.interceptor.ProducerInterceptor;
import io.openmessaging.message.Message;
import io.openmessaging.producer.Producer;
import io.openmessaging.producer.SendResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code Producer} without transactions, and {@code Future}. */
@Tag("campaign")
final class ProducerIT {

  @RegisterExtension final Kit kit = new Kit();

  private static List<Message> messages(Producer producer, String queue, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> producer.createMessage(queue, ("m" + i).getBytes(UTF_8)))
        .toList();
  }

  @Test
  void sendGivesTheIdThatTheConsumerSees() {
    String queue = kit.queue();
    Producer producer = kit.producer();
    Message message = producer.createMessage(queue, "hello".getBytes(UTF_8));

    SendResult result = producer.send(message);

    Message received = kit.consumer(queue).receive(Kit.SOON);
    assertThat(Kit.text(received)).isEqualTo("hello");
    assertThat(result.messageId())
        .isNotBlank()
        .isEqualTo(message.header().getMessageId())
        .isEqualTo(received.header().getMessageId());
  }

  @Test
  void sendAsyncCompletesItsFutureAndCallsListeners() throws Exception {
    String queue = kit.queue();
    Producer producer = kit.producer();
    CompletableFuture<String> heard = new CompletableFuture<>();

    Future<SendResult> future =
        producer.sendAsync(producer.createMessage(queue, "later".getBytes(UTF_8)));
    future.addListener(done -> heard.complete(done.get().messageId()));

    assertThat(future.get(Kit.SOON).messageId()).isEqualTo(future.get().messageId()).isNotBlank();
    assertThat(heard.get(Kit.SOON, TimeUnit.MILLISECONDS)).isEqualTo(future.get().messageId());
    assertThat(future.isDone()).isTrue();
    assertThat(future.isCancelled()).isFalse();
    assertThat(future.cancel(true)).isFalse();
    assertThat(future.getThrowable()).isNull();
    assertThat(Kit.text(kit.consumer(queue).receive(Kit.SOON))).isEqualTo("later");
  }

  @Test
  void sendAsyncTellsItsFutureWhatFailed() {
    Producer producer = kit.producer();

    Future<SendResult> future =
        producer.sendAsync(producer.createMessage("nowhere", "lost".getBytes(UTF_8)));

    assertThatThrownBy(future::get)
        .isInstanceOf(OMSDestinationException.class)
        .hasMessageContaining("nowhere");
    assertThat(future.getThrowable()).isInstanceOf(OMSDestinationException.class);
  }

  @Test
  void sendOnewayReachesTheQueueAndThrowsNothing() {
    String queue = kit.queue();
    Producer producer = kit.producer();

    producer.sendOneway(producer.createMessage(queue, "one way".getBytes(UTF_8)));
    producer.sendOneway(messages(producer, queue, 2));
    producer.sendOneway(producer.createMessage("nowhere", "lost".getBytes(UTF_8)));

    assertThat(Kit.drain(kit.consumer(queue), 3)).containsExactlyInAnyOrder("one way", "m0", "m1");
  }

  @Test
  void sendOfAListReachesEveryQueueInIt() {
    String queue = kit.queue();
    String other = kit.queue();
    Producer producer = kit.producer();
    List<Message> all = new ArrayList<>(messages(producer, queue, 50));
    all.addAll(messages(producer, other, 3));

    producer.send(all);

    assertThat(Kit.drain(kit.consumer(queue), 50)).hasSize(50).doesNotHaveDuplicates();
    assertThat(Kit.drain(kit.consumer(other), 3)).containsExactlyInAnyOrder("m0", "m1", "m2");
    assertThat(all).extracting(each -> each.header().getMessageId()).doesNotHaveDuplicates();
  }

  @Test
  void sendAsyncOfAListIsDoneWhenAllAreStored() {
    String queue = kit.queue();
    Producer producer = kit.producer();

    producer.sendAsync(messages(producer, queue, 40)).get(Kit.SOON);

    assertThat(Kit.drain(kit.consumer(queue), 40)).hasSize(40).doesNotHaveDuplicates();
  }

  @Test
  void interceptorsSeeAndChangeMessagesUntilTheyAreRemoved() {
    String queue = kit.queue();
    Producer producer = kit.producer();
    List<String> seen = new ArrayList<>();
    ProducerInterceptor interceptor =
        new ProducerInterceptor() {
          @Override
          public void preSend(Message message, Context context) {
            context.attributes().put("before", Kit.text(message));
            message.setData("changed".getBytes(UTF_8));
          }

          @Override
          public void postSend(Message message, Context context) {
            seen.add(context.attributes().getString("before") + " " + Kit.text(message));
          }
        };

    producer.addInterceptor(interceptor);
    Kit.send(producer, queue, "first");
    producer.removeInterceptor(interceptor);
    Kit.send(producer, queue, "second");

    assertThat(seen).containsExactly("first changed");
    assertThat(Kit.drain(kit.consumer(queue), 2)).containsExactlyInAnyOrder("changed", "second");
  }

  @Test
  void startAndStopCanBeRepeated() {
    String queue = kit.queue();
    Producer producer = kit.accessPoint().createProducer();
    for (String body : List.of("first life", "second life")) {
      producer.start();
      assertThat(producer.currentState()).isEqualTo(ServiceLifeState.STARTED);
      Kit.send(producer, queue, body);
      producer.stop();
      assertThat(producer.currentState()).isEqualTo(ServiceLifeState.STOPPED);
      assertThatThrownBy(() -> Kit.send(producer, queue, "dead"))
          .isInstanceOf(OMSRuntimeException.class)
          .hasMessageContaining("start()");
    }

    assertThat(Kit.drain(kit.consumer(queue), 2))
        .containsExactlyInAnyOrder("first life", "second life");
  }

  @Test
  void getQueueMetaDataNamesPartitionsAlsoThroughTheExtension() {
    String queue = kit.queue();
    Producer producer = kit.producer();

    QueueMetaData data = producer.getQueueMetaData(queue);

    assertThat(data.queueName()).isEqualTo(queue);
    assertThat(data.partitions())
        .isNotEmpty()
        .allSatisfy(each -> assertThat(each.partitonHost()).matches(".+:[0-9]+"));
    assertThat(data.partitions())
        .extracting(QueueMetaData.Partition::partitionId)
        .startsWith(0)
        .doesNotHaveDuplicates();
    assertThat(producer.getExtension())
        .hasValueSatisfying(extension ->
            assertThat(extension.getQueueMetaData(queue).partitions())
                .hasSameSizeAs(data.partitions()));
  }
}
