package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.SagaServices;
import io.escrowmq.spring.ServerAddress;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * Reports whether a server is reachable, and whether listeners, saga steps and topologies are free
 * of problems. Sends no message.
 */
public final class EscrowHealthIndicator implements HealthIndicator {

  private final ServerAddress address;
  private final ObjectProvider<EscrowListeners> listeners;
  private final ObjectProvider<SagaServices> sagas;
  private final ObjectProvider<EscrowStreams> streams;

  EscrowHealthIndicator(
      ServerAddress address,
      ObjectProvider<EscrowListeners> listeners,
      ObjectProvider<SagaServices> sagas,
      ObjectProvider<EscrowStreams> streams) {
    this.address = address;
    this.listeners = listeners;
    this.sagas = sagas;
    this.streams = streams;
  }

  @Override
  public Health health() {
    ServerHealth found =
        ServerHealth.of(
            address, listeners.getIfAvailable(), sagas.getIfAvailable(), streams.getIfAvailable());
    return (found.up() ? Health.up() : Health.down()).withDetails(found.details()).build();
  }
}
