package io.escrowmq.server.outbox;

import io.escrowmq.broker.sending.SagaChecks;
import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.server.settings.TopicAllowlist;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The brokers of a relay that runs in the server. Refuses the topics that the settings exclude.
 *
 * @param login has the advertised address, because the table records the address as its owner's
 * @param onAppend runs for each batch
 */
record ServerOutboxBrokers(
    OutboxBrokers remote, ClientLogin login, TopicAllowlist topics, Runnable onAppend)
    implements OutboxBrokers {

  @Override
  public CompletableFuture<AppendResult> append(
      String broker, Lease lease, long sequence, ByteBuffer identity, List<Message> messages) {
    onAppend.run();
    List<Refusal> refusals = new ArrayList<>();
    for (int i = 0; i < messages.size(); i++) {
      try {
        checkTopics(messages.get(i));
      } catch (BrokerException e) {
        refusals.add(new Refusal(i, true, e.describe()));
      }
    }
    return refusals.isEmpty()
        ? remote.append(broker, lease, sequence, identity, messages)
        : CompletableFuture.completedFuture(new Refused(sequence, refusals));
  }

  /** Checks the same topics for which a user needs the permission Pub. */
  private void checkTopics(Message message) {
    topics.check(message.topic());
    MessageOrigin.all(message.topic(), message.properties()).forEach(topics::check);
    if (message.topic().equals(SagaDesk.TOPIC)) {
      SagaChecks.topicsOf(message.body().duplicate(), 0).forEach(topics::check);
    }
  }

  @Override
  public CompletableFuture<List<String>> brokers() {
    return remote.brokers();
  }

  @Override
  public CompletableFuture<Route> route(String topic) {
    return remote.route(topic);
  }

  @Override
  public CompletableFuture<List<String>> acceptedTopics(List<String> candidates) {
    return remote.acceptedTopics(candidates);
  }

  @Override
  public CompletableFuture<Position> claim(String broker, Lease lease) {
    return remote.claim(broker, lease);
  }

  @Override
  public CompletableFuture<Comparison> reconcile(
      String broker, Lease lease, Reconciliation request) {
    return remote.reconcile(broker, lease, request);
  }

  @Override
  public CompletableFuture<Reported> report(String broker, Lease lease, Report report) {
    return remote.report(broker, lease, report);
  }

  @Override
  public void wake(String source) {
    remote.wake(source);
  }

  @Override
  public CompletableFuture<Boolean> awaitWake(String broker, Lease lease, Duration wait) {
    return remote.awaitWake(broker, lease, wait);
  }

  @Override
  public boolean isInApplication() {
    return false;
  }

  @Override
  public CompletableFuture<String> clusterId() {
    return remote.clusterId();
  }

  @Override
  public CompletableFuture<Optional<StoreIdentity>> store(String broker) {
    return remote.store(broker);
  }

  @Override
  public CompletableFuture<Optional<Boolean>> isInUse(
      String broker, Lease lease, long undecidedMs) {
    return remote.isInUse(broker, lease, undecidedMs);
  }
}
