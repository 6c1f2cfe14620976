package io.escrowmq.spring.boot;

import io.escrowmq.json.reader.SpellingSuggestions;
import io.escrowmq.spring.SetupException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/**
 * Refuses misspelt settings, and warns about other unknown ones. Spring ignores both, so a typing
 * error in {@code ssl.bundle} would turn TLS off.
 */
final class UnknownSettings {

  private static final Logger log = LoggerFactory.getLogger(UnknownSettings.class);

  private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("escrowmq");

  /** A server in the same environment has other settings below the root. */
  private static final List<ConfigurationPropertyName> PREFIXES =
      List.of(
          ConfigurationPropertyName.of("escrowmq.client"),
          ConfigurationPropertyName.of("escrowmq.modulith"),
          ConfigurationPropertyName.of("escrowmq.streams"));

  private static final String METADATA = "classpath*:META-INF/spring-configuration-metadata.json";
  private static final Pattern NAME = Pattern.compile("\"name\"\\s*:\\s*\"(escrowmq\\.[^\"]+)\"");

  private static final int MAX_TYPOS = 3;
  private static final int CHARACTERS_PER_TYPO = 7;

  private UnknownSettings() {}

  /** Throws a {@link SetupException} if a setting is misspelt. */
  static void check(Environment environment) {
    Set<String> known = known();
    if (!known.contains("escrowmq.client.servers")) {
      return; // a shaded jar or a native image can lack the starter's metadata
    }
    for (ConfigurationPropertyName name : unknown(environment, known)) {
      Optional<String> intended = intended(name, known);
      if (intended.isPresent()) {
        throw new SetupException(
            name + " is not a setting of EscrowMQ", "Did you mean '" + intended.get() + "'?");
      }
      if (PREFIXES.stream().anyMatch(it -> it.isAncestorOf(name))) {
        log.warn("{} is not a setting of EscrowMQ, and has no effect", name);
      }
    }
  }

  /** Resolves no value, because a value may contain an unresolvable placeholder. */
  private static List<ConfigurationPropertyName> unknown(
      Environment environment, Set<String> known) {
    return StreamSupport.stream(ConfigurationPropertySources.get(environment).spliterator(), false)
        .filter(IterableConfigurationPropertySource.class::isInstance)
        .map(IterableConfigurationPropertySource.class::cast)
        .flatMap(source ->
            source.stream()
                .filter(ROOT::isAncestorOf)
                .filter(name -> known.stream().noneMatch(it -> binds(source, name, it))))
        .distinct()
        .toList();
  }

  /** An environment variable may have underscores for dashes, which only its source resolves. */
  private static boolean binds(
      ConfigurationPropertySource source, ConfigurationPropertyName name, String setting) {
    ConfigurationPropertyName bound = ConfigurationPropertyName.of(setting);
    return normalize(setting).equals(normalize(name.toString()))
        && (bound.isAncestorOf(name)
            || source.getConfigurationProperty(bound) != null
            || source.getConfigurationProperty(bound.append("[0]")) != null);
  }

  private static Optional<String> intended(ConfigurationPropertyName name, Set<String> known) {
    ToIntFunction<String> typos =
        it -> SpellingSuggestions.distance(normalize(name.toString()), normalize(it));
    return known.stream()
        .min(Comparator.comparingInt(typos))
        .filter(it ->
            typos.applyAsInt(it)
                <= Math.min(MAX_TYPOS, normalize(it).length() / CHARACTERS_PER_TYPO));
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
