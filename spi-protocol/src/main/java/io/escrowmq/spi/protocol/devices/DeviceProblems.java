package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Registration;
import java.util.List;
import java.util.function.Supplier;

/**
 * The registry through which a protocol adds warnings about its clients to {@link
 * DeviceDesk#troubles}. Thread-safe.
 */
public interface DeviceProblems {
  /**
   * Adds a protocol's problems until the registration is closed.
   *
   * @param troubles called on any thread; must not block
   */
  Registration report(Supplier<List<DeviceTrouble>> troubles);
}
