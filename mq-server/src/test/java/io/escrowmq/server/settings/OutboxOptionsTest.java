package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

final class OutboxOptionsTest {
  @ParameterizedTest
  @CsvSource({
    "bank.url, postgres://db/bank, false, bank.url is invalid",
    "bank.schema, a;b, false, bank.schema is invalid",
    "bank.topics, a b, false, bank.topics has 'a b'",
    "bank.keep-sent, 31d, false, bank.keep-sent is 1s to 30d",
    "bank.password-file, missing, false, bank.password-file=",
    "bank.send-as, ann, false, bank.send-as has no effect",
    "bank.username, ann, true, bank.send-as is missing",
    "shop.username, ann, false, shop.url is missing"
  })
  void anUnusableSettingIsRefusedByName(
      String key, String value, boolean authentication, String error) {
    Map<String, Object> written =
        new HashMap<>(Map.of("escrowmq.outbox.bank.url", "jdbc:mysql://db/bank"));
    written.put("escrowmq.outbox." + key, value);
    StandardEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addFirst(new MapPropertySource("test", written));
    ConfigurationPropertySources.attach(environment);

    assertThatThrownBy(() ->
            SettingsBinder.bind(environment)
                .outbox()
                .forEach((name, outbox) -> outbox.checkComplete(name, authentication)))
        .hasStackTraceContaining("escrowmq.outbox." + error);
  }
}
