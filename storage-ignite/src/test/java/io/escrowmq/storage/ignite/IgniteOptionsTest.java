package io.escrowmq.storage.ignite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.storage.InvalidOptions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.apache.ignite.internal.client.HostAndPort;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies the defaults and the refusals of the engine's settings. */
class IgniteOptionsTest {

  @Test
  void managementUrlsFollowTheAddressesAndTls() {
    assertThat(IgniteOptions.of(Map.of("addresses", "db1:1, db2")).connection().managementUrls())
        .hasToString("[http://db1:10300, http://db2:10300]");
    assertThat(
            IgniteOptions.of(Map.of("addresses", "[::1]:1", "trust-store", "ca.p12"))
                .connection()
                .managementUrls())
        .hasToString("[https://[::1]:10400]");
  }

  @ParameterizedTest
  @CsvSource({
    "addresses, ''",
    "addresses, 'db1,'",
    "addresses, db1:",
    "addresses, db1:70000",
    "addresses, http://db1:10800",
    "addresses, mq:hidden@db1",
    "management-urls, db1:10300",
    "management-urls, https://db1:10400",
    "password, hidden",
    "key-store, key.p12",
    "schema, a\"b",
    "store, a b",
    "replicas, 0"
  })
  void anUnusableSettingIsNamed(String key, String value) {
    Map<String, String> options = new HashMap<>(Map.of("addresses", "db1"));
    options.put(key, value);
    assertThatThrownBy(() -> IgniteOptions.of(options))
        .hasMessageNotContaining("hidden")
        .isInstanceOfSatisfying(
            InvalidOptions.class, e -> assertThat(e.reasons()).containsOnlyKeys(key));
  }

  @Test
  void randomAddressesAreRefusedOrMeanTheSameHostsToIgnite() {
    long seed = Long.getLong("escrowmq.seed", 75);
    Random random = new Random(seed);
    List<String> parts =
        List.of(
            "db1",
            "127.0.0.1",
            "[::1]",
            ":10800",
            ":0",
            ":",
            ",",
            " ",
            "/",
            "@",
            "?",
            "#",
            "%",
            "_",
            ".",
            "é");
    int accepted = 0;
    for (int i = 0; i < 3_000; i++) {
      String text =
          random
              .ints(random.nextInt(5), 0, parts.size())
              .mapToObj(parts::get)
              .collect(Collectors.joining());
      if (checkAddresses(text, "seed " + seed + ": " + text)) {
        accepted++;
      }
    }
    assertThat(accepted).isGreaterThan(100);
  }

  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void fuzz(byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    boolean _ = checkAddresses(text, text);
  }

  /** Returns whether the addresses are accepted. */
  private static boolean checkAddresses(String text, String description) {
    ConnectionOptions parsed;
    try {
      parsed = IgniteOptions.of(Map.of("addresses", text)).connection();
    } catch (InvalidOptions e) {
      assertThat(e.reasons()).as("%s", description).containsOnlyKeys("addresses");
      return false;
    }
    assertThat(parsed.addresses())
        .as("%s", description)
        .hasSameSizeAs(text.split(",", -1))
        .map(address -> HostAndPort.parse(address, 10_800, description).host())
        .isEqualTo(
            parsed.managementUrls().stream()
                .map(url -> url.getHost().replaceAll("[\\[\\]]", ""))
                .toList());
    return true;
  }

  @Test
  void theManualHasEverySetting() {
    assertThat(Path.of("../docs/operating/ignite.md"))
        .content()
        .contains(IgniteOptions.ALL.stream().map(option -> "`" + option.setting() + "`").toList());
  }
}
