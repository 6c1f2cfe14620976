package io.escrowmq.crash;

import io.escrowmq.crash.ClientJournal.Event;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.shaded.io.grpc.StatusRuntimeException;

/** Runs push consumers and simple consumers as members of an ordered group. */
final class GrpcReceiver {

  static final String GROUP = "crash-ordered";

  private static final Map<String, FilterExpression> SUBSCRIPTION =
      Map.of(MixedLoad.PLAIN, FilterExpression.SUB_ALL);
  private static final int BATCH = 16;

  /** How long the messages of a killed consumer stay invisible to other consumers. */
  private static final Duration INVISIBLE = Duration.ofSeconds(5);

  private GrpcReceiver() {}

  static void listen(ClientConfiguration configuration, ClientJournal journal) {
    var _ =
        GrpcClientMain.started(() ->
            GrpcClientMain.PROVIDER
                .newPushConsumerBuilder()
                .setClientConfiguration(configuration)
                .setConsumerGroup(GROUP)
                .setSubscriptionExpressions(SUBSCRIPTION)
                .setMessageListener(message -> {
                  take(journal, message);
                  return ConsumeResult.SUCCESS;
                })
                .build());
  }

  private static void take(ClientJournal journal, MessageView message) {
    journal.write(Event.TAKEN, message.getKeys().iterator().next());
  }

  static void takeAndAcknowledge(ClientConfiguration configuration, ClientJournal journal) {
    SimpleConsumer consumer =
        GrpcClientMain.started(() ->
            GrpcClientMain.PROVIDER
                .newSimpleConsumerBuilder()
                .setClientConfiguration(configuration)
                .setConsumerGroup(GROUP)
                .setAwaitDuration(Duration.ofSeconds(1))
                .setSubscriptionExpressions(SUBSCRIPTION)
                .build());
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          while (true) {
            takeSome(consumer, journal);
          }
        });
  }

  private static void takeSome(SimpleConsumer consumer, ClientJournal journal) {
    try {
      List<MessageView> some = consumer.receive(BATCH, INVISIBLE);
      some.forEach(message -> take(journal, message));
      for (MessageView message : some) {
        consumer.ack(message);
      }
    } catch (ClientException | StatusRuntimeException e) {
      // Expected while the server is down. Unacknowledged messages are redelivered.
      System.out.println(e);
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
  }
}
