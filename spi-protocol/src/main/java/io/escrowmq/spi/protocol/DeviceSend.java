package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.storage.Mutation;
import java.util.List;

/**
 * A message that a device publishes.
 *
 * @param request the message, whose topic and tag are derived from a path; see {@link DevicePaths}
 * @param retain whether the message becomes the retained message of its path; an empty body deletes
 *     the retained message
 * @param rows the changes to write atomically with the message, as for {@link DeviceRows#write}
 * @param mayExpire false if the message has no expiry, so that {@link
 *     io.escrowmq.spi.protocol.devices.RetainedMessages#deleteExpired} need not read the message
 */
public record DeviceSend(
    SendRequest request, boolean retain, List<Mutation> rows, boolean mayExpire) {

  public DeviceSend {
    rows = List.copyOf(rows);
  }

  /** Creates a send whose message may have an expiry. */
  public DeviceSend(SendRequest request, boolean retain, List<Mutation> rows) {
    this(request, retain, rows, true);
  }
}
