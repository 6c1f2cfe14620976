package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.springbank.credit.CreditBank;
import io.escrowmq.samples.springbank.debit.DebitBank;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The processes of a run: a server, two databases and two banks.
 *
 * @param closing the marker file whose existence stops the payments
 */
record BankEnvironment(
    ServerProcess server,
    BankDatabases databases,
    BankProcess debitBank,
    BankProcess creditBank,
    Path closing)
    implements AutoCloseable {

  /** The name of the server's data directory in the demo's folder. */
  static final String DATA_DIRECTORY = "server";

  /**
   * Starts the server and the databases. Each bank starts at the first call of {@link
   * BankProcess#supervise}.
   */
  static BankEnvironment start(DemoOptions options, Path folder) throws SQLException {
    List<String> settings = new ArrayList<>(options.settings());
    // The first check-back comes after 2 s instead of 6, to keep the demo short.
    settings.add("--escrowmq.transactions.check-first=2s");
    settings.add("--escrowmq.transactions.check-interval=3s");
    Optional<String> postgres = options.postgres();
    BankDatabases databases =
        postgres.isPresent() ? BankDatabases.postgres(postgres.get()) : BankDatabases.h2(folder);
    try {

      ServerProcess server = startServer(options, folder, settings);
      Path closing = folder.resolve("closing");
      String servers = "--escrowmq.client.servers=" + server.nameServer();
      List<String> receiver = List.of(servers);
      List<String> withCustomers = new ArrayList<>(List.of(servers));
      withCustomers.add("--spring.main.sources=" + CustomerSimulator.class.getName());
      withCustomers.add("--" + CustomerSimulator.CLOSED + "=" + closing);
      return new BankEnvironment(
          server,
          databases,
          new BankProcess(
              DebitBank.class,
              options.java(),
              start -> withMode(withCustomers, options.modes(), start),
              databases.debit(),
              folder),
          new BankProcess(
              CreditBank.class, options.java(), start -> receiver, databases.credit(), folder),
          closing);
    } catch (RuntimeException e) {
      databases.close();
      throw e;
    }
  }

  private static List<String> withMode(List<String> arguments, List<String> modes, int start) {
    List<String> all = new ArrayList<>(arguments);
    String mode = modes.get(start % modes.size());
    if (!mode.equals("outbox")) {
      all.add("--escrowmq.client.transactions=" + mode);
    }
    return all;
  }

  private static ServerProcess startServer(
      DemoOptions options, Path folder, List<String> settings) {
    try {
      return ServerProcess.startQuickly(
          options.serverJar(), folder.resolve(DATA_DIRECTORY), settings);
    } catch (IllegalStateException e) {
      throw DemoFailure.ofServerStart(e);
    }
  }

  @Override
  public void close() {
    debitBank.close();
    creditBank.close();
    server.close();
    databases.close();
  }
}
