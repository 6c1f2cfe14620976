package io.escrowmq.rehearsal.partners;

import io.escrowmq.rehearsal.bank.SpringPartnerBank;
import io.escrowmq.rehearsal.site.ApplicationDatabases;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Site;
import io.escrowmq.rehearsal.site.Vendor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.springframework.core.io.ClassPathResource;

/** Adds the partner banks to a running site as the runbook describes, and starts their programs. */
final class PartnerInstallation {
  private static final List<PartnerBank> HTTP_BANKS = List.of(PartnerBank.PYTHON, PartnerBank.NODE);

  private final Path samples;
  private final Site site;

  PartnerInstallation(Path tree, Site site) {
    this.samples = tree.resolve("samples");
    this.site = site;
  }

  void install() throws Exception {
    site.authority().issue(site.loadBalancer(), "/etc/haproxy");
    site.loadBalancer().follow("load-balancer-settings");
    site.loadBalancer().follow("start-load-balancer");
    createDatabases();
    createUsersAndTopics();
    for (Machine server : site.servers().machines()) {
      server.follow("http-settings");
      for (PartnerBank bank : HTTP_BANKS) {
        server.setVariable("APPLICATION", bank.id());
        server.setVariable("APPLICATION_ROLE", bank.database());
        server.setVariable(
            "APPLICATION_URL", site.applicationDatabases().urlWithoutLogin(bank.database()));
        server.follow("relay-outbox");
      }
      server.follow("restart-server");
      site.awaitHealthy();
    }
  }

  private void createDatabases() throws Exception {
    ApplicationDatabases databases = site.applicationDatabases();
    String tables = Files.readString(samples.resolve("python-bank/schema.sql"));
    for (PartnerBank bank : PartnerBank.values()) {
      databases.create(bank.database(), tables);
      if (site.database().product().vendor() == Vendor.POSTGRESQL) {
        databases.execute(bank.database(), "grant usage on entry_seq_seq to " + bank.database());
      }
    }
    Machine machine = site.applications();
    for (PartnerBank bank : HTTP_BANKS) {
      machine.setVariable("APPLICATION_ROLE", bank.database());
      machine.follow("print-routines");
      databases.execute(bank.database(), Files.readString(machine.path("routines.sql")));
    }
  }

  private void createUsersAndTopics() throws Exception {
    Machine operator = site.servers().first();
    for (PartnerBank bank : PartnerBank.values()) {
      site.secrets().generate(bank.secretVariable());
      operator.run(
          "mq user create %s --secret-file <(echo \"$%s\")"
              .formatted(bank.id(), bank.secretVariable()));
    }
    operator.write(
        "partners.yaml",
        new ClassPathResource("topology.yaml", PartnerBank.class)
            .getContentAsString(StandardCharsets.UTF_8));
    operator.run("mq apply partners.yaml --reason 'partner banks'");
  }

  /** Starts a bank, whose standard output includes its errors. */
  Process launch(PartnerBank bank) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command(bank)).redirectErrorStream(true);
    // A variable such as HTTPS_PROXY would direct the bank to another system.
    builder.environment().keySet().retainAll(List.of("PATH", "HOME"));
    builder.environment().putAll(environment(bank));
    return builder.start();
  }

  private List<String> command(PartnerBank bank) throws IOException {
    String python = System.getenv().getOrDefault("MQ_PYTHON", "python3");
    return switch (bank) {
      case PYTHON -> List.of(python, samples.resolve("python-bank/bank.py").toString());
      case NODE -> List.of("node", samples.resolve("node-bank/bank.js").toString());
      case SPRING -> springCommand();
    };
  }

  private List<String> springCommand() throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(SpringPartnerBank.class.getName());
    Map<String, String> settings = site.applications().properties("spring-settings");
    settings.forEach((key, value) -> command.add("--" + key + "=" + value));
    return command;
  }

  private Map<String, String> environment(PartnerBank bank) {
    String secret = site.secrets().value(bank.secretVariable());
    ApplicationDatabases databases = site.applicationDatabases();
    if (bank == PartnerBank.SPRING) {
      return Map.of(
          "ESCROWMQ_CLIENT_SECRET",
          secret,
          "SPRING_DATASOURCE_URL",
          databases.url(bank.database()));
    }
    String authority = site.applications().path("/etc/bank/ca.crt").toString();
    String url = "https://" + site.loadBalancer().address() + ":" + site.substitutions().port(8082);
    return Map.of(
        "DATABASE_URL", databases.nativeUrl(bank.database()),
        "ESCROWMQ_URL", url,
        "ESCROWMQ_USER", bank.id(),
        "ESCROWMQ_SECRET", secret,
        "REQUESTS_CA_BUNDLE", authority,
        "NODE_EXTRA_CA_CERTS", authority);
  }
}
