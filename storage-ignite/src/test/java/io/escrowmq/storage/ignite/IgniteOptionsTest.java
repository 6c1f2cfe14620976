package io.escrowmq.storage.ignite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.InvalidOptions;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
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
  void theManualHasEverySetting() {
    assertThat(Path.of("../docs/operating/ignite.md"))
        .content()
        .contains(IgniteOptions.ALL.stream().map(option -> "`" + option.setting() + "`").toList());
  }
}
