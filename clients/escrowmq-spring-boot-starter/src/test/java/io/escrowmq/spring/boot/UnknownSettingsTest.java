package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.ClassUtils;

/** Tests the warnings about unknown settings. */
class UnknownSettingsTest {

  @Test
  void aTypingErrorIsNamed() {
    assertThat(
            UnknownSettings.in(
                new MockEnvironment()
                    .withProperty("escrowmq.client.server", "${nobody.knows}")
                    .withProperty("escrowmq.client.listener.concurency", "3")
                    .withProperty("escrowmq.other", "of somebody else")))
        .containsExactlyInAnyOrder("escrowmq.client.server", "escrowmq.client.listener.concurency");
  }

  @Test
  void whatExistsIsKnownHoweverItIsWritten() {
    MockEnvironment environment =
        new MockEnvironment()
            .withProperty("escrowmq.client.servers", "127.0.0.1:1")
            .withProperty("escrowmq.client.createTables", "never")
            .withProperty("escrowmq.client.ssl.bundle", "mq")
            .withProperty("escrowmq.client.send.compress-batches", "true")
            .withProperty("escrowmq.client.commit.patience", "1s")
            .withProperty("escrowmq.client.commit.timeout", "1s")
            .withProperty("escrowmq.client.listener.not-retried[0]", "java.io.IOException");
    environment
        .getPropertySources()
        .addLast(
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                Map.of(
                    "ESCROWMQ_CLIENT_CREATETABLES", "never",
                    "ESCROWMQ_CLIENT_LISTENER_AUTO_STARTUP", "false")));
    assertThat(UnknownSettings.in(environment)).isEmpty();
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
