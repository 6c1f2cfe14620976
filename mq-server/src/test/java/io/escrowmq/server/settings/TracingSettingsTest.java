package io.escrowmq.server.settings;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

final class TracingSettingsTest {

  private static final String HEADERS = "Authorization: Bearer a:b==\nX-Scope-OrgID: bank\n";

  @ParameterizedTest
  @CsvSource({
    "http://collector:4318, http://collector:4318/v1/traces",
    "HTTPS://collector/, https://collector/v1/traces",
    "https://[::1]:4318/otlp/v1/traces, https://[::1]:4318/otlp/v1/traces"
  })
  void anEndpointWithoutAPathGetsTheStandardPath(String endpoint, URI url) {
    assertThat(bind("endpoint=" + endpoint).url()).contains(url);
  }

  @Test
  void theExportIsOffByDefault() {
    assertThat(bind("service-name=mq").url()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "endpoint=collector:4318, such as http://collector:4318",
    "endpoint=grpc://collector:4317, OTLP/HTTP port",
    "endpoint=http://collector:99999, OTLP/HTTP port",
    "endpoint=https://ann:secret@collector, credentials belong in headers-file",
    "endpoint=https://collector?token=secret, credentials belong in headers-file",
    "headers-file=f, headers-file needs escrowmq.tracing.endpoint",
    "endpoint=http://collector tls-authority=f, tls-authority needs an https:// address",
    "endpoint=https://collector tls-certificate=f, must be set together",
    "sample-percent=0, sample-percent is 1 to 100",
    "max-queued-spans=0, max-queued-spans is 1 to",
    "timeout=0s, timeout must be 1ms to 10m"
  })
  void aSettingThatCannotBeHonouredIsRefused(String settings, String reason) {
    assertThatThrownBy(() -> bind(settings)).rootCause().hasMessageContaining(reason);
  }

  @Test
  void headersMeanTheSameHoweverTheFileWasSaved() throws IOException {
    String untidy =
        "# the token\r\n\r\n  authorization :Bearer a:b==\u00a0\r\nX-SCOPE-ORGID:\tbank";
    for (byte[] file :
        List.of(
            HEADERS.getBytes(UTF_8),
            ("\ufeff" + HEADERS).getBytes(UTF_8),
            HEADERS.getBytes(UTF_16),
            ("\ufeff" + HEADERS).getBytes(UTF_16LE),
            untidy.getBytes(UTF_8))) {
      assertThat(CollectorCredentials.parseHeaders(file))
          .isEqualTo(Map.of("authorization", "Bearer a:b==", "x-scope-orgid", "bank"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "hunter2, line 1 is not of the form",
    "api-key=hunter2, with a colon",
    "A: 1|Authorization: hünter2, line 2 is not of the form",
    "A: hunter2||a: hunter2, line 3 repeats",
    "Host: hunter2, 'line 1 sets host, which the server sets itself'",
    "|# hunter2, the file has no header"
  })
  void anUnusableHeadersFileIsRefusedWithoutQuotingIt(
      String lines, String reason, @TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("headers"), lines.replace('|', '\n'));
    TracingSettings settings = bind("endpoint=https://collector headers-file=" + file);

    assertThatThrownBy(() -> CollectorCredentials.read(settings))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContainingAll("headers-file=" + file, reason)
        .hasMessageNotContaining("nter2");
  }

  @Test
  void aFileWithoutACertificateIsRefused(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("ca.crt"), "");

    assertThatThrownBy(() ->
            CollectorCredentials.read(bind("endpoint=https://collector tls-authority=" + file)))
        .hasMessageContaining("tls-authority=" + file);
  }

  @Test
  void damagedHeadersAreRefusedOrFitForARequest() {
    long seed = Long.getLong("escrowmq.seed", 1);
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    for (int round = 0; round < 1_000; round++) {
      byte[] file = HEADERS.getBytes(UTF_8);
      file[random.nextInt(file.length)] = (byte) random.nextInt(256);
      headers(file);
    }
  }

  @FuzzTest(maxDuration = "60s")
  void headers(byte[] file) {
    try {
      HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://collector"));
      CollectorCredentials.parseHeaders(file).forEach(request::header);
      assertThat(request.build().headers().map()).isNotEmpty();
    } catch (IOException refused) {
      assertThat(refused).hasMessageMatching("(line \\d+|the file) .*");
    }
  }

  /** Binds settings of the form {@code name=value}, separated by spaces. */
  private static TracingSettings bind(String settings) {
    Map<String, String> values = new HashMap<>();
    for (String setting : settings.split(" ", -1)) {
      String[] pair = setting.split("=", 2);
      values.put(pair[0], pair[1]);
    }
    return new Binder(new MapConfigurationPropertySource(values))
        .bindOrCreate("", TracingSettings.class);
  }
}
