package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Provokes faults of the machine and the settings, and checks the findings of {@code mq doctor}.
 */
final class DoctorCommandTest {

  private static final String ACCOUNT = System.getProperty("user.name");

  @TempDir private Path directory;
  private Path data;
  private Path config;

  /** A server with these settings would start. */
  @BeforeEach
  void healthy() throws IOException {
    data = Files.createDirectory(directory.resolve("data"));
    config = directory.resolve("escrowmq.yaml");
    settings("");
  }

  @Test
  void nothingIsWrong() throws IOException {
    Disk roomy = new SizedDisk(60L << 30, 100L << 30);
    CliRun run = run(new DoctorCommand(TimeSource.system(), roomy, ACCOUNT));
    assertThat(run.out()).contains("ok   settings", "ok   data directory", "none is running");
    assertThat(run.out().lines().filter(line -> line.startsWith("FIX")))
        .allMatch(line -> line.contains("disk sync"));
  }

  @Test
  void aPortIsTakenAndByWhom() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      settings("escrowmq.remoting.port: " + taken.getLocalPort());
      String by =
          Files.exists(Path.of("/proc/net/tcp"))
              ? "process " + ProcessHandle.current().pid() + " ("
              : "another process";
      assertThat(doctor().out())
          .contains("FIX  port of remoting", taken.getLocalPort() + " is taken by " + by);
    }
  }

  @Test
  void everybodyReadsThePasswordOfTheDatabase() throws IOException {
    settings("escrowmq.storage.jdbc.password: x\n");
    Files.setPosixFilePermissions(config, PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(doctor().out()).contains("FIX  settings file", "chmod o-r " + config);
    Files.setPosixFilePermissions(config, PosixFilePermissions.fromString("rw-r-----"));
    assertThat(doctor().out()).doesNotContain("FIX  settings file");
  }

  @Test
  void theDirectoryBelongsToAnotherAccount() {
    CliRun run = run(new DoctorCommand(TimeSource.system(), Disk.real(), "somebody"));
    assertThat(run.code()).isEqualTo(1);
    assertThat(run.out())
        .contains("FIX  data directory", "belongs to " + ACCOUNT, "sudo -u " + ACCOUNT);
  }

  @Test
  void theDiskIsNearlyFull() {
    Disk full = new SizedDisk(10L << 30, 100L << 30);
    assertThat(run(new DoctorCommand(TimeSource.system(), full, ACCOUNT)).out())
        .contains("FIX  free space", "90 % of the disk is in use", "deleted early");
  }

  @Test
  void aSettingIsUnknownAndAnotherOneUnusable() throws IOException {
    settings("escrowmq.storage.typ: jdbc\nescrowmq.remoting.idle-timeout: 120");
    CliRun run = doctor();
    assertThat(run.code()).isEqualTo(1);
    assertThat(run.out())
        .contains("Unknown setting 'escrowmq.storage.typ'", "Did you mean 'escrowmq.storage.type'")
        .contains("idle-timeout=120", "has no unit");
  }

  @Test
  void theClockIsFarOff() throws Exception {
    HttpServer server = answering(HttpServer.create(), 200, "{\"health\":{\"canSend\":true}}");
    try {
      TimeSource late = new Shifted(Duration.ofHours(1));
      assertThat(run(new DoctorCommand(late, Disk.real(), ACCOUNT), "--server", url(server)).out())
          .containsPattern(
              "FIX  clock +the server's clock and this machine's are 3[56]\\d\\d s apart")
          .contains("ok   server");
      assertThat(doctor("--server", url(server)).out()).contains("ok   clock");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void theServerIsNotReachable() {
    CliRun run = doctor("--server", "http://127.0.0.1:1");
    assertThat(run.code()).isEqualTo(1);
    assertThat(run.out())
        .contains("FIX  server", "no server answers at http://127.0.0.1:1")
        .doesNotContain("port of");
  }

  @Test
  void theStoreIsInUse() throws IOException {
    try (DirectoryLock _ = DirectoryLock.take(data.resolve("commitlog"))) {
      assertThat(doctor().out())
          .contains("FIX  store", "is open in process " + ProcessHandle.current().pid());
    }
    assertThat(doctor().out()).contains("ok   store");
  }

  @Test
  void theLoginIsRefused() throws Exception {
    String refusal = "{\"detail\":\"who are you\",\"hint\":\"Set MQ_USER and MQ_SECRET.\"}";
    HttpServer server = answering(HttpServer.create(), 401, refusal);
    try {
      assertThat(doctor("--server", url(server)).out())
          .contains("FIX  server", "who are you", "MQ_USER");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void theCertificateHasExpired() throws Exception {
    HttpServer server = withCertificate("expired.p12");
    try {
      assertThat(doctor("--server", url(server)).out())
          .contains("FIX  server", "the certificate of " + url(server) + " expired on 2020-01-02")
          .contains("Replace the server's certificate file");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void theCertificateIsForAnotherName() throws Exception {
    HttpServer server = withCertificate("other-name.p12");
    Path authority = Path.of(getClass().getResource("/tls/authority.pem").toURI());
    try {
      assertThat(doctor("--server", url(server), "--ca", authority.toString()).out())
          .contains("FIX  server", "is for mq.bank.example and not for 127.0.0.1");
    } finally {
      server.stop(0);
    }
  }

  /** Writes settings with port 0, so that ports in use by other programs do not affect the test. */
  private void settings(String more) throws IOException {
    Files.writeString(
        config,
        (more.contains("remoting.port") ? "" : "escrowmq.remoting.port: 0\n")
            + "escrowmq.remoting.name-server-port: 0\nserver.port: 0\n"
            + more);
  }

  private CliRun doctor(String... more) {
    return run(new DoctorCommand(), more);
  }

  private CliRun run(DoctorCommand command, String... more) {
    List<String> arguments =
        new ArrayList<>(List.of("--data", data.toString(), "--config", config.toString()));
    arguments.addAll(List.of(more));
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code =
        Cli.run(
            command, new PrintWriter(out), new PrintWriter(err), arguments.toArray(String[]::new));
    assertThat(err.toString()).isEmpty();
    return new CliRun(code, out.toString(), "");
  }

  private static String url(HttpServer server) {
    return (server instanceof HttpsServer ? "https" : "http")
        + "://127.0.0.1:"
        + server.getAddress().getPort();
  }

  private static HttpServer answering(HttpServer server, int status, String body)
      throws IOException {
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(status, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
    server.start();
    return server;
  }

  /**
   * Made by keytool: {@code expired.p12} was valid on the first day of 2020; {@code other-name.p12}
   * is signed by {@code authority.pem} and valid for a hundred years.
   */
  private HttpServer withCertificate(String keys) throws Exception {
    char[] password = "only-for-tests".toCharArray();
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream file = getClass().getResourceAsStream("/tls/" + keys)) {
      store.load(file, password);
    }
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, password);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(factory.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    return answering(server, 200, "{}");
  }

  /** This machine's clock plus an offset. */
  private record Shifted(Duration by) implements TimeSource {

    @Override
    public long nowMs() {
      return TimeSource.system().nowMs() + by.toMillis();
    }

    @Override
    public long nanos() {
      return TimeSource.system().nanos();
    }
  }

  /** This machine's disk with another size. */
  private record SizedDisk(long usable, long total) implements Disk {

    @Override
    public DiskFile open(Path file) throws IOException {
      return Disk.real().open(file);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
      Disk.real().forceDirectory(directory);
    }

    @Override
    public long usableBytes(Path directory) {
      return usable;
    }

    @Override
    public long totalBytes(Path directory) {
      return total;
    }
  }
}
