package io.escrowmq.broker.sagas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.saga.coordinator.SagaCancellation;
import io.escrowmq.saga.coordinator.SagaCancellation.Request;
import io.escrowmq.saga.coordinator.SagaInputMessage;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.saga.coordinator.SagaStateMachine;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Message;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Adds cancellations to a batch, with their audit records. The sender of a message needs Pub on the
 * steps of the saga that the message finds, which may differ from the steps that the sender knows.
 * Thread-safe.
 */
final class SagaCanceller {
  private final Authority authority;
  private final StoredAuditLog audit;

  SagaCanceller(Authority authority, StoredAuditLog audit) {
    this.authority = authority;
    this.audit = audit;
  }

  /** Without users, nothing has checked the property, so it is ignored. */
  Request requestOf(Message message, SagaInputMessage.Cancel cancel) {
    return new Request(
        message.property(SagaDesk.SENDER_PROPERTY).filter(_ -> authority.enforced()).orElse(""),
        cancel.reason());
  }

  /** Cancels a saga for a caller whose permissions have been checked. */
  SagaCancellation.Result cancel(SagaBatch batch, SagaInstance saga, Author author) {
    SagaStatus before = saga.status();
    SagaCancellation.Result result =
        new SagaCancellation(batch.stateMachine(saga)).execute(author.reason());
    batch.add(result.effects());
    if (result.effects().changed()) {
      record(batch, saga, Map.of("status", before), author);
    }
    return result;
  }

  /** Applies a message to a saga that has started. */
  void cancel(SagaBatch batch, SagaInstance saga, Request request) {
    if (saga.status().isOpen()) {
      refusal(request, saga.stepTopics())
          .ifPresentOrElse(
              it -> deny(batch, saga, it), () -> cancel(batch, saga, authorOf(request)));
    }
  }

  /**
   * Starts a saga whose cancellations may have arrived already.
   *
   * @param kept the requests that have waited for the start
   * @param queued the requests that follow the start closely, and are processed afterwards
   * @param starter takes the reason of the first permitted request
   */
  void start(
      SagaBatch batch,
      SagaInputMessage.Start start,
      List<Request> kept,
      List<Request> queued,
      Function<Optional<String>, SagaStateMachine.Effects> starter) {
    Optional<Request> permitted =
        Stream.concat(kept.stream(), queued.stream())
            .filter(it -> refusal(it, start.stepTopics()).isEmpty())
            .findFirst();
    SagaStateMachine.Effects effects = starter.apply(permitted.map(Request::reason));
    batch.add(effects);
    permitted.ifPresent(it -> record(batch, effects.saga(), Map.of(), authorOf(it)));
    kept.forEach(request ->
        refusal(request, start.stepTopics()).ifPresent(it -> deny(batch, effects.saga(), it)));
  }

  private static void deny(SagaBatch batch, SagaInstance saga, String refusal) {
    batch.add(new SagaCancellation(batch.stateMachine(saga)).deny(refusal));
  }

  private Optional<String> refusal(Request request, List<String> stepTopics) {
    List<String> lines = request.sender().lines().toList();
    return lines.stream()
        .skip(1)
        .flatMap(
            login -> refusal(login, InetAddress.ofLiteral(lines.getFirst()), stepTopics).stream())
        .findFirst();
  }

  private Optional<String> refusal(String login, InetAddress from, List<String> stepTopics) {
    return authority
        .principal(login)
        .map(user ->
            stepTopics.stream()
                .flatMap(
                    it -> user.refusal(new Need(Resource.topic(it), Action.PUB), from).stream())
                .findFirst())
        .orElseGet(() -> Optional.of("user " + login + " was deleted or disabled"));
  }

  private static Author authorOf(Request request) {
    List<String> lines = request.sender().lines().toList();
    return lines.isEmpty()
        ? Author.of("", "message", request.reason())
        : Author.of(lines.getLast(), "message@" + lines.getFirst(), request.reason());
  }

  private void record(
      SagaBatch batch, SagaInstance saga, Map<String, Object> before, Author author) {
    SagaEntry entry = saga.entry();
    batch.add(
        audit.record(
            author,
            "saga.cancel",
            saga.id(),
            before,
            Map.of("saga", entry.saga(), "key", entry.key(), "status", entry.status())));
  }
}
