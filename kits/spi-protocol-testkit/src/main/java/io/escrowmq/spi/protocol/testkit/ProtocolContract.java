package io.escrowmq.spi.protocol.testkit;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * The base class for the suites of a {@link WholeContract}. It provides the protocols, and clients
 * on a server that outlives the suite. Tests may run in parallel, because each has its own topics
 * and groups.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.CONCURRENT)
@ExtendWith(SharedClients.class)
public abstract class ProtocolContract {

  private @Nullable WholeContract whole;
  private @Nullable KitClients clients;

  /** Returns the protocols that must satisfy the contract, individually and in combination. */
  final List<ProtocolUnderTest> protocols() {
    return requireInitialized(whole).protocols();
  }

  /** Returns the factory that starts the servers under test. */
  final ServerUnderTest.Source servers() {
    return requireInitialized(whole).servers();
  }

  /** Returns the protocols under test as named test arguments. */
  final Stream<Named<ProtocolUnderTest>> each() {
    return protocols().stream().map(ProtocolContract::named);
  }

  /** Returns the protocols under test that can receive. */
  final Stream<Named<ProtocolUnderTest>> receivers() {
    return protocols().stream()
        .filter(protocol -> protocol.cannotReceive().isEmpty())
        .map(ProtocolContract::named);
  }

  static Named<ProtocolUnderTest> named(ProtocolUnderTest protocol) {
    return Named.of(protocol.id(), protocol);
  }

  /**
   * Initializes the suite before its first test.
   *
   * @param all the contract that the suite is part of
   */
  final void begin(WholeContract all, KitClients shared) {
    this.whole = all;
    this.clients = shared;
  }

  final KitClients clients() {
    return requireInitialized(clients);
  }

  private static <T> T requireInitialized(@Nullable T part) {
    if (part == null) {
      throw new IllegalStateException("the suite has not been initialized");
    }
    return part;
  }
}
