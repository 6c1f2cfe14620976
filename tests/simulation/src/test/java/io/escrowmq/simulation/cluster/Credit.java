package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.cluster.TransferService.Role;

/** A transfer on one hop, with the service that receives it. */
record Credit(Role role, Transfer transfer) {
  @Override
  public String toString() {
    return transfer + " " + role.input();
  }
}
