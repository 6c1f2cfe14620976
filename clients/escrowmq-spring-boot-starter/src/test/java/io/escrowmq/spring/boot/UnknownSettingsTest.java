package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spring.SetupException;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.ClassUtils;

/** Tests the refusal of misspelt settings, and the warnings about other unknown ones. */
@ExtendWith(OutputCaptureExtension.class)
class UnknownSettingsTest {

  @ParameterizedTest
  @CsvSource({
    "escrowmq.client.server, escrowmq.client.servers",
    "escrowmq.client.listener.concurency, escrowmq.client.listener.concurrency",
    "escrowmq.client.ssl.bundel, escrowmq.client.ssl.bundle",
    "escrowmq.client.tls.bundle, escrowmq.client.ssl.bundle",
    "escrowmq.client.ssl-bundle, escrowmq.client.ssl.bundle",
    "escrowmq.clients.ssl.bundle, escrowmq.client.ssl.bundle"
  })
  void aTypingErrorStopsTheStart(String given, String intended) {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues(given + "=${nobody.knows}")
        .run(context ->
            assertThat(context)
                .getFailure()
                .isInstanceOf(SetupException.class)
                .hasMessageContainingAll(given + " is not", "Did you mean '" + intended + "'?"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "defaults",
        "require-tables",
        "require-complete-messages",
        "require-primitives",
        "ssl.verify-host-names",
        "send.delay-from-arrival",
        "send.affects-readiness",
        "send.max-body-size",
        "listener.refuse-renames",
        "commit.patience"
      })
  void anyOtherUnknownSettingGivesOneWarning(String setting, CapturedOutput output) {
    String name = "escrowmq.client." + setting;

    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues(name + "=1.2", "escrowmq.data-dir=of-a-server")
        .run(context -> assertThat(context).hasNotFailed());

    assertThat(output).containsOnlyOnce("is not a setting").contains(name + " is not a setting");
  }

  @Test
  void whatExistsIsKnownHoweverItIsWritten(CapturedOutput output) {
    MockEnvironment environment =
        new MockEnvironment()
            .withProperty("escrowmq.client.servers", "127.0.0.1:1")
            .withProperty("escrowmq.client.createTables", "never")
            .withProperty("escrowmq.client.ssl.bundle", "mq")
            .withProperty("escrowmq.client.send.compress-batches", "true")
            .withProperty("escrowmq.client.commit.timeout", "1s")
            .withProperty("escrowmq.client.listener.not-retried[0]", "java.io.IOException");
    environment
        .getPropertySources()
        .addLast(
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                Map.of(
                    "ESCROWMQ_CLIENT_CREATETABLES",
                    "never",
                    "ESCROWMQ_CLIENT_LISTENER_BACKOFF_0",
                    "1s",
                    "ESCROWMQ_CLIENT_LISTENER_BACK_OFF_0",
                    "1s",
                    "ESCROWMQ_CLIENT_LISTENER_AUTO_STARTUP",
                    "false")));
    UnknownSettings.check(environment);

    assertThat(output).doesNotContain("is not a setting");
  }

  @Test
  void theMetadataHasEveryBoundSetting() {
    ClassPathScanningCandidateComponentProvider scanner =
        new ClassPathScanningCandidateComponentProvider(false);
    scanner.addIncludeFilter(new AnnotationTypeFilter(ConfigurationProperties.class));
    assertThat(
            scanner.findCandidateComponents(getClass().getPackageName()).stream()
                .map(it -> ClassUtils.resolveClassName(it.getBeanClassName(), null))
                .flatMap(it -> names(it.getAnnotation(ConfigurationProperties.class).value(), it)))
        .contains("escrowmq.client.ssl.bundle", "escrowmq.client.listener.back-off")
        .isSubsetOf(UnknownSettings.known());
  }

  private static Stream<String> names(String name, Class<?> type) {
    if (!type.isRecord()) {
      return Stream.of(name);
    }
    return Stream.of(type.getRecordComponents())
        .flatMap(it ->
            names(name + "." + DataObjectPropertyName.toDashedForm(it.getName()), it.getType()));
  }
}
