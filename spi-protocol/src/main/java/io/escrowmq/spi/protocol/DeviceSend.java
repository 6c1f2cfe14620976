package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.storage.Mutation;
import java.util.List;

/**
 * A message of a device on its way in.
 *
 * @param request its topic and tag are those of a path, see {@link DevicePaths}
 * @param retain whether it becomes the retained message of its path; one without a body deletes it
 * @param rows what is written with it, as for {@link DeviceRows#write}
 */
public record DeviceSend(SendRequest request, boolean retain, List<Mutation> rows) {

  public DeviceSend {
    rows = List.copyOf(rows);
  }
}
