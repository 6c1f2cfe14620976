package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A key of a settings file either takes effect or is refused with a remedy. */
final class UnusedFileKeysTest {

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "security.enabled, Did you mean 'escrowmq.security.enabled'?",
    "securty.enabled, Did you mean 'escrowmq.security.enabled'?",
    "storage.retention.max-age, Did you mean 'escrowmq.storage.retention.max-age'?",
    "outbox.bank.url, Did you mean 'escrowmq.outbox.bank.url'?",
    "escrowmq.intake.bank.url, Replace escrowmq.intake with escrowmq.outbox",
    "escrowmg.topics.auto-create, Did you mean 'escrowmq.topics.auto-create'?",
    "flushDiskType, escrowmq.storage.durability: durable",
    "escrowmq.flushDiskType, escrowmq.storage.durability: durable",
    "server.prot, Did you mean 'server.port'?",
    "server.ssl.enabeld, Did you mean 'server.ssl.enabled'?",
    "management.sever.port, Did you mean 'management.server.port'?",
    "trace.everything, docs/reference/settings.md",
    "unrelated.enabled, docs/reference/settings.md",
    "logging, docs/reference/settings.md"
  })
  void aKeyWithoutEffectIsRefused(String key, String remedy) throws IOException {
    for (String file : List.of("a.properties", "a.yaml")) {
      assertThat(problems(file, "escrowmq.grpc.enabled: true\n" + key + ": true"))
          .singleElement()
          .satisfies(problem -> {
            assertThat(problem.what()).isEqualTo("Unknown setting '" + key + "'");
            assertThat(problem.where()).contains(file, " 2:");
            assertThat(problem.remedy()).contains(remedy);
          });
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "server.port: 0\nspring.application.name: a\ninfo.team: b\ndebug: false",
        "logging.level[a.b]: INFO\nmanagement.info.env.enabled: true",
        "escrow-mq.cluster.name: a\nescrowmq.client.servers: b",
        "server.tomcat.maxConnections: 9\nserver.sort: a\nescrowmq.cluster.name: ${server.sort}",
        "escrowmq:\nserver:\n",
        "my.siteName: a\nescrowmq.cluster.name: ${my.site-name:b}",
        "first: a\nsecond: ${first}\nescrowmq.cluster.name: ${second}",
        "stage: test\nnames.test: a\nescrowmq.cluster.name: ${names.${stage}}",
        "first: a\nsecond: b\nescrowmq.cluster.name: ${first:${second}}"
      })
  void keysThatTakeEffectAreAccepted(String text) throws IOException {
    assertThat(problems("a.properties", text)).isEmpty();
    assertThat(problems("a.yaml", text)).isEmpty();
  }

  @Test
  void anchorsWithAnAliasAreAccepted() throws IOException {
    String text =
        """
        name: &name bank
        limits: &limits
          max-connections: 5000
        server: {}
        escrowmq:
          cluster.name: *name
          grpc: *limits
          http:
            <<: *limits
            port: 0
        """;
    assertThat(problems("a.yaml", text)).isEmpty();
  }

  @Test
  void aReferenceFromAnUnusedKeyDoesNotCount() throws IOException {
    String text = "security:\n  enabled: &on true\ncopy: *on\nother: ${security.enabled}";
    assertThat(problems("a.yaml", text)).hasSize(3);
  }

  @Test
  void propertiesSyntaxInAYamlFileIsRefused() throws IOException {
    assertThat(problems("a.yaml", "escrowmq.security.enabled=true"))
        .singleElement()
        .satisfies(problem -> assertThat(problem.remedy()).contains("'key: value'"));
  }

  @Test
  void stackTracesAreEnabledOnlyByASystemProperty() throws IOException {
    System.setProperty("escrowmq.stack-traces", "true");
    try {
      assertThat(problems("a.properties", "server.port=0")).isEmpty();
      assertThat(problems("a.properties", "escrowmq.stack-traces=true")).hasSize(1);
    } finally {
      System.clearProperty("escrowmq.stack-traces");
    }
  }

  private List<NodeStartException> problems(String name, String text) throws IOException {
    return SettingsReport.of(Files.writeString(directory.resolve(name), text)).problems();
  }
}
