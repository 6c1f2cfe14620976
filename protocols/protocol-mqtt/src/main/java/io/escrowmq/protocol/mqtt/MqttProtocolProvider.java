package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PortSettings;
import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.protocol.net.SecondaryProtocolProvider;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePlace;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import java.util.Map;

/** Provides the MQTT protocol. The settings are described in {@link MqttSettings}. Thread-safe. */
public final class MqttProtocolProvider extends SecondaryProtocolProvider {

  /** The name of the protocol, and the role of its listener. */
  static final String ID = "mqtt";

  /** The memory for partially received packets, shared by all listeners of the process. */
  private final FrameMemory packets = new FrameMemory();

  /** For {@link java.util.ServiceLoader}. */
  public MqttProtocolProvider() {
    super(ID, MqttSettings.OPTIONS, new MqttListenerRules());
  }

  @Override
  public boolean isProtected(Map<String, String> options) {
    return PortSettings.isEncrypted(new ProtocolOptions(MqttSettings.PREFIX, options));
  }

  @Override
  public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
    MqttSettings own = MqttSettings.parse(settings);
    ClientAccessSettings access =
        ClientAccessSettings.parse(
            new ProtocolOptions(MqttSettings.PREFIX, settings.options()), own.port());
    DevicePlace place = context.devices();
    if (place.here().isPresent()) {
      return MqttServer.start(own, access, context, packets);
    }
    return RelayServer.start(
        own,
        access,
        context,
        place
            .cluster()
            .orElseThrow(() ->
                new BrokerException(
                    ErrorCode.INVALID_PARAMETER,
                    "MQTT is served by the first broker only, and this is not the first"
                        + " broker",
                    "Set " + MqttSettings.PREFIX + ".enabled=false for this broker.")));
  }
}
