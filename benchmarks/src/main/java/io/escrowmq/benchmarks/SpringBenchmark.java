package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.ThrowingRunnable;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.setup.EscrowBeans;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.h2.jdbcx.JdbcDataSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Measures the overhead of the Spring template: the CPU time of this process per send compared with
 * the official client, the threads that the template starts, and the latency of an application's
 * first messages. Those messages are also the first that the newly started server receives.
 */
record SpringBenchmark(BenchmarkSetup setup) {

  private static final int SENDS = 5_000;
  private static final int ROUNDS = 7;
  private static final byte[] BODY = new byte[1024];

  void run() throws Exception {
    List<String> flags = ServerFlags.withClassCache(BenchmarkSetup.serverJar());
    try (ServerProcess server = BenchmarkSetup.server(setup.folder("spring"), flags, List.of())) {
      JdbcDataSource source = new JdbcDataSource();
      source.setUrl("jdbc:h2:mem:bench;DB_CLOSE_DELAY=-1");
      ApplicationDatabase database = new ApplicationDatabase(source);
      database.createTables();
      TransactionTemplate transaction =
          new TransactionTemplate(new DataSourceTransactionManager(source));
      try (DefaultOutbox outbox =
          DefaultOutbox.create(
              ServerAddress.of(server.nameServer()),
              new OutboxSettings(
                  Optional.of("bench"),
                  TransactionMode.OUTBOX,
                  OutboxSettings.DEFAULT_COMMIT_TIMEOUT,
                  false,
                  true,
                  WithoutTransaction.DIRECT,
                  Optional.empty()),
              Optional.of(database))) {
        EscrowTemplate template = EscrowBeans.template(outbox, new ByteArrayMessageConverter());
        ThrowingRunnable within =
            () -> transaction.executeWithoutResult(status -> template.send("spring", BODY));
        long begin = System.nanoTime();
        outbox.connect(); // as an application does when it is ready
        setup.print("connected after %.0f ms%n", (System.nanoTime() - begin) / 1e6);
        firstMessages("in a transaction", within);
        firstMessages("outside of one", () -> template.send("spring", BODY));
        setup.print(
            "threads: %s%n",
            Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("escrowmq-"))
                .sorted()
                .toList());
        cost(server, () -> template.send("spring", BODY));
      }
    }
  }

  private void firstMessages(String where, ThrowingRunnable sender) throws Exception {
    List<Double> tookMs = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      long begin = System.nanoTime();
      sender.run();
      tookMs.add((System.nanoTime() - begin) / 1e6);
    }
    setup.print(
        "%-18s first message %.0f ms, second %.1f ms, twentieth %.1f ms%n",
        where, tookMs.get(0), tookMs.get(1), tookMs.get(19));
  }

  private void cost(ServerProcess server, ThrowingRunnable template) throws Exception {
    DefaultMQProducer producer =
        OfficialProducers.started(new DefaultMQProducer("bench-plain"), server.nameServer());
    List<Double> plain = new ArrayList<>();
    List<Double> spring = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      plain.add(microseconds(() -> producer.send(new Message("spring", BODY))));
      spring.add(microseconds(template));
    }
    producer.shutdown();
    setup.print(
        "CPU time per send, median of %d rounds: official client %.1f us, template %.1f us%n",
        ROUNDS, RoundResults.median(plain), RoundResults.median(spring));
  }

  private static double microseconds(ThrowingRunnable sender) throws Exception {
    Duration before = BenchmarkProcesses.ownCpuTime();
    for (int i = 0; i < SENDS; i++) {
      sender.run();
    }
    return BenchmarkProcesses.ownCpuTime().minus(before).toNanos() / 1e3 / SENDS;
  }
}
