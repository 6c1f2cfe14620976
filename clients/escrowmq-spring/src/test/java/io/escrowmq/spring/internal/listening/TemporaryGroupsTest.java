package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.util.PropertyPlaceholderHelper;

final class TemporaryGroupsTest {

  @ParameterizedTest
  @CsvSource({
    "credits,                      bank-7d9f8b6c54-x2k4p, false",
    "${fixed},                     laptop,                false",
    "${fixed:${random.uuid}},      laptop,                false",
    "${missing:${random.uuid}},    laptop,                true",
    "cache-${random.uuid},         laptop,                true",
    "${fixed}-${random.int(1)},    laptop,                true",
    "${indirect},                  laptop,                true",
    "cache-${PID},                 laptop,                true",
    "cache-${HOSTNAME},            bank-7d9f8b6c54-x2k4p, true",
    "cache-${HOSTNAME},            3f4e8a1c9b02,          true",
    "cache-${HOSTNAME},            bank-0,                false",
    "cache-${HOSTNAME},            srv-pgsql,             false",
    "credits-${HOSTNAME},          vm-prdsql-srv24,       false",
  })
  void onlyAGeneratedNameIsTemporary(String expression, String host, boolean temporary) {
    Map<String, String> properties =
        Map.of(
            "fixed", "tenant-0b9e6c1e-58f1-4c0b-9d6a-2f4f5a7c8e11",
            "indirect", "cache-${random.uuid}",
            "random.int(1)", "0",
            "PID", "1",
            "KUBERNETES_SERVICE_HOST", host.startsWith("bank-") ? "kubernetes" : "",
            "HOSTNAME", host);
    AtomicInteger random = new AtomicInteger();
    PropertyPlaceholderHelper.PlaceholderResolver source =
        name -> name.equals("random.uuid") ? "r" + random.incrementAndGet() : properties.get(name);
    PropertyPlaceholderHelper placeholders =
        new PropertyPlaceholderHelper("${", "}", ":", null, false);

    assertThat(
            TemporaryGroups.isTemporary(
                expression, it -> placeholders.replacePlaceholders(it, source)))
        .isEqualTo(temporary);
  }
}
