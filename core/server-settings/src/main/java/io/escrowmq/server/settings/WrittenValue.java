package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.PlainText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;

/** Values as they stand in a file or on the command line, where the text itself is meant. */
final class WrittenValue {

  private static final Set<String> SECRETS = Set.of("password", "admin-secret");

  /** Never shown; the URL of a database may have a password in it. */
  private static final Set<String> HIDDEN = Set.of("password", "admin-secret", "url");

  /** The whole value is the name of another setting or variable. */
  private static final Pattern REFERENCE = Pattern.compile("\\$\\{[^{}]+}");

  private static final Pattern QUOTED = Pattern.compile("(?s)\"[^\"]*\"|'[^']*'");

  private WrittenValue() {}

  /**
   * What a setting of text is: a secret as it is written, unless all of it is a reference.
   *
   * @param bound what was made of it, references resolved
   * @throws IllegalArgumentException for text within quotation marks, which would belong to it
   */
  static Object of(ConfigurationPropertyName name, ConfigurationProperty property, Object bound) {
    if (!(bound instanceof String || bound instanceof Path)) {
      return bound;
    }
    String text = PlainText.strip(text(property));
    if (isSecret(name)) {
      return REFERENCE.matcher(text).matches() ? bound : text.replace("\\${", "${");
    }
    if (QUOTED.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "the quotation marks would be a part of it: leave them out, and rename the directory if"
              + " there is one with them in its name");
    }
    return bound instanceof String && !text.contains("${") ? text : bound;
  }

  /** The setting with its value, unless that is a secret, and its line if it stands in a file. */
  static String where(String setting, Iterable<ConfigurationPropertySource> sources) {
    ConfigurationPropertyName name = ConfigurationPropertyName.of(setting);
    @Nullable ConfigurationProperty property = find(name, sources);
    if (property == null) {
      return setting;
    }
    @Nullable TextResourceOrigin line = line(property);
    return setting
        + (HIDDEN.contains(name.getLastElement(Form.DASHED)) ? "" : "=" + property.getValue())
        + (line == null ? "" : " in " + line);
  }

  /** The refusal of a setting that has a value of the right form, and none that it can have. */
  static NodeStartException unusable(
      String setting,
      Iterable<ConfigurationPropertySource> sources,
      String why,
      @Nullable Exception cause) {
    return new NodeStartException(
        "A setting has an unusable value",
        where(setting, sources),
        why,
        "Correct the value; docs/operating/settings.md lists types and ranges.",
        cause);
  }

  /** What counts for a setting; null if nothing sets it. */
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

  /** Where a value stands in a file; null if it comes from elsewhere. */
  static @Nullable TextResourceOrigin line(ConfigurationProperty property) {
    @Nullable Origin origin = property.getOrigin();
    while (origin instanceof PropertySourceOrigin source && source.getOrigin() != null) {
      origin = source.getOrigin();
    }
    return origin instanceof TextResourceOrigin text ? text : null;
  }

  private static boolean isSecret(ConfigurationPropertyName name) {
    return SECRETS.contains(name.getLastElement(Form.DASHED));
  }

  /** YAML makes numbers and truth values of some texts: 0123 would be 83, and on would be true. */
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
        throw new UncheckedIOException("text in memory can be read", e);
      }
    }
    return String.valueOf(property.getValue());
  }
}
