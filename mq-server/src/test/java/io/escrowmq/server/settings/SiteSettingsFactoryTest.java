package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.links.connector.LinkSettings;
import io.escrowmq.links.session.TopicMapping;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SiteSettingsFactoryTest {

  @TempDir Path directory;

  private SettingsReport report(String... more) throws IOException {
    Map<String, String> settings =
        new LinkedHashMap<>(
            Map.of(
                "site",
                "shop-17",
                "link.centre.servers",
                "a.example:9876; b.example:9876",
                "link.centre.up",
                "Till_Sales, sensors > sensors/{site}"));
    Stream.of(more).map(it -> it.split("=", 2)).forEach(it -> settings.put(it[0], it[1]));
    return SettingsReport.of(
        Files.write(
            directory.resolve("edge.properties"),
            settings.entrySet().stream().map(it -> "escrowmq." + it).toList()));
  }

  @Test
  void aLinkHasItsTopicsAndUsesTlsByDefault() throws IOException {
    SettingsReport report =
        report(
            "link.centre.filter.Till_Sales=shop = '{site}'",
            "link.centre.max-rate=32KB",
            "link.centre.gather=10s",
            "link.centre.secret=hidden");
    assertThat(report.problems()).isEmpty();
    LinkSettings link = SiteSettingsFactory.from(report.settings()).links().getFirst();
    assertThat(link.outbound())
        .containsExactly(
            new TopicMapping("Till_Sales", "Till_Sales", "", "shop = 'shop-17'"),
            new TopicMapping("sensors", "sensors", "shop-17", ""));
    assertThat(link.remote().tls()).isPresent();
    assertThat(link.maxBytesPerSecond()).isEqualTo(32_768);
    assertThat(link.linger()).hasSeconds(10);
    assertThat(link.toString()).contains("a.example:9876;b.example:9876").doesNotContain("hidden");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"quoted\"", "a${escrowmq.site}b"})
  void aSecretIsUsedAsWritten(String secret) throws IOException {
    SettingsReport report = report("link.centre.secret=" + secret);
    assertThat(report.problems()).isEmpty();
    assertThat(report.settings().link().get("centre").secret()).isEqualTo(secret);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          site=centre                        | both named centre
          site=Shop 17                       | is not a site name
          link.centre.servers=a.example      | host:port
          link.centre.up=                    | has no topics
          link.centre.up=a,a>b               | occurs twice
          link.centre.up=sensors/door        | set a filter
          link.centre.down=a>b/+             | wildcard
          link.centre.filter.other=a         | source topic other
          link.centre.filter.sensors=a >     | SQL92 filter
          link.centre.max-rate=10B           | at least 1KB
          link.centre.max-rate=32000         | unit
          link.centre.gather=10              | unit
          link.centre.gather=1h              | from 0s to 10m
          link.centre.user=other             | its own name
          link.centre.kind=rocketmq          | migrated topics
          link.centre.upp=a                  | Unknown setting
          """)
  void aMistakeIsRefusedWithItsCause(String setting, String cause) throws IOException {
    assertThat(report(setting).problems())
        .anySatisfy(it -> assertThat(it).hasMessageContaining(cause));
  }
}
