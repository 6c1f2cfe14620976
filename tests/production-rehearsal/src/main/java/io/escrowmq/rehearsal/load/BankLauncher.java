package io.escrowmq.rehearsal.load;

import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Site;
import io.escrowmq.samples.demo.DemoProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Starts Spring services with the guide's settings, and connects to their databases. */
public final class BankLauncher {
  private final Site site;
  private final Cleanup cleanup;
  private int starts;

  BankLauncher(Site site, Cleanup cleanup) {
    this.site = site;
    this.cleanup = cleanup;
  }

  public BankDatabase connect(String database) {
    return new BankDatabase(site.applicationDatabases().administratorUrl(database), cleanup);
  }

  /** Starts all services on the databases with the given URLs, and waits for them. */
  public List<BankApplication> startAll(Machine machine, Function<BankService, String> urls)
      throws Exception {
    List<BankApplication> applications = new ArrayList<>();
    for (BankService service : BankService.values()) {
      applications.add(start(service, machine, urls.apply(service)));
    }
    for (BankApplication application : applications) {
      application.awaitStart();
    }
    return applications;
  }

  /** Starts a service without waiting. The machine determines the brokers' addresses. */
  public BankApplication start(BankService service, Machine machine, String url, String... options)
      throws IOException {
    List<String> arguments = new ArrayList<>(List.of(options));
    machine
        .properties("spring-settings")
        .forEach((key, value) -> arguments.add("--" + key + "=" + value));
    // The logback.xml of dev-postgres would hide the line that reports the start.
    arguments.add("--logging.level.root=info");
    arguments.add(
        "--spring.main.sources="
            + service.beans().stream().map(Class::getName).collect(Collectors.joining(",")));
    // The sample creates its tables, which the guide leaves to an administrator.
    arguments.add("--spring.sql.init.mode=never");
    arguments.add("--escrowmq.client.create-tables=never");
    starts++;
    String name = service.applicationName() + "-" + starts;
    DemoProcess process =
        DemoProcess.start(
            Path.of(System.getProperty("java.home"), "bin", "java"),
            service.mainClass(),
            arguments,
            Map.of(
                "ESCROWMQ_CLIENT_SECRET",
                site.secrets().value(service.name() + "_SECRET"),
                "SPRING_DATASOURCE_URL",
                url),
            machine.path(name + ".log"));
    cleanup.<AutoCloseable>add(process::kill);
    return new BankApplication(name, process);
  }
}
