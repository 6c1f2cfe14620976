package io.escrowmq.spring.boot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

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

  private static final String METADATA = "classpath*:META-INF/spring-configuration-metadata.json";
  private static final Pattern NAME = Pattern.compile("\"name\"\\s*:\\s*\"(escrowmq\\.[^\"]+)\"");

  private UnknownSettings() {}

  static void warn(Environment environment) {
    in(environment)
        .forEach(name -> log.warn("{} is not a setting of EscrowMQ, and has no effect", name));
  }

  /**
   * Returns the names of the unknown settings in the environment. Their values are not read,
   * because a value may contain an unresolvable placeholder.
   */
  static List<String> in(Environment environment) {
    Set<String> known =
        known().stream().map(UnknownSettings::normalize).collect(Collectors.toSet());
    if (!known.contains("escrowmqclientservers")) {
      return List.of(); // a shaded jar or a native image can lack the starter's metadata
    }
    return StreamSupport.stream(ConfigurationPropertySources.get(environment).spliterator(), false)
        .filter(IterableConfigurationPropertySource.class::isInstance)
        .flatMap(source -> ((IterableConfigurationPropertySource) source).stream())
        .filter(name -> PREFIXES.stream().anyMatch(it -> it.isAncestorOf(name)))
        .map(ConfigurationPropertyName::toString)
        .filter(name -> !known.contains(normalize(name)))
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

  /** Returns the names of the settings in the configuration metadata, without those of groups. */
  static Set<String> known() {
    Set<String> names = new HashSet<>();
    try {
      for (Resource file :
          new PathMatchingResourcePatternResolver(UnknownSettings.class.getClassLoader())
              .getResources(METADATA)) {
        NAME.matcher(file.getContentAsString(StandardCharsets.UTF_8))
            .results()
            .forEach(it -> names.add(it.group(1)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the configuration metadata cannot be read", e);
    }
    return names.stream()
        .filter(name -> names.stream().noneMatch(it -> it.startsWith(name + ".")))
        .collect(Collectors.toUnmodifiableSet());
  }
}
