package io.escrowmq.outbox;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.simulation.threads.SimulatedProcess;
import java.util.random.RandomGenerator;
import javax.sql.DataSource;

/** Gives the simulation real relays without threads. */
public final class RelaySteps {
  private RelaySteps() {}

  /** Returns the step of a new relay. */
  public static Runnable of(
      DataSource source, OutboxTable table, OutboxBrokers brokers, SimulatedProcess process) {
    ClientClock clock = new ProcessClock(process);
    RelayConnection connection = new RelayConnection(source);
    RelayStateMachine machine =
        new RelayStateMachine(
            brokers,
            connection,
            table,
            new OutboxAdmin(source, table, clock),
            process.random().nextLong(1, Long.MAX_VALUE),
            new RelayContext(process.toString(), clock, Runnable::run));
    return () -> {
      machine.step();
      connection.close();
    };
  }

  private record ProcessClock(SimulatedProcess process) implements ClientClock {
    @Override
    public long nanos() {
      return process.nanos();
    }

    @Override
    public long nowMs() {
      return process.nowMs();
    }

    @Override
    public RandomGenerator random() {
      return process.random();
    }
  }
}
