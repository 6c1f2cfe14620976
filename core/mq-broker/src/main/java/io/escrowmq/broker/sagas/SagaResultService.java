package io.escrowmq.broker.sagas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.saga.coordinator.SagaCancellation;
import io.escrowmq.saga.coordinator.SagaDigests;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.saga.coordinator.SagaMessages;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDesk.Cancellation;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.storage.Storage;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** Serves the applications that query, await and cancel their sagas. Thread-safe; blocks. */
final class SagaResultService {
  private static final Duration MAX_WAIT = Duration.ofSeconds(20);

  private final SagaEngine engine;
  private final Storage storage;
  private final BrokerAdmissionControl admissionControl;
  private final StoredAuditLog audit;

  SagaResultService(
      SagaEngine engine,
      Storage storage,
      BrokerAdmissionControl admissionControl,
      StoredAuditLog audit) {
    this.engine = engine;
    this.storage = storage;
    this.admissionControl = admissionControl;
    this.audit = audit;
  }

  /** Implements {@link SagaDesk#report}. */
  Optional<SagaDesk.Report> report(String saga, String key, Duration wait) {
    admissionControl.checkOpen();
    SagaTables tables = tables();
    String id = SagaDigests.sagaId(tables.secret(), saga, key);
    if (wait.isPositive()) {
      try (SagaEndWaiters.Waiter waiter = engine.waiterFor(id)) {
        Optional<SagaInstance> ended = tables.saga(id).filter(it -> !it.status().isOpen());
        if (ended.isPresent()) {
          return ended.map(this::reportOf);
        }
        waiter.await(wait.compareTo(MAX_WAIT) < 0 ? wait : MAX_WAIT);
      }
      admissionControl.checkOpen();
    } else if (engine.isUsed()) {
      engine.catchUp();
      engine.router().awaitArrival(saga, key);
    }
    return tables.saga(id).map(this::reportOf);
  }

  private SagaDesk.Report reportOf(SagaInstance sagaInstance) {
    return new SagaDesk.Report(sagaInstance.entry(), SagaMessages.report(sagaInstance, tables()));
  }

  /** Implements {@link SagaDesk#cancel}. */
  Cancellation cancel(String saga, String key, String reason) {
    SagaCancellation.checkReason(reason);
    if (!engine.isUsed()) {
      return Cancellation.NOT_FOUND;
    }
    engine.catchUp();
    String id = SagaDigests.sagaId(tables().secret(), saga, key);
    AtomicReference<Cancellation> result = new AtomicReference<>(Cancellation.NOT_FOUND);
    var _ =
        engine.write(batch -> {
          SagaInstance sagaInstance = batch.saga(id).orElse(null);
          if (sagaInstance == null) {
            return false;
          }
          SagaStatus before = sagaInstance.status();
          SagaCancellation.Result cancelled =
              new SagaCancellation(batch.stateMachine(sagaInstance)).execute(reason);
          result.set(cancelled.cancellation());
          if (!cancelled.effects().changed()) {
            return false;
          }
          batch.add(cancelled.effects());
          Author caller = Author.current();
          batch.add(
              audit.record(
                  Author.of(caller.user(), caller.from(), reason),
                  "saga.cancel",
                  id,
                  Map.of("status", before),
                  Map.of("saga", saga, "key", key, "status", sagaInstance.status())));
          return true;
        });
    return Objects.requireNonNull(result.get());
  }

  private SagaTables tables() {
    return new SagaTables(storage.tables());
  }
}
