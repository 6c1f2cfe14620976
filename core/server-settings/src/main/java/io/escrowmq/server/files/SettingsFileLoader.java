package io.escrowmq.server.files;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import java.io.File;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.env.PropertySourceLoader;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * Loads settings files in the encoding in which they were saved, and reports the line of a syntax
 * error. Takes precedence over Spring Boot's own loaders, and delegates to them after converting
 * the text to UTF-8.
 */
public abstract sealed class SettingsFileLoader implements PropertySourceLoader {

  /**
   * The system property that marks the settings files as shared with an application, so that the
   * application's keys are accepted. Only test servers set it.
   */
  public static final String SHARED_FILES_PROPERTY = "mq.shared-settings-files";

  private static final char REPLACEMENT = '\uFFFD';

  private final PropertySourceLoader framework;

  private SettingsFileLoader(PropertySourceLoader framework) {
    this.framework = framework;
  }

  /**
   * Loads {@code .properties} files. Input that is not UTF-8 is read as ISO 8859-1, Java's
   * traditional encoding.
   */
  @Order(0)
  public static final class OfProperties extends SettingsFileLoader {

    /** Creates the loader, for Spring Boot or for code that reads a file of this format itself. */
    public OfProperties() {
      super(new PropertiesPropertySourceLoader());
    }

    @Override
    String text(byte[] bytes) throws IOException {
      try {
        return TextFileReader.decode(bytes);
      } catch (IOException e) {
        String latin1 = new String(bytes, StandardCharsets.ISO_8859_1);
        if (isMixed(bytes) || latin1.chars().anyMatch(it -> it >= 0x80 && it < 0xA0)) {
          throw e; // a damaged file or another code page: a guess would be silently wrong
        }
        return latin1;
      }
    }

    /** Whether the bytes contain any valid multi-byte UTF-8 character. */
    private static boolean isMixed(byte[] bytes) {
      return new String(bytes, StandardCharsets.UTF_8)
          .chars()
          .anyMatch(it -> it >= 0x80 && it != REPLACEMENT);
    }
  }

  @Order(1)
  public static final class OfYaml extends SettingsFileLoader {

    /** Creates the loader, for Spring Boot or for code that reads a file of this format itself. */
    public OfYaml() {
      super(new YamlPropertySourceLoader());
    }

    /**
     * Replaces a no-break space after a key, which copying from a web page can add and which looks
     * like a normal space.
     */
    @Override
    String text(byte[] bytes) throws IOException {
      return TextFileReader.decode(bytes).replaceAll("(?m)^( *[\\w.-]+:)\u00A0", "$1 ");
    }
  }

  /** Decodes the bytes of a file whose encoding is unknown. */
  abstract String text(byte[] bytes) throws IOException;

  @Override
  public final String[] getFileExtensions() {
    return framework.getFileExtensions();
  }

  /**
   * Loads the settings of a file, each with its line number.
   *
   * @throws NodeStartException if the file cannot be parsed
   */
  @Override
  public final List<PropertySource<?>> load(String name, Resource resource) throws IOException {
    String file = Objects.requireNonNullElse(resource.getFilename(), "");
    return file.toLowerCase(Locale.ROOT).endsWith(".xml") // XML declares its own encoding
        ? framework.load(name, resource)
        : load(name, resource, resource.getContentAsByteArray(), null);
  }

  /** Loads a file with an explicitly specified encoding. */
  @Override
  public final List<PropertySource<?>> load(
      String name, Resource resource, @Nullable Charset encoding) throws IOException {
    return encoding == null
        ? load(name, resource)
        : load(name, resource, resource.getContentAsByteArray(), encoding);
  }

  private List<PropertySource<?>> load(
      String name, Resource resource, byte[] bytes, @Nullable Charset encoding) {
    try {
      String text = encoding == null ? text(bytes) : new String(bytes, encoding);
      Resource utf8 =
          new ByteArrayResource(text.getBytes(StandardCharsets.UTF_8)) {
            @Override
            public @Nullable String getFilename() {
              return resource.getFilename();
            }

            @Override
            public String getDescription() {
              return resource.getDescription();
            }

            @Override
            public boolean isFile() {
              return resource.isFile();
            }

            @Override
            public File getFile() throws IOException {
              return resource.getFile();
            }
          };
      return this instanceof OfYaml
          ? framework.load(name, utf8)
          : framework.load(name, utf8, StandardCharsets.UTF_8);
    } catch (MarkedYAMLException e) {
      String line =
          e.getProblemMark() == null ? "" : " - line " + (e.getProblemMark().getLine() + 1);
      throw unreadable(
          resource.getDescription() + line,
          Objects.requireNonNullElse(e.getProblem(), "the file is not valid YAML"),
          "Indent with spaces, not with tabs, and put a space after each colon.",
          e);
    } catch (IOException | RuntimeException e) {
      throw unreadable(
          resource.getDescription(),
          Objects.requireNonNullElse(e.getMessage(), e.toString()),
          "Correct the file; in .properties a backslash is written \\\\.",
          e);
    }
  }

  private static NodeStartException unreadable(
      String where, String why, String remedy, Exception cause) {
    return new NodeStartException("A file cannot be parsed", where, why, remedy, cause);
  }
}
