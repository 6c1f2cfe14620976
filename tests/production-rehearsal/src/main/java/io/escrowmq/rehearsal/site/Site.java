package io.escrowmq.rehearsal.site;

import io.escrowmq.light.EscrowClient;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The running installation of the production guide.
 *
 * @param applications the machine of the banks and the official client
 * @param loadBalancer runs nothing until a drill adds services that use HTTP
 */
public record Site(
    ServerCluster servers,
    DatabasePair database,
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
    MachineFactory machines =
        (name, account) ->
            cleanup.add(
                new Machine(directory.resolve(name), account, manual, substitutions, secrets));
    DatabasePair database =
        new DatabasePair(
            product,
            substitutions,
            machines.create("db1", product.account()),
            machines.create("db2", product.account()));
    ServerCluster servers =
        new ServerCluster(
            List.of(machines.create("mq1"), machines.create("mq2"), machines.create("mq3")),
            authority.clientContext(),
            substitutions.port(8080),
            secrets);
    Machine applications = machines.create("apps");
    ApplicationDatabases applicationDatabases =
        new ApplicationDatabases(
            machines.create("apps-db", product.account()), product, database.port(), secrets);
    Machine stagingServer =
        new Machine(
            directory.resolve("staging"),
            Machine.OWN_ACCOUNT,
            manual.forStaging(),
            substitutions,
            secrets);
    StagingSite staging =
        new StagingSite(
            cleanup.add(stagingServer), machines.create("staging-db", product.account()));

    for (Machine server : servers.machines()) {
      servers.installPrograms(server, serverTree);
    }
    servers.installPrograms(applications, tree);
    servers.installPrograms(stagingServer, tree);
    applicationDatabases.start(applications);
    servers.first().follow("print-tables");
    database.install(authority, servers.first().path("tables.sql"));
    servers.start(authority);
    servers.first().follow("topology");
    authority.trustOn(applications, "/etc/bank");
    return new Site(
        servers,
        database,
        applications,
        prepareLoadBalancer(machines.create("lb")),
        applicationDatabases,
        staging,
        authority,
        secrets,
        substitutions);
  }

  private static Machine prepareLoadBalancer(Machine machine) throws IOException {
    machine.prepareService("haproxy", "/var/run/haproxy/haproxy.pid");
    machine.setVariable("PATH", System.getenv("PATH") + ":/usr/sbin");
    return machine;
  }

  /** Waits until the site has the guide's architecture again. */
  public void awaitHealthy() throws Exception {
    database.awaitSynchronousStandby();
    servers.awaitServedBy(servers.machines());
  }

  /** Restarts one server after the other with the guide's retention. */
  public void restoreDocumentedRetention() throws Exception {
    substitutions.keepDocumentedRetention();
    for (Machine server : servers.machines()) {
      ServerCluster.configure(server, authority);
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
  }
}
