package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.machine.CertificateChecks;
import io.escrowmq.commandline.machine.DataDirectoryChecks;
import io.escrowmq.commandline.machine.DoctorFinding;
import io.escrowmq.commandline.machine.InstalledDefaults;
import io.escrowmq.commandline.machine.PortOwner;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.EncryptionKeyReport;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.node.RunningServer;
import io.escrowmq.node.plugin.InstalledProvider;
import io.escrowmq.node.plugin.PluginException;
import io.escrowmq.node.plugin.ProviderRegistry;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import io.escrowmq.server.settings.HostNameDiagnostics;
import io.escrowmq.server.settings.NodeSettingsFactory;
import io.escrowmq.server.settings.SettingsReport;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.JdbcStorageProvider;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** {@code mq doctor}: checks this machine and a server on it, and recommends fixes. */
@Command(
    name = "doctor",
    description =
        "Checks Java, settings, disk, ports and a running server; exit code 1 if something is"
            + " wrong.")
final class DoctorCommand implements Callable<Integer> {

  private static final int MIN_JAVA_VERSION = 25;

  /**
   * The tolerated clock skew. Timestamps of messages, leases and certificates are compared across
   * machines.
   */
  private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

  @Mixin private AdminApiClient api;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The server's settings file; default: the file of this installation")
  private @Nullable Path config;

  private final TimeSource time;
  private final Disk disk;
  private final String account;

  private final List<DoctorFinding> findings = new ArrayList<>();

  /** Creates the command for this machine. */
  DoctorCommand() {
    this(TimeSource.system(), Disk.real(), System.getProperty("user.name"));
  }

  /**
   * Creates the command with the given clock and disk. {@code account} is the operating system user
   * that would start the server.
   */
  DoctorCommand(TimeSource time, Disk disk, String account) {

    this.time = time;
    this.disk = disk;
    this.account = account;
  }

  @Override
  public Integer call() {
    checkJava();
    if (!checkPlugins()) {
      print();
      return ExitCode.FAILED;
    }
    SettingsReport report = checkSettings();
    findings.addAll(CertificateChecks.of(report, Instant.ofEpochMilli(time.nowMs())));
    DataDirectoryChecks directory = new DataDirectoryChecks(api.data, disk, time);
    findings.addAll(directory.space());
    if (!checkServer() && !api.namesServer()) {
      directory.owner(account).ifPresent(findings::add);
      directory.store(report.settings().storage().type()).ifPresent(findings::add);
      ports(report).forEach((role, port) -> checkPort(role, port, report.settings().bindAddress()));
    }
    print();
    return findings.stream().allMatch(DoctorFinding::ok) ? ExitCode.OK : ExitCode.FAILED;
  }

  private void checkJava() {
    String version = Runtime.version().toString();
    boolean ok = Runtime.version().feature() >= MIN_JAVA_VERSION;
    findings.add(DoctorFinding.of("Java", ok, version, "Run with a JDK " + MIN_JAVA_VERSION + "."));
  }

  /**
   * Returns false if a plug-in is broken. The settings cannot be read then, because plug-ins define
   * some.
   */
  private boolean checkPlugins() {
    try {
      for (InstalledProvider provider : ProviderRegistry.installed().fromPlugins()) {
        findings.add(
            DoctorFinding.good(
                "plug-in", provider.kind() + " " + provider.name() + " from " + provider.origin()));
      }
      return true;
    } catch (PluginException e) {
      findings.add(DoctorFinding.bad("plug-in", e.where() + ": " + e.why(), e.remedy()));
      return false;
    }
  }

  private SettingsReport checkSettings() {
    @Nullable Path file =
        InstalledDefaults.existing(config == null ? InstalledDefaults.settings() : config);
    SettingsReport report = SettingsReport.of(file);
    if (file != null
        && OwnerOnlyPermissions.isWorldReadable(file)
        && report.set().stream().anyMatch(SettingsReport.Line::isSecret)) {
      findings.add(
          DoctorFinding.bad(
              "settings file",
              file + " holds a password, and every account of this machine can read it",
              "chmod o-r " + file));
    }
    for (NodeStartException problem : report.problems()) {
      findings.add(
          DoctorFinding.bad(
              "settings",
              problem.what() + ": " + problem.where() + ": " + problem.why(),
              problem.remedy()));
    }
    if (report.problems().isEmpty()) {
      findings.add(
          DoctorFinding.good(
              "settings", report.set().size() + " are set, the others have their defaults"));
      for (NodeStartException trouble :
          HostNameDiagnostics.ofThisMachine().findProblems(report.settings())) {
        findings.add(
            DoctorFinding.bad(
                "host names", trouble.where() + ": " + trouble.why(), trouble.remedy()));
      }
    }
    return report;
  }

  /** Checks the running server. Returns true if a server exists, healthy or not. */
  private boolean checkServer() {
    try {
      Instant before = Instant.ofEpochMilli(time.nowMs());
      Optional<String> date =
          api.download(
                  "/api/v1/cluster",
                  Map.of(),
                  body -> body.transferTo(OutputStream.nullOutputStream()))
              .firstValue("Date");
      date.ifPresent(text -> checkClock(text, before, Instant.ofEpochMilli(time.nowMs())));
      JsonNode cluster = api.get("/api/v1/cluster");
      JsonNode health = cluster.path("health");
      String value = api.base() + " " + health.path("reason").asString("");
      boolean canSend = health.path("canSend").asBoolean();
      findings.add(DoctorFinding.of("server", canSend, value, health.path("remedy").asString("")));
      checkHealth(canSend ? "" : health.path("reason").asString(""));
      String unencrypted = RunningServer.BROKER_PREFIX + BrokerStatistics.SECRETS_UNENCRYPTED;
      checkSecrets(cluster.path("statistics").path(unencrypted).asLong(0));
      if (canSend) {
        checkIndexes(cluster);
      }
      return true;
    } catch (CliException e) {
      boolean silent = e.exitCode() == ExitCode.NO_CONNECTION;
      boolean expected = api.namesServer() || api.isAnnounced();
      findings.add(
          silent && !expected
              ? DoctorFinding.good("server", "none is running")
              : DoctorFinding.bad("server", String.valueOf(e.getMessage()), e.hint()));
      return !silent || api.base().startsWith("https:");
    }
  }

  /**
   * Adds the problems from the cluster's status, such as a lagging replica.
   *
   * @param known a problem that was already reported
   */
  private void checkHealth(String known) {
    for (JsonNode trouble : api.get("/api/v1/cluster/status").path("troubles")) {
      String text = trouble.path("text").asString("");
      if (!text.equals(known)) {
        findings.add(DoctorFinding.bad("health", text, trouble.path("remedy").asString("")));
      }
    }
  }

  /** Adds a hint with the statements for each broker whose database has outdated indexes. */
  private void checkIndexes(JsonNode cluster) {
    if (!cluster.path("storage").asString("").equals(JdbcStorageProvider.ID)) {
      return;
    }
    for (JsonNode broker : StatusCommand.overviews(api, cluster)) {
      for (JsonNode finding : broker.path("findings")) {
        if (finding.path("code").asString().equals("STORE_INDEXES_OUTDATED")) {
          String value = "outdated on " + broker.path("broker").asString();
          findings.add(new DoctorFinding("indexes", true, value, finding.path("text").asString()));
        }
      }
    }
  }

  /**
   * Adds a hint if users' secrets are stored unencrypted. That is permitted, so the hint does not
   * change the exit code.
   */
  private void checkSecrets(long unencrypted) {
    if (unencrypted > 0) {
      String value = unencrypted + " stored unencrypted";
      findings.add(
          new DoctorFinding("users' secrets", true, value, EncryptionKeyReport.ENCRYPT_ADVICE));
    }
  }

  /**
   * Compares the server's {@code Date} header, which has a resolution of one second, with this
   * machine's times before and after the request.
   */
  private void checkClock(String date, Instant before, Instant after) {
    Instant there = ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant();
    Duration ahead = Duration.between(after, there);
    Duration behind = Duration.between(there.plusSeconds(1), before);
    Duration off = ahead.compareTo(behind) > 0 ? ahead : behind;
    String value =
        "the server's clock and this machine's are " + Math.max(0, off.toSeconds()) + " s apart";
    findings.add(
        DoctorFinding.of(
            "clock",
            off.compareTo(CLOCK_TOLERANCE) <= 0,
            value,
            "Synchronize both clocks with a time server (timedatectl set-ntp true): the"
                + " ages of messages and transactions and the validity of certificates depend on"
                + " them."));
  }

  /**
   * Returns the ports that the server would bind, by role. Omits ports configured as 0, which are
   * always free.
   */
  private static Map<String, Integer> ports(SettingsReport report) {
    Map<String, Integer> ports = new LinkedHashMap<>(NodeSettingsFactory.ports(report.settings()));
    ports.put("http", report.httpPort());
    ports.values().removeIf(port -> port == 0);
    return ports;
  }

  private void checkPort(String role, int port, String address) {
    String what = "port of " + role;
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(new InetSocketAddress(InetAddress.getByName(address), port));
      findings.add(DoctorFinding.good(what, port + " is free"));
    } catch (IOException e) {
      findings.add(
          DoctorFinding.bad(
              what,
              port + " is taken by " + PortOwner.of(port).orElse("another process"),
              "Stop the other process or choose another port (0 picks a free one)."));
    }
  }

  private void print() {
    if (api.json) {
      api.print(new JsonMapper().valueToTree(Map.of("findings", findings)));
      return;
    }
    for (DoctorFinding finding : findings) {
      api.out()
          .printf(
              Locale.ROOT,
              "%-4s %-20s %s%n",
              finding.ok() ? "ok" : "FIX",
              finding.what(),
              finding.value());
      if (!finding.advice().isEmpty()) {
        api.out().printf(Locale.ROOT, "     %-20s %s%n", "", finding.advice());
      }
    }
  }
}
