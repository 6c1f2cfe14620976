package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.DatabasePair;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Site;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Renews the certificates of the servers and the databases, and checks the certificate of every
 * port.
 */
final class CertificateDrill implements Drill {
  @Override
  public String name() {
    return "renew-certificates";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    Map<Machine, String> renewed = new LinkedHashMap<>();
    for (Machine server : site.servers().machines()) {
      renewed.put(server, site.authority().issue(server, "."));
      server.follow("renew-server-certificate");
    }
    DatabasePair database = site.database();
    for (Machine machine : List.of(database.primary(), database.standby())) {
      String certificate = site.authority().issue(machine, ".");
      machine.follow("renew-database-certificate");
      await(
          machine.name() + " serves its new certificate",
          () ->
              handshake(
                      machine,
                      machine.address() + ":" + database.port(),
                      "-starttls " + database.product().startTlsProtocol())
                  .contains(certificate));
    }
    for (Map.Entry<Machine, String> entry : renewed.entrySet()) {
      await(
          entry.getKey().name() + " serves its new certificate as REST API, name server and broker",
          () -> servesOnAllPorts(site, entry.getKey(), entry.getValue()));
    }
  }

  private static boolean servesOnAllPorts(Site site, Machine server, String certificate)
      throws Exception {
    String host = server.address() + ":";
    List<String> endpoints = new ArrayList<>(site.servers().brokerAddresses());
    endpoints.removeIf(endpoint -> !endpoint.startsWith(host));
    if (endpoints.isEmpty()) {
      return false;
    }
    endpoints.add(host + site.substitutions().port(8080));
    endpoints.add(host + site.substitutions().port(9876));
    for (String endpoint : endpoints) {
      if (!handshake(server, endpoint, "").contains(certificate)) {
        return false;
      }
    }
    return true;
  }

  /** Returns OpenSSL's report of a new connection, which contains the certificate in PEM. */
  private static String handshake(Machine machine, String endpoint, String options)
      throws Exception {
    return machine.attempt("openssl s_client -connect " + endpoint + " " + options).output();
  }
}
