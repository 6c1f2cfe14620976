package io.escrowmq.server.settings;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;

/**
 * Reads values exactly as written in a file or on the command line, for settings that need the
 * literal text.
 */
final class RawSettingValues {

  private static final Set<String> SECRETS =
      Set.of("password", "secret", "admin-secret", "bind-password", "client-secret");

  /**
   * Error messages omit the values of settings whose last key segment is in this set, because a URL
   * may contain a password.
   */
  private static final Set<String> URLS = Set.of("endpoint", "sts-endpoint", "url");

  /** Matches a value that consists entirely of a reference to another setting or variable. */
  private static final Pattern REFERENCE = Pattern.compile("\\$\\{[^{}]+}");

  /**
   * Matches the names of settings that hold credentials but are not declared as secrets, such as
   * Spring Boot's key store password.
   */
  private static final Pattern CREDENTIAL_NAME =
      Pattern.compile(".*(password|secret|token|api-?key|authorization)");

  private static final Pattern QUOTED = Pattern.compile("(?s)\"[^\"]*\"|'[^']*'");

  private RawSettingValues() {}

  /**
   * Returns the value of a string setting. A secret is used as written, unless the whole value is a
   * reference of the form <code>${NAME}</code>.
   *
   * @param bound the bound value, with references resolved
   * @throws IllegalArgumentException if the text is in quotation marks, which would become part of
   *     the value
   */
  static Object of(ConfigurationPropertyName name, ConfigurationProperty property, Object bound) {
    if (!(bound instanceof String || bound instanceof Path)) {
      return bound;
    }
    String text = TextFileReader.strip(text(property));
    if (isSecret(name)) {
      return REFERENCE.matcher(text).matches() ? bound : text.replace("\\${", "${");
    }
    if (QUOTED.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "the quotation marks would become part of the value: remove them, and rename the"
              + " directory if it was created with quotation marks in its name");
    }
    return bound instanceof String && !text.contains("${") ? text : bound;
  }

  /**
   * Describes a setting for an error message: its name, its value unless secret, and its line if it
   * comes from a file.
   */
  static String where(String setting, Iterable<ConfigurationPropertySource> sources) {
    ConfigurationPropertyName name = ConfigurationPropertyName.of(setting);
    @Nullable ConfigurationProperty property = find(name, sources);
    if (property == null) {
      return setting;
    }
    @Nullable TextResourceOrigin line = line(property);
    return setting
        + (mustHide(name, String.valueOf(property.getValue()))
                || URLS.contains(name.getLastElement(Form.DASHED))
            ? ""
            : "=" + property.getValue())
        + (line == null ? "" : " in " + line);
  }

  /** Returns the exception for a setting with an invalid value. */
  static NodeStartException unusable(
      String setting,
      Iterable<ConfigurationPropertySource> sources,
      String why,
      @Nullable Exception cause) {
    return new NodeStartException(
        "A setting has an unusable value",
        where(setting, sources),
        why,
        "Correct the value; docs/reference/settings.md lists types and ranges.",
        cause);
  }

  /** Returns the effective property for a setting, or null if the setting is not set. */
  static @Nullable ConfigurationProperty find(
      ConfigurationPropertyName name, Iterable<ConfigurationPropertySource> sources) {
    for (ConfigurationPropertySource source : sources) {
      @Nullable ConfigurationProperty property = source.getConfigurationProperty(name);
      if (property != null) {
        return property;
      }
    }
    return null;
  }

  /** Returns the location of a value in a file, or null if the value has another source. */
  static @Nullable TextResourceOrigin line(ConfigurationProperty property) {
    @Nullable Origin origin = property.getOrigin();
    while (origin instanceof PropertySourceOrigin source && source.getOrigin() != null) {
      origin = source.getOrigin();
    }
    return origin instanceof TextResourceOrigin text ? text : null;
  }

  /**
   * Whether a setting's value must never be printed: the server or a plugin declares the setting as
   * a secret, or the name or the value looks like a credential.
   */
  static boolean mustHide(ConfigurationPropertyName name, String value) {
    return isSecret(name)
        || CREDENTIAL_NAME.matcher(name.toString()).matches()
        || value.contains("PRIVATE KEY-----");
  }

  private static boolean isSecret(ConfigurationPropertyName name) {
    return SECRETS.contains(name.getLastElement(Form.DASHED))
        || Stream.of(PluginSettings.values()).anyMatch(it -> it.isSecret(name.toString()));
  }

  /**
   * Returns the literal text, because YAML converts some texts to numbers and booleans: 0123 would
   * become 83, and on would become true.
   */
  private static String text(ConfigurationProperty property) {
    @Nullable TextResourceOrigin origin = line(property);
    if (!(property.getValue() instanceof CharSequence)
        && origin != null
        && origin.getResource() != null
        && origin.getLocation() != null) {
      try {
        return new String(origin.getResource().getContentAsByteArray(), StandardCharsets.UTF_8)
            .lines()
            .skip(origin.getLocation().getLine())
            .findFirst()
            .orElse("")
            .substring(origin.getLocation().getColumn())
            .replaceFirst("[\\s,\\]}].*", "");
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read in-memory text", e);
      }
    }
    return String.valueOf(property.getValue());
  }
}
