package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks one caller's permissions on sagas. A saga's commands count as sent by the caller; otherwise {@link SagaDesk#TOPIC} would bypass topic permissions.
 */
record CheckedSagas(SagaDesk desk, Access access) implements SagaDesk {

  /**
   * Rejects a saga start or a composed command for a topic to which the caller may not send.
   */
  static void requireToCause(BrokerServices broker, Access access, SendRequest request) {
    if (request.topic().equals(TOPIC)) {
      broker
          .operations()
          .sagaDesk()
          .topicsOf(request.body(), request.systemFlag())
          .forEach(topic -> access.requireTopic(topic, Access.PUB));
    }
  }

  @Override
  public Page list(Query query) {
    requireToLook();
    Page page = desk.list(query);
    return new Page(
        access.allowed(page.entries(), saga -> denial(saga, Access.READ)), page.cursor());
  }

  @Override
  public Optional<SagaDetails> find(String id) {
    requireToLook();
    return desk.find(id).map(this::asReadable);
  }

  private SagaDetails asReadable(SagaDetails all) {
    access.refuse(denial(all.entry(), Access.READ));
    List<SagaDetails.Payloads> payloads = new ArrayList<>();
    for (SagaEntry.Step step : all.entry().steps()) {
      boolean readable = access.allows(new Need(Resource.topic(step.name()), Access.READ));
      payloads.add(
          readable ? all.payloads().get(payloads.size()) : new SagaDetails.Payloads("", "", true));
    }
    return new SagaDetails(all.entry(), payloads, all.notes(), all.proposal());
  }

  @Override
  public Verdict steer(String id, SagaWish wish, String operator, String reason) {
    access.requireRole(
        wish.kind() == SagaWish.Kind.RETRY ? Role.OPERATE : Role.SETTLE, "steer sagas in this way");
    if (access.isDeniedTopics()) {
      desk.find(id)
          .map(SagaDetails::entry)
          .ifPresent(
              saga -> access.refuse(denial(saga, Access.READ).or(() -> denial(saga, Access.PUB))));
    }
    return desk.steer(id, wish, operator, reason);
  }

  @Override
  public List<String> topicsOf(ByteBuffer body, int systemFlag) {
    access.requireTopic(TOPIC, Access.PUB);
    return desk.topicsOf(body, systemFlag);
  }

  private void requireToLook() {
    access.requireRole(Role.LOOK, "see sagas");
  }

  private Optional<String> denial(SagaEntry saga, Set<Action> anyOf) {
    return saga.steps().stream()
        .flatMap(step -> access.denial(Resource.topic(step.name()), anyOf).stream())
        .findFirst();
  }
}
