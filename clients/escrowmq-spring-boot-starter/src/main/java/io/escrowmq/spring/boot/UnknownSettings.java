package io.escrowmq.spring.boot;

import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Warns about misspelt settings. Spring ignores them, so with {@code server} instead of {@code
 * servers} an application would silently use the default address.
 */
final class UnknownSettings {

  private static final Logger log = LoggerFactory.getLogger(UnknownSettings.class);

  private static final List<ConfigurationPropertyName> PREFIXES =
      List.of(
          ConfigurationPropertyName.of("escrowmq.client"),
          ConfigurationPropertyName.of("escrowmq.modulith"),
          ConfigurationPropertyName.of("escrowmq.streams"));

  private static final Set<String> KNOWN =
      Stream.of(
              names("escrowmqclient", EscrowClientProperties.class),
              names("escrowmqclient", EscrowTableProperties.class),
              names("escrowmqclientcommit", EscrowCommitProperties.class),
              Stream.of(
                  "escrowmqclientcommittimeout",
                  "escrowmqclientrelayenabled",
                  "escrowmqclientrequireprimitives",
                  "escrowmqmodulithenabled"),
              names("escrowmqclientinbox", EscrowInboxProperties.class),
              names("escrowmqclientrecovery", EscrowRecoveryProperties.class),
              names("escrowmqclientsend", EscrowSendProperties.class),
              names("escrowmqclientlistener", EscrowListenerProperties.class),
              ofStreams())
          .flatMap(it -> it)
          .collect(Collectors.toUnmodifiableSet());

  private UnknownSettings() {}

  /**
   * Returns the names of the settings {@code escrowmq.streams.*}, or none if the application
   * excludes the streams library.
   */
  private static Stream<String> ofStreams() {
    return ClassUtils.isPresent(
            "io.escrowmq.streams.Topology", UnknownSettings.class.getClassLoader())
        ? names("escrowmqstreams", EscrowStreamsProperties.class)
        : Stream.empty();
  }

  static void warn(Environment environment) {
    in(environment)
        .forEach(name -> log.warn("{} is not a setting of EscrowMQ, and has no effect", name));
  }

  /**
   * Returns the names of the unknown settings in the environment. Their values are not read,
   * because a value may contain an unresolvable placeholder.
   */
  static List<String> in(Environment environment) {
    return StreamSupport.stream(ConfigurationPropertySources.get(environment).spliterator(), false)
        .filter(IterableConfigurationPropertySource.class::isInstance)
        .flatMap(source -> ((IterableConfigurationPropertySource) source).stream())
        .filter(name -> PREFIXES.stream().anyMatch(it -> it.isAncestorOf(name)))
        .map(ConfigurationPropertyName::toString)
        .filter(name -> !KNOWN.contains(normalize(name)))
        .distinct()
        .toList();
  }

  /**
   * Removes dots, dashes and list indexes from a setting's name, so that all spellings compare
   * equal. An environment variable, for example, replaces dashes with dots or drops them.
   */
  private static String normalize(String name) {
    return name.replaceAll("\\[.*|[.-]", "").toLowerCase(Locale.ROOT);
  }

  private static Stream<String> names(String prefix, Class<?> settings) {
    return Arrays.stream(settings.getRecordComponents()).flatMap(one -> names(prefix, one));
  }

  private static Stream<String> names(String prefix, RecordComponent one) {
    String name = prefix + one.getName().toLowerCase(Locale.ROOT);
    return one.getType().isRecord() ? names(name, one.getType()) : Stream.of(name);
  }
}
