package io.escrowmq.benchmarks.transfer;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.benchmarks.harness.BenchmarkDatabase;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.benchmarks.transfer.StarterTransferService.BatchCreditListener;
import io.escrowmq.benchmarks.transfer.StarterTransferService.CreditListener;
import io.escrowmq.benchmarks.transfer.StarterTransferService.PlainCreditListener;
import io.escrowmq.benchmarks.transfer.StarterTransferService.SharingCreditListener;
import io.escrowmq.benchmarks.transfer.shared.PeerBroker;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.server.process.ServerProcess;
import io.micrometer.observation.ObservationRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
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
          "outbox-batch",
          "outbox-shared",
          "outbox-keyed",
          "kafka-jpa",
          "outbox-jpa",
          "half",
          "half-jdbc",
          "outbox-jdbc");

  /** Marks a side whose broker has its store in the banks' database. */
  static final String JDBC_SUFFIX = "-jdbc";

  /** Marks a side that sends with the debited account as its ordering key. */
  static final String KEYED_SUFFIX = "-keyed";

  private static final String CHECKPOINTS = "escrowmq.client.recovery.checkpoints";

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
      LongSupplier brokerRequests) {

    /** Returns the number of debits. Their credits may still be on their way. */
    long transfer(ClientLoad load, int threads, int debitedAccounts) throws Exception {
      return load.measure(
              threads,
              () -> {
                service.pay(ledger.nextTransfer(debitedAccounts));
                return 1;
              })
          .operations();
    }
  }

  /** The schema and the pool of one side. */
  private record Bank(String name, BankLedger ledger, JdbcTrafficCounter traffic) {}

  TransferSides(BenchmarkSetup setup, BenchmarkDatabase database) {
    this.setup = setup;
    this.database = database;
  }

  RunningSide start(String name) throws Exception {
    Bank bank = newBank(name);
    BankLedger ledger = bank.ledger();
    if (name.equals("local")) {
      TransferService direct =
          transfer -> {
            ledger.debit(transfer, () -> {});
            ledger.inTransaction(() -> ledger.credit(transfer));
          };
      return new RunningSide(name, ledger, bank.traffic(), direct, null, () -> 0);
    }
    return name.startsWith("kafka") ? withKafka(bank, Rung.HAND_WRITTEN) : withStarter(bank);
  }

  RunningSide start(Rung rung) throws Exception {
    Bank bank = newBank(rung.label());
    if (!rung.includes(Rung.CLIENT)) {
      return withKafka(bank, rung);
    }
    ServerProcess server = server(List.of());
    if (!rung.includes(Rung.SEND_HOOKS)) {
      return withServer(
          bank,
          server,
          new LightTransferService(
              bank.name(),
              bank.ledger(),
              tables(bank, rung),
              server.nameServer(),
              pollInterval(),
              rung));
    }
    List<Object> beans = new ArrayList<>();
    if (rung.includes(Rung.LISTENER_HOOKS)) {
      beans.add(new CreditListener(bank.ledger()));
    } else if (rung.includes(Rung.CONTAINER)) {
      beans.add(new PlainCreditListener(tables(bank, rung)));
    } else {
      EscrowClient client = own(EscrowClient.at(server.nameServer()).start());
      own(LightTransferService.listen(client, bank.name(), tables(bank, rung), true));
    }
    if (rung.includes(Rung.OBSERVATIONS)) {
      ObservationRegistry registry = ObservationRegistry.create();
      // Without a handler, the registry creates no observations.
      registry.observationConfig().observationHandler(_ -> true);
      beans.add(registry);
    }
    return withStarter(bank, server, beans, Map.of(CHECKPOINTS, rung.includes(Rung.CHECKPOINTS)));
  }

  private Bank newBank(String name) {
    HikariDataSource pool = own(database.newPool("bank_" + name.replace('-', '_')));
    if (name.endsWith("-shared")) {
      pool.setTransactionIsolation("TRANSACTION_READ_COMMITTED"); // MySQL's default shares nothing
    }
    JdbcTrafficCounter traffic = new JdbcTrafficCounter(pool, database.isPostgres());
    return new Bank(name, new BankLedger(pool, name.endsWith("-jpa")), traffic);
  }

  private HandWrittenTables tables(Bank bank, Rung rung) {
    return new HandWrittenTables(bank.name(), bank.ledger(), database.isPostgres(), rung);
  }

  private Duration pollInterval() {
    return Duration.ofMillis(setup.number("poll-ms", 10));
  }

  private RunningSide withKafka(Bank bank, Rung rung) throws Exception {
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
    boolean batch = bank.name().endsWith("-batch");
    TransferService service =
        new KafkaTransferService(
            bank.name(),
            bank.ledger(),
            tables(bank, rung),
            kafka,
            setup.number("kafka-partitions", batch ? 2 : 8),
            pollInterval(),
            batch);
    return new RunningSide(
        bank.name(),
        bank.ledger(),
        bank.traffic(),
        own(service),
        kafka.process(),
        BrokerRequestCounts::ofKafka);
  }

  private RunningSide withStarter(Bank bank) {
    String name = bank.name();
    List<String> settings = List.of();
    if (name.endsWith(JDBC_SUFFIX)) {
      settings =
          List.of(
              "--escrowmq.storage.type=jdbc",
              "--escrowmq.storage.jdbc.url=" + database.url("store"));
    }
    Object listener =
        switch (name) {
          case "outbox-batch" -> new BatchCreditListener(bank.ledger());
          case "outbox-shared" -> new SharingCreditListener(bank.ledger());
          default -> new CreditListener(bank.ledger());
        };
    return withStarter(bank, server(settings), List.of(listener), settingsOf(name));
  }

  private RunningSide withStarter(
      Bank bank, ServerProcess server, List<Object> beans, Map<String, Object> settings) {
    return withServer(
        bank,
        server,
        new StarterTransferService(
            bank.name(), bank.ledger(), server.nameServer(), beans, settings));
  }

  private RunningSide withServer(Bank bank, ServerProcess server, TransferService service) {
    return new RunningSide(
        bank.name(),
        bank.ledger(),
        bank.traffic(),
        own(service),
        ProcessHandle.of(server.pid()).orElseThrow(),
        () -> BrokerRequestCounts.of(server));
  }

  /** Returns the settings that differ from the defaults. */
  private static Map<String, Object> settingsOf(String name) {
    return name.startsWith("outbox")
        ? Map.of()
        : Map.of("escrowmq.client.transactions", name.split("-", -1)[0]);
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
