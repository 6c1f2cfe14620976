package io.escrowmq.rehearsal.site;

import java.nio.file.Files;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The database server of the services. Each service has a database and a role of the same name,
 * which owns no table.
 */
public final class ApplicationDatabases {
  private final Machine machine;
  private final Machine applications;
  private final DatabaseProduct product;
  private final int port;
  private final String password;

  /** Takes the database's machine, and one whose {@code mq} has the version of the libraries. */
  ApplicationDatabases(
      Machine machine,
      Machine applications,
      DatabaseProduct product,
      int port,
      SecretStore secrets) {
    this.machine = machine;
    this.applications = applications;
    this.product = product;
    this.port = port;
    this.password = secrets.value("APPLICATION_PASSWORD");
  }

  void start() throws Exception {
    product.install(machine, port);
    machine.installResource("bankdb", "bankdb-" + product.vendor().id());
    machine.run("ADDRESS=%s PORT=%s bin/bankdb start".formatted(machine.address(), port));
    applications.setVariable("VENDOR", product.vendor().id());
  }

  /** Creates a database with the guide's tables and grants, and the tables of the given script. */
  public void create(String name, String script) throws Exception {
    String grants =
        Pattern.compile("create table (?:if not exists )?(\\w+)")
            .matcher(script)
            .results()
            .map(table ->
                "grant select, insert, update on " + table.group(1) + " to " + name + ";\n")
            .collect(Collectors.joining());
    machine.write("business.sql", script + grants);
    applications.setVariable("APPLICATION_ROLE", name);
    applications.follow("print-application-tables");
    machine.write("application.sql", Files.readString(applications.path("application.sql")));
    machine.run(
        "bin/bankdb create %1$s; cat application.sql business.sql | bin/bankdb execute %1$s"
            .formatted(name));
  }

  /** Runs a script in a database as the administrator. */
  public void execute(String name, String script) throws Exception {
    machine.write("script.sql", script);
    machine.run("bin/bankdb execute " + name + " < script.sql");
  }

  /** Copies a database. Only the administrator has privileges in the copy. */
  public void copy(String name, String copy) throws Exception {
    machine.run(
        "bin/bankdb create %2$s; bin/bankdb dump %1$s | bin/bankdb execute %2$s"
            .formatted(name, copy));
  }

  public void backUp(String name) throws Exception {
    machine.run("bin/bankdb dump %1$s > %1$s.dump".formatted(name));
  }

  /** Ends the service's sessions, and refuses new ones until {@link #admit}. */
  public void disconnect(String name) throws Exception {
    machine.run("bin/bankdb disconnect " + name);
  }

  /** Replaces all tables with those of the last backup. */
  public void restore(String name) throws Exception {
    machine.run("bin/bankdb execute %1$s < %1$s.dump".formatted(name));
  }

  public void admit(String name) throws Exception {
    machine.run("bin/bankdb admit " + name);
  }

  public String url(String name) {
    return product.url(machine.address() + ":" + port, name, name, password);
  }

  public String urlWithoutLogin(String name) {
    String options = product.vendor() == Vendor.MYSQL ? "?sslMode=REQUIRED" : "";
    return "jdbc:%s://%s:%s/%s%s"
        .formatted(product.vendor().id(), machine.address(), port, name, options);
  }

  /** Returns the URL for the drivers of Python and Node.js. */
  public String nativeUrl(String name) {
    return "%s://%s:%s@%s:%s/%s"
        .formatted(product.vendor().id(), name, password, machine.address(), port, name);
  }

  public String administratorUrl(String name) {
    return product.url(machine.address() + ":" + port, name, "dba", password);
  }
}
