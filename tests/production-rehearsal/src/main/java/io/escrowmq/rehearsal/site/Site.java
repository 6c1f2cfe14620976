package io.escrowmq.rehearsal.site;

import io.escrowmq.light.EscrowClient;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The running installation of the production guide.
 *
 * @param applications the machine of the banks and the official client
 */
public record Site(
    ServerCluster servers,
    DatabasePair database,
    Machine applications,
    CertificateAuthority authority,
    SecretStore secrets,
    Substitutions substitutions) {

  /** Follows the guide, with each machine in a subdirectory of {@code directory}. */
  public static Site install(
      Path tree,
      Path directory,
      Manual manual,
      DatabaseProduct product,
      Duration retention,
      Cleanup cleanup)
      throws Exception {
    Substitutions substitutions = Substitutions.onFreePorts(retention);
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

    servers.installPrograms(tree);
    servers.first().follow("print-tables");
    database.install(authority, servers.first().path("tables.sql"));
    servers.start(authority);
    authority.trustOn(applications, "/etc/bank");
    return new Site(servers, database, applications, authority, secrets, substitutions);
  }

  /** Waits until the site has the guide's architecture again. */
  public void awaitHealthy() throws Exception {
    database.awaitSynchronousStandby();
    servers.awaitServedBy(servers.machines());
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
