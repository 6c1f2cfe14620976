package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.devices.DeviceCluster;
import java.util.Optional;

/**
 * Where a listener is, seen from the broker of devices. A server or cluster has one such broker.
 *
 * @param here present if that broker is behind this listener
 * @param cluster present if the server is one of several
 */
public record DevicePlace(Optional<DeviceServices> here, Optional<DeviceCluster> cluster) {

  /** For a listener that has nothing to do with it. */
  public static final DevicePlace NOWHERE = new DevicePlace(Optional.empty(), Optional.empty());

  /** For the only broker of a server that stands alone. */
  public static DevicePlace alone(DeviceServices services) {
    return new DevicePlace(Optional.of(services), Optional.empty());
  }
}
