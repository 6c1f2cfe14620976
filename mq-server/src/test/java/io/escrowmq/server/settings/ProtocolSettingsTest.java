package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsProblems;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Settings that protocols publish, as operators write them. */
final class ProtocolSettingsTest {

  private static Map<String, String> remoting(StandardEnvironment environment) {
    ConfigurationPropertySources.attach(environment);
    SettingsProblems problems = new SettingsProblems();
    EscrowSettings settings = SettingsBinder.bind(environment, problems);
    problems.throwIfAny();
    return settings.protocols().get("remoting");
  }

  @ParameterizedTest
  @CsvSource({
    "ESCROWMQ_REMOTING_NAMESERVERPORT, 1, name-server-port, 1",
    "ESCROWMQ_REMOTING_NAME_SERVER_PORT, 1, name-server-port, 1",
    "ESCROWMQ_REMOTING_TLS, Enforced, tls, enforced",
    "ESCROWMQ_REMOTING_MAX_FRAME_SIZE, 1MB, max-frame-size, 1048576"
  })
  void inTheEnvironment(String variable, String value, String option, String meant) {
    StandardEnvironment environment = new StandardEnvironment();
    String source = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    environment
        .getPropertySources()
        .replace(source, new SystemEnvironmentPropertySource(source, Map.of(variable, value)));
    assertThat(remoting(environment)).containsExactly(Map.entry(option, meant));
  }

  @ParameterizedTest
  @CsvSource({
    "nameServerPort, 1, name-server-port, 1",
    "name_server_port, 1, name-server-port, 1",
    "frameTimeout, 1 min, frame-timeout, 60000",
    "vip-port, FALSE, vip-port, false"
  })
  void inAFile(String key, String value, String option, String meant) {
    assertThat(remoting(file(key, value))).containsExactly(Map.entry(option, meant));
  }

  /** YAML parses an unquoted {@code off} as the boolean false. */
  @Test
  void offIsAWord() {
    assertThat(remoting(file("tls", false))).containsExactly(Map.entry("tls", "off"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "port            | 70000 | escrowmq.remoting.port is 0 to 65535, not 70000",
        "frame-timeout   | 0     | escrowmq.remoting.frame-timeout must be positive, not PT0S",
        "tls             | maybe | the value must be one of off, permissive, enforced",
        "vip-port        | maybe | the value is neither true nor false",
        "max-connections | 3e9   | the value is not a whole number, or is out of range"
      })
  void whatCannotBeUsedIsRefused(String key, String value, String why) {
    assertThatExceptionOfType(NodeStartException.class)
        .isThrownBy(() -> remoting(file(key, value)))
        .satisfies(e -> assertThat(e.why()).isEqualTo(why))
        .satisfies(e -> assertThat(e.where()).contains("escrowmq.remoting." + key + "=" + value));
  }

  private static StandardEnvironment file(String key, Object value) {
    StandardEnvironment environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addFirst(new MapPropertySource("a file", Map.of("escrowmq.remoting." + key, value)));
    return environment;
  }
}
