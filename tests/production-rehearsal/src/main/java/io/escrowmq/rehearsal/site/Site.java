package io.escrowmq.rehearsal.site;

import io.escrowmq.light.EscrowClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The running installation of the production guide.
 *
 * @param database the home database
 * @param secondDatabase runs nothing until a drill adds it
 * @param applications the machine of the banks and the official client
 * @param loadBalancer runs nothing until a drill adds services that use HTTP
 */
public record Site(
    ServerCluster servers,
    DatabasePair database,
    DatabasePair secondDatabase,
    Machine applications,
    Machine loadBalancer,
    ApplicationDatabases applicationDatabases,
    StagingSite staging,
    CertificateAuthority authority,
    SecretStore secrets,
    Substitutions substitutions) {

  /**
   * Follows the guide, with each machine in a subdirectory of {@code directory}.
   *
   * @param tree the built source tree under test
   * @param serverTree the built tree with which production's servers begin
   */
  public static Site install(
      Path tree,
      Path serverTree,
      Path directory,
      DatabaseProduct product,
      Substitutions substitutions,
      Cleanup cleanup)
      throws Exception {
    Manual manual = Manual.read(tree, product.vendor());
    SecretStore secrets = new SecretStore();
    CertificateAuthority authority = new CertificateAuthority(directory.resolve("authority"));
    Function<Manual, MachineFactory> following =
        pages ->
            (name, account) ->
                cleanup.add(
                    new Machine(directory.resolve(name), account, pages, substitutions, secrets));
    MachineFactory machines = following.apply(manual);
    MachineFactory secondMachines = following.apply(manual.map(Substitutions::forSecondDatabase));
    DatabasePair database = machines.createPair("home", product, substitutions, "db1", "db2");
    ServerCluster servers =
        new ServerCluster(
            List.of(machines.create("mq1"), machines.create("mq2"), machines.create("mq3")),
            authority.clientContext(),
            substitutions.port(8080),
            secrets);
    Machine applications = machines.create("apps");
    ApplicationDatabases applicationDatabases =
        new ApplicationDatabases(
            machines.create("apps-db", product.account()),
            applications,
            product,
            database.port(),
            secrets);
    StagingSite staging =
        new StagingSite(
            following.apply(manual.map(Substitutions::forStaging)).create("staging"),
            List.of(
                machines.create("staging-db", product.account()),
                secondMachines.create("staging-second-db", product.account())));
    for (Machine server : servers.machines()) {
      servers.installPrograms(server, serverTree);
    }
    servers.installPrograms(applications, tree);
    servers.installPrograms(staging.server(), tree);
    applicationDatabases.start();
    installDatabase(database, servers.first(), authority);
    servers.start(authority);
    servers.first().follow("save-context");
    servers.first().follow("topology");
    authority.trustOn(applications, "/etc/bank");
    return new Site(
        servers,
        database,
        secondMachines.createPair("second", product, substitutions, "db3", "db4"),
        applications,
        prepareLoadBalancer(machines.create("lb")),
        applicationDatabases,
        staging,
        authority,
        secrets,
        substitutions);
  }

  private static void installDatabase(
      DatabasePair database, Machine operator, CertificateAuthority authority) throws Exception {
    operator.follow("print-tables");
    database.install(authority);
    database.primary().write("tables.sql", Files.readString(operator.path("tables.sql")));
    database.primary().follow("create-tables");
  }

  private static Machine prepareLoadBalancer(Machine machine) throws IOException {
    machine.prepareService("haproxy", "/var/run/haproxy/haproxy.pid");
    machine.setVariable("PATH", System.getenv("PATH") + ":/usr/sbin");
    return machine;
  }

  /** Returns the message databases that the servers use, beginning with the home database. */
  public List<DatabasePair> databases() {
    return servers.hasSecondDatabase() ? List.of(database, secondDatabase) : List.of(database);
  }

  /** Waits until the site has the guide's architecture again. */
  public void awaitHealthy() throws Exception {
    for (DatabasePair pair : databases()) {
      pair.awaitSynchronousStandby();
    }
    servers.awaitServedBy(servers.machines());
  }

  /** Restarts one server after the other with the guide's retention. */
  public void restoreDocumentedRetention() throws Exception {
    substitutions.keepDocumentedRetention();
    for (Machine server : servers.machines()) {
      servers.configure(server, authority);
      server.follow("restart-server");
      awaitHealthy();
    }
  }

  /** Starts a light client that knows the given name servers. */
  public EscrowClient connect(List<Machine> nameServers, String user, String secret)
      throws IOException, GeneralSecurityException {
    String addresses =
        nameServers.stream()
            .map(it -> it.address() + ":" + substitutions.port(9876))
            .collect(Collectors.joining(";"));
    return connect(addresses, user, secret);
  }

  /** Starts a light client that looks routes up at the given addresses. */
  public EscrowClient connect(String addresses, String user, String secret)
      throws IOException, GeneralSecurityException {
    return EscrowClient.at(addresses).user(user, secret).tls(authority.clientContext()).start();
  }

  private interface MachineFactory {
    Machine create(String name, String account) throws IOException;

    default Machine create(String name) throws IOException {
      return create(name, Machine.OWN_ACCOUNT);
    }

    default DatabasePair createPair(
        String name,
        DatabaseProduct product,
        Substitutions substitutions,
        String primary,
        String standby)
        throws IOException {
      return new DatabasePair(
          name,
          product,
          substitutions,
          create(primary, product.account()),
          create(standby, product.account()));
    }
  }
}
