package io.escrowmq.clienttests;

import static io.escrowmq.clienttests.SendIT.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.RequestCallback;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.message.Message;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a request whose reply is delivered to a callback. */
@Tag("engine-independent")
@Tag("campaign")
@Tag("every-database")
final class RequestCallbackIT {
  private static final long TIMEOUT_MS = 30_000;

  @RegisterExtension static final ServerFixture SERVER = ServerFixture.shared();

  @RegisterExtension final TestClients clients = new TestClients(SERVER);

  @Test
  void everyAnswerComesBackToItsRequest() throws Exception {
    String topic = clients.topic(1);
    DefaultMQProducer replier = clients.start(new DefaultMQProducer(clients.name("repliers")));
    RequestReplyIT.startReplying(clients, topic, replier);

    for (String question : List.of("one", "two", "three")) {
      List<String> answers = new CopyOnWriteArrayList<>();
      clients
          .producer()
          .request(
              message(topic, question),
              new RequestCallback() {
                @Override
                public void onSuccess(@Nullable Message answer) {
                  // The 5.3 client also calls the callback with null as soon as the request is
                  // sent.
                  if (answer != null) {
                    answers.add(new String(answer.getBody(), UTF_8));
                  }
                }

                @Override
                public void onException(Throwable failure) {
                  answers.add("failed: " + failure);
                }
              },
              TIMEOUT_MS);
      await().atMost(Inbox.AWAIT_TIMEOUT).until(() -> !answers.isEmpty());
      if (tellsQuickAnswersTwice()) {
        assertThat(answers).containsOnly("answer to " + question);
      } else {
        assertThat(answers).containsExactly("answer to " + question);
      }
    }
  }

  /**
   * The 5.3 client's extra callback after the send carries the reply if the reply has already
   * arrived.
   */
  private static boolean tellsQuickAnswersTwice() {
    return MQVersion.getVersionDesc(MQVersion.CURRENT_VERSION).startsWith("V5_3_");
  }
}
