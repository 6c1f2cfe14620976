package io.escrowmq.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.saga.Step;
import java.lang.reflect.Type;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** An application that starts sagas and serves their three steps. */
final class SagaLoad implements SagaBenchmark.SagaRunner, AutoCloseable {
  private static final int STEPS = 3;
  private static final int THREADS_PER_STEP = 16;
  private static final Saga<Integer> FENCED = threeStepSaga("three");
  private static final Saga<Integer> UNFENCED = threeStepSaga("bare");

  private static final SagaJson NUMBERS =
      new SagaJson() {
        @Override
        public String write(Object value) {
          return value.toString();
        }

        @Override
        public Object read(String json, Type type) {
          return Integer.valueOf(json);
        }
      };

  private final HikariDataSource database = new HikariDataSource();
  private final EscrowClient client;
  private final EscrowSagas sagas;
  private final Map<String, CompletableFuture<SagaEnd>> open = new ConcurrentHashMap<>();

  private final Saga<Integer> saga;

  /**
   * Starts serving the steps immediately.
   *
   * @param fenced whether each step is protected against duplicate execution. False gives the same
   *     unprotected steps that Seata runs
   */
  SagaLoad(String nameServer, String url, boolean fenced) {
    saga = fenced ? FENCED : UNFENCED;
    database.setJdbcUrl(url);
    database.setAutoCommit(!fenced);
    database.setMaximumPoolSize(STEPS * THREADS_PER_STEP);
    client = EscrowClient.at(nameServer).start();
    sagas = new EscrowSagas(client, NUMBERS);
    for (int stepIndex = 0; stepIndex < STEPS; stepIndex++) {
      String name = saga.name() + "-" + stepIndex;
      var _ =
          fenced
              ? sagas.serve(
                  step(name, (account, call) -> book(account, call.connection())), database)
              : sagas.serve(step(name, (account, _) -> book(account)).outside());
    }
    client.listen(
        Listening.to(saga.endTopic(), saga.name()).byQueue(),
        message -> {
          SagaEnd end = SagaEnd.parse(message.text());
          Optional.ofNullable(open.remove(end.key())).ifPresent(waiting -> waiting.complete(end));
        });
  }

  private static Saga<Integer> threeStepSaga(String name) {
    return Saga.of(name, Integer.class)
        .step(name + "-0", it -> it)
        .step(name + "-1", it -> it)
        .step(name + "-2", it -> it);
  }

  private static Step<Integer, Integer> step(String name, Step.Work<Integer, Integer> work) {
    return Step.of(name, Integer.class, Integer.class, work)
        .nothingToUndo()
        .concurrency(THREADS_PER_STEP);
  }

  static Outgoing start(String key) {
    return Outgoing.to(Saga.TOPIC, FENCED.startOf(key, 1, NUMBERS));
  }

  private int book(int account) throws SQLException {
    try (Connection connection = database.getConnection()) {
      return book(account, connection);
    }
  }

  private static int book(int account, Connection connection) throws SQLException {
    try (PreparedStatement update =
        connection.prepareStatement("update account set booked = booked + 1 where id = ?")) {
      update.setInt(1, account);
      return update.executeUpdate();
    }
  }

  @Override
  public SagaBenchmark.RunResult run(int threads, Duration length) throws Exception {
    long endNanos = System.nanoTime() + length.toNanos();
    Callable<List<Long>> customer =
        () -> {
          List<Long> latencies = new ArrayList<>();
          do {
            latencies.add(saga());
          } while (System.nanoTime() - endNanos < 0);
          return latencies;
        };
    List<Long> all = new ArrayList<>();
    try (ExecutorService customers = Executors.newFixedThreadPool(threads)) {
      for (Future<List<Long>> one : customers.invokeAll(Collections.nCopies(threads, customer))) {
        all.addAll(one.get());
      }
    }
    Collections.sort(all);
    return new SagaBenchmark.RunResult(all.size(), all.get(all.size() / 2));
  }

  private long saga() throws Exception {
    long beginNanos = System.nanoTime();
    String key = UUID.randomUUID().toString();
    CompletableFuture<SagaEnd> end = new CompletableFuture<>();
    open.put(key, end);
    sagas.start(saga, key, ThreadLocalRandom.current().nextInt(SagaBenchmark.ACCOUNTS));
    if (!end.get(1, TimeUnit.MINUTES).complete()) {
      throw new IllegalStateException("a saga ended as " + end.join());
    }
    return System.nanoTime() - beginNanos;
  }

  @Override
  public void close() {
    client.close();
    database.close();
  }
}
