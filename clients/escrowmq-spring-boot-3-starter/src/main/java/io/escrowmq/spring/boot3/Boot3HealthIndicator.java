package io.escrowmq.spring.boot3;

import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.SagaServices;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.boot.ServerHealth;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;

/** Reports whether a server is reachable and lets the listeners receive. Sends no message. */
final class Boot3HealthIndicator implements HealthIndicator {

  private final ServerAddress address;
  private final ObjectProvider<EscrowListeners> listeners;
  private final ObjectProvider<SagaServices> sagas;
  private final ObjectProvider<EscrowStreams> streams;

  Boot3HealthIndicator(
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
