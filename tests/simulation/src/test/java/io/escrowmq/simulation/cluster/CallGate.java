package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.threads.SimulatedProcess;

/** Lets the calls of one process run in parallel, except those that must run alone. */
final class CallGate {
  private final SimulatedProcess process;
  private int running;
  private boolean exclusive;

  CallGate(SimulatedProcess process) {
    this.process = process;
  }

  void run(boolean alone, Runnable call) {
    while (exclusive) {
      process.await(() -> !exclusive, Long.MAX_VALUE);
    }
    exclusive = alone;
    if (alone) {
      process.await(() -> running == 0, Long.MAX_VALUE);
    }
    running++;
    call.run();
    running--;
    exclusive &= !alone;
  }
}
