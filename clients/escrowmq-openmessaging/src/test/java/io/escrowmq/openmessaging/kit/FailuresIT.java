package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.openmessaging.OMS;
import io.openmessaging.consumer.Consumer;
import io.openmessaging.exception.OMSDestinationException;
import io.openmessaging.exception.OMSMessageFormatException;
import io.openmessaging.exception.OMSRuntimeException;
import io.openmessaging.exception.OMSTimeOutException;
import io.openmessaging.message.Message;
import io.openmessaging.producer.Producer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that failures are reported promptly, with their cause and remedy. */
final class FailuresIT {

  private static final int MAX_BODY_LENGTH = 4 * 1024 * 1024;

  /** Detects a call that hangs. A request timeout is reported with an exception type of its own. */
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  @RegisterExtension final Kit kit = new Kit();

  private static AbstractThrowableAssert<?, ? extends Throwable> assertFails(
      ThrowingCallable action) {
    return assertTimeout(DEADLINE, () -> assertThatThrownBy(action));
  }

  private static ServerSocket socket() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  @Test
  void theServerIsAbsent() throws Exception {
    int port;
    try (ServerSocket free = socket()) {
      port = free.getLocalPort();
    }
    var accessPoint =
        Kit.accessPointOf("oms:escrow://127.0.0.1:" + port + "/test", "OPERATION_TIMEOUT", "1000");

    for (ThrowingCallable start :
        new ThrowingCallable[] {
          accessPoint.createProducer()::start,
          accessPoint.createConsumer()::start,
          accessPoint.resourceManager()::listNamespaces
        }) {
      assertFails(start)
          .isInstanceOf(OMSRuntimeException.class)
          .hasMessageContaining("127.0.0.1:" + port)
          .hasMessageContaining("Check that the server is running");
    }
  }

  @Test
  void somethingElseListensAtTheAddress() throws Exception {
    try (ServerSocket silent = socket()) {
      Producer producer =
          Kit.accessPointOf(
                  "oms:escrow://127.0.0.1:" + silent.getLocalPort() + "/test",
                  "OPERATION_TIMEOUT",
                  "1000")
              .createProducer();

      assertFails(producer::start)
          .isInstanceOf(OMSTimeOutException.class)
          .hasMessageContaining("name server port");
    }
  }

  @Test
  void theAddressHasNoPort() {
    assertFails(() -> Kit.accessPointOf("oms:escrow://localhost/test").createProducer())
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("\"localhost\"")
        .hasMessageContaining("host:port");
  }

  @Test
  void theAddressHasNoRegion() {
    assertFails(() -> OMS.getMessagingAccessPoint("oms:escrow://localhost:9876"))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("oms:escrow://localhost:9876")
        .hasMessageContaining("illegal");
  }

  @Test
  void anAttributeIsWrong() {
    assertFails(() -> kit.accessPoint("ACK_TIMEOUT", "soon").createConsumer())
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("ACK_TIMEOUT")
        .hasMessageContaining("\"soon\"");
  }

  @Test
  void theQueueIsUnknown() {
    Producer producer = kit.producer();
    Consumer consumer = kit.started(kit.accessPoint().createConsumer());

    assertFails(() -> Kit.send(producer, "nowhere", "lost"))
        .isInstanceOf(OMSDestinationException.class)
        .hasMessageContaining("nowhere")
        .hasMessageContaining("Create it first");
    assertFails(() -> consumer.bindQueue("nowhere"))
        .isInstanceOf(OMSDestinationException.class)
        .hasMessageContaining("nowhere");
    assertThat(consumer.isBindQueue()).isFalse();
  }

  @Test
  void theMessageIsTooLarge() {
    Producer producer = kit.producer();
    String queue = kit.queue();

    assertFails(() -> producer.createMessage(queue, new byte[MAX_BODY_LENGTH + 1]))
        .isInstanceOf(OMSMessageFormatException.class)
        .hasMessageContaining("" + MAX_BODY_LENGTH);
    Message message = producer.createMessage(queue, new byte[1]);
    message.setData(new byte[MAX_BODY_LENGTH + 1]);
    assertFails(() -> producer.send(message))
        .isInstanceOf(OMSMessageFormatException.class)
        .hasMessageContaining("" + MAX_BODY_LENGTH);
  }

  @Test
  void theMessageCannotBeSentAsItIs() {
    Producer producer = kit.producer();
    String queue = kit.queue();
    Message reserved = producer.createMessage(queue, "m".getBytes(UTF_8));
    reserved.properties().put("KEYS", "mine");
    Message farAway = producer.createMessage(queue, "m".getBytes(UTF_8));
    farAway.extensionHeader().orElseThrow().setPartition(1_000);

    assertFails(() -> producer.send(producer.createMessage(queue, new byte[0])))
        .isInstanceOf(OMSMessageFormatException.class)
        .hasMessageContaining("no body");
    assertFails(() -> producer.send(reserved))
        .isInstanceOf(OMSMessageFormatException.class)
        .hasMessageContaining("KEYS");
    assertFails(() -> producer.send(farAway))
        .isInstanceOf(OMSMessageFormatException.class)
        .hasMessageContaining("partition 1000");
  }

  @Test
  void aMessageThatWasNotReceivedIsAcknowledged() {
    Producer producer = kit.producer();
    Consumer consumer = kit.consumer(kit.queue());
    Message own = producer.createMessage("any", new byte[1]);

    assertFails(() -> consumer.ack(own.getMessageReceipt()))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("getMessageReceipt()");
  }
}
