package io.escrowmq.benchmarks.transfer;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.benchmarks.harness.BenchmarkDatabase;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.benchmarks.transfer.shared.PeerBroker;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.storage.jdbc.intake.IntakeSchema;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts the compared applications, each in its own schema, and the brokers that they need. */
final class TransferSides implements AutoCloseable {

  static final List<String> NAMES =
      List.of(
          "local",
          "kafka",
          "kafka-batch",
          "outbox",
          "outbox-defaults",
          "outbox-batch",
          "outbox-shared",
          "outbox-repairs",
          "half",
          "half-jdbc",
          "outbox-jdbc",
          "enqueue");

  /** Marks a side whose broker has its store in the banks' database. */
  static final String JDBC_SUFFIX = "-jdbc";

  /** Marks a side whose relay keeps sent batches, and whose listener writes checkpoints. */
  static final String REPAIRS_SUFFIX = "-repairs";

  /** Marks a side whose only choice is the latest {@code escrowmq.client.defaults}. */
  static final String DEFAULTS_SUFFIX = "-defaults";

  private final BenchmarkSetup setup;
  private final BenchmarkDatabase database;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final Map<List<String>, ServerProcess> serversBySettings = new HashMap<>();
  private @Nullable PeerBroker kafka;

  /** A running application, and the process of its broker if it has one. */
  record RunningSide(
      String name,
      BankLedger ledger,
      JdbcTrafficCounter traffic,
      TransferService service,
      @Nullable ProcessHandle broker,
      LongSupplier brokerRequests) {}

  TransferSides(BenchmarkSetup setup, BenchmarkDatabase database) {
    this.setup = setup;
    this.database = database;
  }

  RunningSide start(String name) throws Exception {
    HikariDataSource pool = own(database.newPool("bank_" + name.replace('-', '_')));
    if (name.endsWith("-shared")) {
      pool.setTransactionIsolation("TRANSACTION_READ_COMMITTED"); // MySQL's default shares nothing
    }
    JdbcTrafficCounter traffic = new JdbcTrafficCounter(pool, database.isPostgres());
    BankLedger ledger = new BankLedger(pool);
    if (name.equals("local")) {
      TransferService direct =
          transfer -> {
            ledger.debit(transfer, () -> {});
            ledger.inTransaction(() -> ledger.credit(transfer));
          };
      return new RunningSide(name, ledger, traffic, direct, null, () -> 0);
    }
    return name.startsWith("kafka")
        ? withKafka(name, ledger, traffic)
        : withStarter(name, ledger, traffic);
  }

  private RunningSide withKafka(String name, BankLedger ledger, JdbcTrafficCounter traffic)
      throws Exception {
    if (kafka == null) {
      List<String> settings =
          Stream.of(setup.option("kafka-set", "").split(" "))
              .filter(setting -> !setting.isEmpty())
              .toList();
      kafka =
          own(
              KafkaModule.load(PeerBroker.Provider.class)
                  .start(Files.createDirectories(folder()), ServerFlags.broker(), settings));
      setup.print("%s%n", kafka.description());
    }
    boolean batch = name.endsWith("-batch");
    TransferService service =
        new KafkaTransferService(
            name,
            ledger,
            kafka,
            database.isPostgres(),
            setup.number("kafka-partitions", batch ? 2 : 8),
            Duration.ofMillis(setup.number("poll-ms", 10)),
            batch);
    return new RunningSide(
        name, ledger, traffic, own(service), kafka.process(), BrokerRequestCounts::ofKafka);
  }

  private RunningSide withStarter(String name, BankLedger ledger, JdbcTrafficCounter traffic) {
    List<String> settings = List.of();
    if (name.endsWith(JDBC_SUFFIX)) {
      settings =
          List.of(
              "--escrowmq.storage.type=jdbc",
              "--escrowmq.storage.jdbc.url=" + database.url("store"));
    } else if (name.equals("enqueue")) {
      ledger.sql().execute(IntakeSchema.script("postgresql", "bank_enqueue"));
      settings = List.of("--escrowmq.intake.bank.url=" + database.url("bank_enqueue"));
    }
    ServerProcess server = server(settings);
    TransferService service =
        new StarterTransferService(
            name,
            ledger,
            server.nameServer(),
            switch (name) {
              case "outbox-batch" -> StarterTransferService.BatchCreditListener.class;
              case "outbox-shared" -> StarterTransferService.SharingCreditListener.class;
              default -> StarterTransferService.CreditListener.class;
            },
            settingsOf(name));
    return new RunningSide(
        name,
        ledger,
        traffic,
        own(service),
        ProcessHandle.of(server.pid()).orElseThrow(),
        () -> BrokerRequestCounts.of(server));
  }

  private static Map<String, Object> settingsOf(String name) {
    if (name.endsWith(DEFAULTS_SUFFIX)) {
      return Map.of("escrowmq.client.defaults", "1.2");
    }
    Map<String, Object> settings = new HashMap<>();
    settings.put("escrowmq.client.defaults", "1.1");
    settings.put("escrowmq.client.transactions", name.split("-", -1)[0]);
    if (name.endsWith(REPAIRS_SUFFIX)) {
      settings.put("escrowmq.client.recovery.keep-sent", "24h");
      settings.put("escrowmq.client.recovery.checkpoints", true);
    }
    return settings;
  }

  /** Returns the EscrowMQ server with these settings, and starts it on first use. */
  ServerProcess server(List<String> settings) {
    return serversBySettings.computeIfAbsent(
        settings, _ -> own(BenchmarkSetup.server(folder(), ServerFlags.broker(), settings)));
  }

  private Path folder() {
    Path folder = setup.folder("transfer");
    resources.push(() -> StorageLoad.deleteDirectory(folder));
    return folder;
  }

  private <T extends AutoCloseable> T own(T resource) {
    resources.push(resource);
    return resource;
  }

  /** Closes the resources in the reverse order of their creation, even if one of them fails. */
  @Override
  public void close() throws Exception {
    if (!resources.isEmpty()) {
      try (AutoCloseable _ = resources.removeLast()) {
        close();
      }
    }
  }
}
