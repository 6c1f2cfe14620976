package io.escrowmq.openmessaging.kit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.openmessaging.api.Message;
import io.openmessaging.api.MessagingAccessPoint;
import io.openmessaging.api.OMS;
import io.openmessaging.api.Producer;
import io.openmessaging.api.exception.OMSDestinationException;
import io.openmessaging.api.exception.OMSMessageFormatException;
import io.openmessaging.api.exception.OMSRuntimeException;
import io.openmessaging.api.exception.OMSSecurityException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Properties;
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

  @Test
  void theServerIsAbsent() throws Exception {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    MessagingAccessPoint accessPoint =
        OMS.builder()
            .driver("escrow")
            .endpoint("127.0.0.1:" + port)
            .build(Kit.properties("OPERATION_TIMEOUT", "1000", "GROUP_ID", "lonely"));

    for (ThrowingCallable start :
        new ThrowingCallable[] {
          accessPoint.createProducer(null)::start,
          accessPoint.createConsumer(null)::start,
          accessPoint.createPullConsumer(null)::start,
          accessPoint.createOrderedConsumer(null)::start
        }) {
      assertFails(start)
          .isInstanceOf(OMSRuntimeException.class)
          .hasMessageContaining("127.0.0.1:" + port)
          .hasMessageContaining("Check that the server is running");
    }
  }

  @Test
  void theEndpointIsMissingOrWrong() {
    assertFails(() -> OMS.builder().driver("escrow").build().createProducer(null))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("host:port");
  }

  @Test
  void theSecretIsWrong() {
    Producer producer = kit.accessPoint("a-wrong-secret").createProducer(new Properties());

    assertFails(producer::start)
        .isInstanceOf(OMSSecurityException.class)
        .hasMessageContaining("Check user and secret");
  }

  @Test
  void theConsumerHasNoGroup() {
    assertFails(() -> kit.accessPoint().createConsumer(new Properties()))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("GROUP_ID");
  }

  @Test
  void theSerializerIsNone() {
    assertFails(() ->
            kit.accessPoint().createProducer(Kit.properties("serializer", "java.lang.String")))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("java.lang.String")
        .hasMessageContaining("Serializer");
  }

  @Test
  void theTopicIsUnknown() {
    Producer producer = kit.producer();

    assertFails(() -> Kit.send(producer, "nowhere", "lost"))
        .isInstanceOf(OMSDestinationException.class)
        .hasMessageContaining("nowhere")
        .hasMessageContaining("Create it first");
  }

  @Test
  void theMessageCannotBeSentAsItIs() {
    Producer producer = kit.producer();
    String topic = kit.topic(1);

    assertFails(() -> producer.send(new Message(topic, "", new byte[MAX_BODY_LENGTH + 1])))
        .isInstanceOf(OMSMessageFormatException.class)
        .hasMessageContaining("" + MAX_BODY_LENGTH);
    assertFails(() -> producer.send(new Message(topic, "", new byte[0])))
        .isInstanceOf(OMSMessageFormatException.class)
        .hasMessageContaining("no body");
    assertFails(() -> producer.messageBuilder().withTopic(topic).withValue(7).build())
        .isInstanceOf(OMSMessageFormatException.class)
        .hasMessageContaining("serializer");
  }
}
