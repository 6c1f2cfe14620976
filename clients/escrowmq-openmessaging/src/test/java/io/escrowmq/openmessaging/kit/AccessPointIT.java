package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openmessaging.MessagingAccessPoint;
import io.openmessaging.OMS;
import io.openmessaging.OMSBuiltinKeys;
import io.openmessaging.ServiceLifeState;
import io.openmessaging.message.Message;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests obtaining a {@code MessagingAccessPoint} from its URL. */
final class AccessPointIT {

  @RegisterExtension final Kit kit = new Kit();

  @Test
  void versionIsTheStandards() {
    assertThat(kit.accessPoint().version()).isEqualTo(OMS.specVersion);
  }

  @Test
  void attributesAreThePartsOfTheAddressAndWhatWasAdded() {
    MessagingAccessPoint accessPoint = kit.accessPoint("CONSUMER_ID", "billing");

    assertThat(kit.address())
        .contains("://" + accessPoint.attributes().getString(OMSBuiltinKeys.ACCESS_POINTS) + "/")
        .endsWith("/" + accessPoint.attributes().getString(OMSBuiltinKeys.REGION));
    assertThat(accessPoint.attributes().getString("CONSUMER_ID")).isEqualTo("billing");
  }

  @Test
  void createProducerAndCreateConsumerGiveWhatIsNotStartedYet() {
    MessagingAccessPoint accessPoint = kit.accessPoint();

    assertThat(accessPoint.createProducer().currentState()).isEqualTo(ServiceLifeState.INITIALIZED);
    assertThat(accessPoint.createProducer((message, context) -> context.unknown()).currentState())
        .isEqualTo(ServiceLifeState.INITIALIZED);
    assertThat(accessPoint.createConsumer().currentState()).isEqualTo(ServiceLifeState.INITIALIZED);
  }

  @Test
  void messageFactoryMakesMessagesThatAnyProducerSends() {
    String queue = kit.queue();
    Message message =
        kit.accessPoint().messageFactory().createMessage(queue, "made".getBytes(UTF_8));

    assertThat(message.header().getDestination()).isEqualTo(queue);
    kit.producer().send(message);

    assertThat(Kit.text(kit.consumer(queue).receive(Kit.SOON))).isEqualTo("made");
  }
}
