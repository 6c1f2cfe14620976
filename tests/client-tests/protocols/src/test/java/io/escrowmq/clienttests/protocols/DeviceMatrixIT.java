package io.escrowmq.clienttests.protocols;

import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import io.escrowmq.spi.protocol.testkit.WholeContract;
import java.util.List;
import org.junit.jupiter.api.Tag;

/**
 * Pairs the device protocols with both official RocketMQ clients. MQTT's own module runs the kit on
 * MQTT alone.
 */
@Tag("campaign")
final class DeviceMatrixIT extends WholeContract {

  @Override
  protected List<ProtocolUnderTest> protocols() {
    return List.of(new MqttProtocol(), new RemotingProtocol(), new GrpcProtocol());
  }

  @Override
  protected ServerUnderTest.Source servers() {
    return new PackagedServerSource(
        "--escrowmq.mqtt.port=0", "--escrowmq.mqtt.shared-from-oldest=true");
  }
}
