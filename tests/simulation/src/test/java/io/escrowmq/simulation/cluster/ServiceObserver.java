package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.cluster.TransferService.Role;

/** Follows the listeners of a service. */
interface ServiceObserver {
  /** The observer of a copy, whose bookings are not production's. */
  ServiceObserver NONE = new ServiceObserver() {};

  /** Reports a broker's response, with the time of the group's last return to a checkpoint. */
  default void onCheckpoint(Role role, int shard, long requestedAtMs, long returnedAtMs) {}

  /** Reports a committed credit, with its message's batch and the time of the read's request. */
  default void onCredited(Credit credit, String stamp, int shard, long fetchedAtMs) {}
}
