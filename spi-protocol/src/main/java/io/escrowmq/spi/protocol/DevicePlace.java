package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.devices.DeviceCluster;
import java.util.Optional;

/**
 * The location of the device broker, the one broker of a server or cluster that serves MQTT and
 * CoAP clients, as seen from a protocol's listener.
 *
 * @param here present if this listener serves the device broker
 * @param cluster present if the server is part of a cluster
 */
public record DevicePlace(Optional<DeviceServices> here, Optional<DeviceCluster> cluster) {

  /** No device broker is available to the listener. */
  public static final DevicePlace NOWHERE = new DevicePlace(Optional.empty(), Optional.empty());

  /** Locates the device broker on a standalone server. */
  public static DevicePlace alone(DeviceServices services) {
    return new DevicePlace(Optional.of(services), Optional.empty());
  }
}
