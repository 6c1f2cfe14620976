package io.escrowmq.server.settings;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.json.reader.SpellingSuggestions;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.node.plugin.PluginException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * All settings under the server's prefix, read by reflection from {@link EscrowSettings} and
 * collected from the engines and protocols. Immutable.
 */
public record SettingsCatalog(List<SettingDescriptor> settings) {

  /** The resource with the description of each setting. */
  private static final String TEXTS = "settings.properties";

  /** The placeholder in keys for a name that the operator chooses. */
  static final String NAME = "<name>";

  private static final SettingsCatalog INSTANCE =
      new SettingsCatalog(collect(EscrowSettings.PREFIX, EscrowSettings.class, texts()));

  public SettingsCatalog {
    settings = List.copyOf(settings);
  }

  public static SettingsCatalog instance() {
    return INSTANCE;
  }

  /**
   * Refuses a plug-in that defines an existing setting, because one value would control two
   * features.
   */
  void requireUniqueKeys() {
    Set<String> keys = new HashSet<>();
    for (SettingDescriptor setting : settings) {
      if (!keys.add(normalize(setting.key()))) {
        throw new NodeStartException(
            PluginException.SUMMARY,
            setting.key(),
            "a plug-in defines this setting, which already exists",
            "Give the provider another id, or the option another name; see ./mq plugin list.");
      }
    }
  }

  /** Whether the key is a known setting, ignoring case, dashes and underscores. */
  public boolean knows(String key) {
    String plain = normalize(key);
    return settings.stream()
        .anyMatch(settingDescriptor -> matches(normalize(settingDescriptor.key()), plain, "[^.]+"));
  }

  /** Whether the environment variable names a setting, for example ESCROWMQ_DATA_DIR. */
  public boolean knowsVariable(String name) {
    String upper = name.toUpperCase(Locale.ROOT);
    return settings.stream()
        .anyMatch(settingDescriptor ->
            Stream.of("", "_")
                .map(dash -> variable(settingDescriptor.key(), dash))
                .anyMatch(variable -> matches(variable, upper, "[A-Z0-9]+")));
  }

  /**
   * Whether the text matches the key, in which each {@link #NAME} placeholder stands for the
   * regular expression {@code names}.
   */
  static boolean matches(String key, String text, String names) {
    int name = key.toLowerCase(Locale.ROOT).indexOf(NAME);
    if (name < 0) {
      return key.equals(text);
    }
    return text.matches(
        Stream.of(key.split("(?i)" + NAME, -1))
            .map(Pattern::quote)
            .collect(Collectors.joining(names)));
  }

  /**
   * Returns the name of the environment variable for a key, with each hyphen replaced by {@code
   * dash}.
   */
  static String variable(String key, String dash) {
    return key.toUpperCase(Locale.ROOT).replace(".", "_").replace("-", dash);
  }

  /** Returns the known key that is most similar to the given key, if any is similar enough. */
  public Optional<String> nearest(String key) {
    return SpellingSuggestions.nearest(
            key, settings.stream().flatMap(it -> withNamesOf(key, it.key())).toList(), 3)
        .or(() -> sameLastWord(key.toLowerCase(Locale.ROOT)));
  }

  /**
   * Returns the known key with the name that the given key has in place of the placeholder. The
   * name may span two segments, because a variable's underscore was meant as a hyphen.
   */
  private static Stream<String> withNamesOf(String given, String known) {
    List<String> words = List.of(given.split("\\.", -1));
    int at = List.of(known.split("\\.", -1)).indexOf(NAME);
    if (at < 0 || at + 1 >= words.size()) {
      return Stream.of(known);
    }
    return Stream.of(words.get(at), words.get(at) + words.get(at + 1))
        .map(name -> known.replaceFirst(NAME, Matcher.quoteReplacement(name)));
  }

  /** Finds a key with a similar last segment, for keys that are under the wrong prefix. */
  private Optional<String> sameLastWord(String wanted) {
    return settings.stream()
        .map(SettingDescriptor::key)
        .filter(key -> SpellingSuggestions.distance(lastWord(wanted), lastWord(key)) <= 1)
        .findFirst();
  }

  private static String lastWord(String key) {
    return normalize(key.substring(key.lastIndexOf('.') + 1));
  }

  private static List<SettingDescriptor> collect(String prefix, Class<?> type, Properties texts) {
    List<SettingDescriptor> found = new ArrayList<>();
    for (RecordComponent component : type.getRecordComponents()) {
      String key = prefix + "." + kebab(component.getName());
      PluginSettings.Of parts = component.getAnnotation(PluginSettings.Of.class);
      if (parts != null) {
        found.addAll(parts.value().settings());
      } else if (component.getType().isRecord()) {
        found.addAll(collect(key, component.getType(), texts));
      } else if (component.getGenericType() instanceof ParameterizedType map
          && map.getRawType() == Map.class) {
        // The map's keys are names that the operator chooses, and its values are records or texts.
        Class<?> values = (Class<?>) map.getActualTypeArguments()[1];
        String named = key + "." + NAME;
        found.addAll(
            values.isRecord()
                ? collect(named, values, texts)
                : List.of(setting(named, component, texts)));
      } else {
        found.add(setting(key, component, texts));
      }
    }
    return found;
  }

  private static SettingDescriptor setting(
      String key, RecordComponent component, Properties texts) {
    String name = key.substring(EscrowSettings.PREFIX.length() + 1);
    String meaning = texts.getProperty(name);
    if (meaning == null) {
      throw new IllegalStateException("setting " + key + " has no description in " + TEXTS);
    }
    @Nullable DefaultValue value = canonicalDefault(component);
    return new SettingDescriptor(
        key,
        typeName(component.getType() == Map.class ? String.class : component.getType()),
        texts.getProperty(
            name + ".default",
            value == null || value.value().length == 0 ? "" : "`" + value.value()[0] + "`"),
        meaning);
  }

  private static Properties texts() {
    try (InputStream file = SettingsCatalog.class.getResourceAsStream(TEXTS)) {
      Properties texts = new Properties();
      texts.load(new InputStreamReader(Objects.requireNonNull(file, TEXTS), UTF_8));
      return texts;
    } catch (IOException e) {
      throw new UncheckedIOException(TEXTS + " cannot be read", e);
    }
  }

  /**
   * Returns a setting's {@link DefaultValue}. That annotation applies only to parameters, so it is
   * read from the record's canonical constructor.
   */
  private static @Nullable DefaultValue canonicalDefault(RecordComponent component) {
    Class<?> owner = component.getDeclaringRecord();
    RecordComponent[] all = owner.getRecordComponents();
    for (int i = 0; i < all.length; i++) {
      if (all[i].getName().equals(component.getName())) {
        return owner.getDeclaredConstructors()[0].getParameters()[i].getAnnotation(
            DefaultValue.class);
      }
    }
    return null;
  }

  /** Returns the name of a type for the reference page. */
  static String typeName(Class<?> type) {
    if (type.isEnum()) {
      return Arrays.stream(type.getEnumConstants())
          .map(constant -> "`" + constant.toString().toLowerCase(Locale.ROOT) + "`")
          .collect(Collectors.joining(" or "));
    }
    Map<Class<?>, String> names =
        Map.of(
            Duration.class, "duration",
            DataSize.class, "size",
            Path.class, "path",
            String.class, "text",
            boolean.class, "`true` or `false`",
            Boolean.class, "`true` or `false`",
            int.class, "number",
            Integer.class, "number",
            long.class, "number");
    return Optional.ofNullable(names.get(type))
        .orElseThrow(() -> new IllegalStateException("no name for the type " + type));
  }

  private static String kebab(String camelCase) {
    return camelCase.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
  }

  static String normalize(String key) {
    return key.toLowerCase(Locale.ROOT).replaceAll("[-_]", "");
  }
}
