package io.escrowmq.broker.sagas;

import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.sending.SagaChecks;
import io.escrowmq.saga.coordinator.Digests;
import io.escrowmq.saga.coordinator.Saga;
import io.escrowmq.saga.coordinator.Steering;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.tx.OperatorDecisions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Serves operators' saga requests. Reads sagas from the store, and applies changes between two batches of the engine.
 * @param fourEyes the same approval rule as for transactions
 */
public record StoredSagaDesk(
    SagaEngine engine, SagaEngine.World world, OperatorDecisions.FourEyes fourEyes)
    implements SagaDesk {
  private static final Pattern ID = Pattern.compile("[0-9a-f]{32}");

  /**
   * The maximum number of sagas examined for one page of a search.
   */
  private static final int MOST_LOOKED_AT = 2_000;

  @Override
  public Page list(Query query) {
    if (query.limit() < 1 || query.limit() > MAX_LIMIT) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "a page cannot have " + query.limit() + " sagas",
          "Use 1 to " + MAX_LIMIT + ".");
    }
    return Failures.translate(
        () -> {
          if (query.saga().isEmpty() || query.key().isEmpty()) {
            return walk(query);
          }
          Optional<Saga> only =
              tables().saga(Digests.sagaId(tables().secret(), query.saga(), query.key()));
          return new Page(
              only.map(Saga::entry).filter(it -> isWanted(it, query)).stream().toList(),
              Optional.empty());
        },
        "Start again without a cursor.");
  }

  private Page walk(Query query) {
    List<SagaEntry> found = new ArrayList<>();
    Optional<Bytes> after = query.cursor().map(Bytes::utf8);
    int left = query.saga().isEmpty() && query.key().isEmpty() ? query.limit() : MOST_LOOKED_AT;
    for (SagaStatus status : statusesFrom(query)) {
      for (SagaTables.Dated line : tables().listed(status, after, left)) {
        // A saga whose status has changed since the list was read is reported under its new status.
        tables()
            .saga(line.id())
            .map(Saga::entry)
            .filter(it -> it.status() == status && isWanted(it, query))
            .ifPresent(found::add);
        left--;
        if (left == 0 || found.size() == query.limit()) {
          return new Page(found, Optional.of(line.key().asUtf8()));
        }
      }
      after = Optional.empty();
    }
    return new Page(found, Optional.empty());
  }

  private static List<SagaStatus> statusesFrom(Query query) {
    List<SagaStatus> rest =
        Stream.of(SagaStatus.values())
            .filter(query.statuses()::contains)
            .dropWhile(status ->
                query.cursor().filter(it -> !it.startsWith(SagaTables.prefix(status))).isPresent())
            .toList();
    if (query.cursor().filter(it -> rest.isEmpty() || it.length() > Byte.MAX_VALUE).isPresent()) {
      throw new IllegalArgumentException("the cursor does not belong to this list");
    }
    return rest;
  }

  private static boolean isWanted(SagaEntry saga, Query query) {
    return query.statuses().contains(saga.status())
        && (query.saga().isEmpty() || query.saga().equals(saga.saga()))
        && (query.key().isEmpty() || query.key().equals(saga.key()));
  }

  @Override
  public Optional<SagaDetails> find(String id) {
    return ID.matcher(id).matches()
        ? Failures.translate(() ->
            tables().saga(id).map(it -> it.details(tables(), world.background().time().nowMs())))
        : Optional.empty();
  }

  @Override
  public Verdict steer(String id, SagaWish typed, String operator, String reason) {
    SagaWish wish =
        Failures.translate(
            () -> {
              OperatorDecisions.check(operator, reason);
              return Steering.checked(typed);
            },
            "See './mq saga --help'.");
    AtomicReference<Verdict> verdict = new AtomicReference<>(new Verdict.NotFound());
    if (ID.matcher(id).matches()) {
      Failures.run(() ->
          engine.write(batch ->
              batch
                  .saga(id)
                  .flatMap(saga -> {
                    SagaEntry before = saga.entry();
                    Steering.Steered steered =
                        new Steering(
                                batch.turn(saga),
                                Optional.of(fourEyes.window()).filter(_ -> fourEyes.required()))
                            .steer(wish, operator, reason);
                    verdict.set(steered.verdict());
                    steered
                        .effects()
                        .ifPresent(effects -> {
                          batch.add(effects);
                          batch.add(record(before, wish, steered.verdict(), operator, reason));
                        });
                    return steered.effects();
                  })
                  .isPresent()));
    }
    return Objects.requireNonNull(verdict.get());
  }

  private Mutation record(
      SagaEntry saga, SagaWish wish, Verdict verdict, String operator, String reason) {
    Map<String, Object> after = new LinkedHashMap<>();
    after.put("saga", saga.saga());
    after.put("key", saga.key());
    after.put("wish", wish.kind());
    if (wish.kind().answers()) {
      after.put("step", wish.step());
    }
    after.put(
        "status", verdict instanceof Verdict.Applied(SagaStatus status) ? status : saga.status());
    Author author = Author.of(operator, Author.current().from(), reason);
    return world
        .audit()
        .record(
            author,
            verdict instanceof Verdict.Proposed ? "saga.propose" : "saga.steer",
            saga.id(),
            Map.of("status", saga.status()),
            after);
  }

  @Override
  public List<String> topicsOf(ByteBuffer body, int systemFlag) {
    return world.mail().topics().isOfSagas(TOPIC)
        ? SagaChecks.read(body, systemFlag).topics()
        : List.of();
  }

  private SagaTables tables() {
    return new SagaTables(world.storage().tables());
  }
}
