package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsFileLoader;
import io.escrowmq.server.files.SettingsProblems;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

final class UnknownKeyCheckTest {

  private final UnknownKeyCheck check = new UnknownKeyCheck(SettingsCatalog.instance());

  @Test
  void refusesAnArgument() {
    assertThatThrownBy(() -> check(new SimpleCommandLinePropertySource("--escrowmq.data-dirr=x")))
        .isInstanceOfSatisfying(
            NodeStartException.class,
            e -> {
              assertThat(e.what()).isEqualTo("Unknown setting 'escrowmq.data-dirr'");
              assertThat(e.where()).isEqualTo("command line");
              assertThat(e.remedy()).isEqualTo("Did you mean 'escrowmq.data-dir'?");
            });
  }

  @Test
  void refusesAnEnvironmentVariable() {
    assertThatThrownBy(() ->
            check(
                new SystemEnvironmentPropertySource(
                    StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                    Map.of("ESCROWMQ_STORAGE_TYP", "commitlog"))))
        .isInstanceOfSatisfying(
            NodeStartException.class,
            e -> assertThat(e.remedy()).isEqualTo("Did you mean 'ESCROWMQ_STORAGE_TYPE'?"));
  }

  @Test
  void refusesAKeyOfAFile() {
    assertThatThrownBy(
            () -> check(new MapPropertySource("a file", Map.of("escrowmq.grpc.prt", "1"))))
        .hasMessageContaining("escrowmq.grpc.prt")
        .hasMessageContaining("a file");
  }

  @Test
  void acceptsWhatItKnowsAndWhatIsNotOurs() {
    assertThatCode(() ->
            check(
                new SimpleCommandLinePropertySource(
                    "--escrowmq.data-dir=x",
                    "--server.port=0",
                    "--escrowmq.storage.commitlog.segment-bytes=1MB")))
        .doesNotThrowAnyException();
  }

  @Test
  void aVariableInAFileIsNoSetting() {
    assertThatThrownBy(
            () -> check(new MapPropertySource("a file", Map.of("ESCROWMQ_DATA_DIR", "x"))))
        .hasMessageContaining("only for environment variables")
        .isInstanceOfSatisfying(
            NodeStartException.class,
            e -> assertThat(e.remedy()).isEqualTo("Did you mean 'escrowmq.data-dir'?"));
  }

  @Test
  void aTestServerAcceptsTheKeysOfItsApplication() {
    PropertySource<?> file = new OriginTrackedMapPropertySource("a file", Map.of("shop.name", "x"));
    assertThatThrownBy(() -> check(file)).hasMessageContaining("shop.name");
    StandardEnvironment environment = with(file);
    environment
        .getPropertySources()
        .addLast(
            new MapPropertySource(
                "system", Map.of(SettingsFileLoader.SHARED_FILES_PROPERTY, "true")));
    SettingsProblems problems = new SettingsProblems();
    check.check(environment, problems);
    assertThatCode(problems::throwIfAny).doesNotThrowAnyException();
  }

  @Test
  void anApplicationsFileIsToBeMovedAndNotCorrected() {
    PropertySource<?> file =
        new OriginTrackedMapPropertySource(
            "a file",
            Map.of(
                "escrowmq.client.servers",
                "x",
                "spring.sql.init.mode",
                "always",
                "shop.title",
                "x"));
    List<String> warnings = new ArrayList<>();
    check.checkSpringKeys(with(file), new SettingsProblems(), warnings::add);

    assertThat(warnings).singleElement().asString().contains("move the file");
    assertThatThrownBy(() -> check(file))
        .isInstanceOfSatisfying(
            NodeStartException.class, e -> assertThat(e.remedy()).contains("move the file"));
  }

  @Test
  void allAreToldAtOnce() {
    assertThatThrownBy(() ->
            check(
                new SimpleCommandLinePropertySource(
                    "--escrowmq.a=1", "--escrowmq.b=2", "--escrowmq.c=3")))
        .satisfies(e -> assertThat(e.getSuppressed()).hasSize(2));
  }

  /** As the kubelet makes them for services named escrowmq, escrowmq-remoting and escrowmq-2. */
  @Test
  void whatKubernetesSaysAboutServicesIsNoSetting() {
    Map<String, Object> links = new HashMap<>();
    for (String service : List.of("ESCROWMQ", "ESCROWMQ_REMOTING", "ESCROWMQ_2")) {
      links.put(service + "_SERVICE_HOST", "10.0.0.11");
      links.put(service + "_SERVICE_PORT", "9876");
      links.put(service + "_SERVICE_PORT_NAME_SERVER", "9876");
      links.put(service + "_PORT", "tcp://10.0.0.11:9876");
      links.put(service + "_PORT_9876_TCP", "tcp://10.0.0.11:9876");
      links.put(service + "_PORT_9876_TCP_PROTO", "tcp");
      links.put(service + "_PORT_9876_TCP_PORT", "9876");
      links.put(service + "_PORT_9876_TCP_ADDR", "10.0.0.11");
    }
    StandardEnvironment environment = with(variables(links));
    KubernetesServiceLinks.hide(environment, SettingsCatalog.instance());
    SettingsProblems problems = new SettingsProblems();
    check.check(environment, problems);
    assertThat(SettingsBinder.bind(environment, problems).protocols().get("remoting")).isEmpty();
    problems.throwIfAny();
    assertThatThrownBy(() -> check(variables(Map.of("ESCROWMQ_PORT", "9876"))))
        .as("a misspelt setting stays one")
        .isInstanceOf(NodeStartException.class);
  }

  private static PropertySource<?> variables(Map<String, Object> values) {
    return new SystemEnvironmentPropertySource(
        StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, values);
  }

  private void check(PropertySource<?> source) {
    SettingsProblems problems = new SettingsProblems();
    check.check(with(source), problems);
    problems.throwIfAny();
  }

  private static StandardEnvironment with(PropertySource<?> source) {
    StandardEnvironment environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .forEach(s -> environment.getPropertySources().remove(s.getName()));
    environment.getPropertySources().addFirst(source);
    ConfigurationPropertySources.attach(environment);
    return environment;
  }
}
