package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.devices.DeviceCluster;
import java.util.Optional;

/**
 * How a listener reaches the device broker. A server or cluster has exactly one device broker.
 *
 * @param here present if this listener serves the device broker
 * @param cluster present if the server is part of a cluster
 */
public record DevicePlace(Optional<DeviceServices> here, Optional<DeviceCluster> cluster) {

  /** The value for a listener that is unrelated to devices. */
  public static final DevicePlace NOWHERE = new DevicePlace(Optional.empty(), Optional.empty());

  /** Returns the value for the only broker of a standalone server. */
  public static DevicePlace alone(DeviceServices services) {
    return new DevicePlace(Optional.of(services), Optional.empty());
  }
}
