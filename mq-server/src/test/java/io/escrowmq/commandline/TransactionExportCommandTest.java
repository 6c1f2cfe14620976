package io.escrowmq.commandline;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code mq tx export} when the server reports that retention has deleted part of the audit trail.
 */
final class TransactionExportCommandTest {

  private static final String BODY = "what there is";

  @TempDir private Path directory;
  private HttpServer server;
  private volatile String trailComplete = "false";

  @BeforeEach
  void start() throws Exception {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/api/v1/transactions/export",
        exchange -> {
          exchange.getResponseHeaders().set("X-EscrowMQ-Trail-Complete", trailComplete);
          exchange.sendResponseHeaders(200, BODY.length());
          exchange.getResponseBody().write(BODY.getBytes(UTF_8));
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDayWithoutItsBeginningIsKeptAndNotPassedOffAsWhole(boolean json) throws Exception {
    Path file = directory.resolve("day");
    CliRun written = export(json, "--output=" + file);
    assertThat(written.code()).isEqualTo(7);
    assertThat(written.err())
        .contains("the export is incomplete", "escrowmq.storage.retention.max-age");
    assertThat(written.out()).isEmpty();
    assertThat(file).hasContent(BODY);
    assertThat(OwnerOnlyPermissions.permissionsOfOthers(file)).isEmpty();
    CliRun printed = export(json, "--zone=UTC");
    assertThat(printed.code()).isEqualTo(7);
    assertThat(printed.out()).isEqualTo(BODY);
  }

  @Test
  void aWholeDayIsFine() throws Exception {
    trailComplete = "true";
    Path file = directory.resolve("day");
    CliRun run = export(false, "--output=" + file);
    assertThat(run.code()).as(run.err()).isZero();
    assertThat(run.err()).isEmpty();
    assertThat(directory.toFile().list()).containsExactly("day");
  }

  @Test
  void theCodeIsInTheHelp() {
    assertThat(CliRun.of("tx", "export", "--help").out()).contains("exit code 7");
  }

  private CliRun export(boolean json, String more) {
    String address = "http://127.0.0.1:" + server.getAddress().getPort();
    List<String> arguments =
        new ArrayList<>(List.of("tx", "export", "--day=2026-11-23", "--server", address, more));
    if (json) {
      arguments.add("--json");
    }
    return CliRun.of(arguments.toArray(String[]::new));
  }
}
