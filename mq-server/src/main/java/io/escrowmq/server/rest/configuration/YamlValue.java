package io.escrowmq.server.rest.configuration;

import io.escrowmq.json.reader.SpellingSuggestions;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.BrokerException;
import java.io.StringReader;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * A value of a YAML file, whose errors name their line. Scalars are read as written, without YAML's
 * implicit types, so that the names {@code no} and {@code 007} stay unchanged.
 */
final class YamlValue {

  private static final int MAX_ALIASES = 200;
  private static final int MAX_CHARACTERS = 2_000_000;

  private final Node node;
  private final String key;
  private final int line;

  private YamlValue(Node node, String key, Node position) {
    this.node = node;
    this.key = key;
    this.line = position.getStartMark().getLine() + 1;
    if (!node.getTag().startsWith(Tag.PREFIX) || node.getTag().equals(Tag.BINARY)) {
      throw invalid(
          "the tag " + node.getTag() + " is not supported", "Remove the tag, or quote the value.");
    }
  }

  static YamlValue parse(String text) {
    if (text.indexOf('\uFFFD') >= 0) {
      throw ApiException.invalid(
          "The file has characters that were not decoded correctly", "Save the file as UTF-8.");
    }
    LoaderOptions options = new LoaderOptions();
    options.setCodePointLimit(MAX_CHARACTERS);
    options.setMaxAliasesForCollections(MAX_ALIASES);
    String hint =
        "Write one YAML document, indent with spaces, and quote a name that begins with * or %.";
    try {
      Node root = new Yaml(options).compose(new StringReader(text));
      if (root == null) {
        throw ApiException.invalid("The file is empty", "Start from the output of './mq export'.");
      }
      return new YamlValue(root, "the file", root);
    } catch (MarkedYAMLException e) {
      throw ApiException.invalid(
          "line %s: invalid YAML: %s%s"
              .formatted(
                  e.getProblemMark().getLine() + 1,
                  e.getContext() == null ? "" : e.getContext() + ", ",
                  e.getProblem()),
          hint);
    } catch (YAMLException | IllegalArgumentException e) {
      throw ApiException.invalid("The file is not valid YAML: " + e.getMessage(), hint);
    }
  }

  int line() {
    return line;
  }

  boolean isMapping() {
    return node instanceof MappingNode;
  }

  boolean isNull() {
    return node.getTag().equals(Tag.NULL);
  }

  /**
   * Returns the members of a mapping in the order of the file. A missing value is an empty mapping.
   */
  Map<String, YamlValue> members() {
    if (!(node instanceof MappingNode mapping)) {
      if (isNull()) {
        return Map.of();
      }
      throw invalid(key + " must be a mapping", "Write 'name: value' lines, without dashes.");
    }
    Map<String, YamlValue> members = new LinkedHashMap<>();
    for (NodeTuple tuple : mapping.getValue()) {
      if (!(tuple.getKeyNode() instanceof ScalarNode name) || name.getTag().equals(Tag.MERGE)) {
        throw new YamlValue(tuple.getKeyNode(), key, tuple.getKeyNode())
            .invalid(
                "a key must be a name", "Merge keys (<<) are not supported; repeat the settings.");
      }
      YamlValue value = new YamlValue(tuple.getValueNode(), "'" + name.getValue() + "'", name);
      value.requireFirst(members.put(name.getValue(), value));
    }
    return members;
  }

  /** Rejects this value if an earlier value has the same key. */
  void requireFirst(@Nullable YamlValue earlier) {
    if (earlier != null) {
      throw invalid(
          "duplicate key " + key + ", first in line " + earlier.line,
          "Combine the two, or remove one.");
    }
  }

  /** Rejects a mapping with any other key. */
  void allowOnly(List<String> keys) {
    members()
        .forEach((name, value) -> {
          if (!keys.contains(name)) {
            throw value.invalid(
                "unknown key '" + name + "'",
                SpellingSuggestions.nearest(name, keys)
                    .map(it -> "Did you mean '" + it + "'?")
                    .orElse("The keys here are " + String.join(", ", keys) + "."));
          }
        });
  }

  Optional<YamlValue> find(String name) {
    return Optional.ofNullable(members().get(name));
  }

  YamlValue get(String name) {
    return find(name).orElseThrow(() -> invalid("'" + name + "' is missing", "Add the key."));
  }

  /** Returns the items of a list. A single scalar counts as a list of one. */
  List<YamlValue> items() {
    if (node instanceof SequenceNode list) {
      return list.getValue().stream()
          .map(it -> new YamlValue(it, "an item of " + key, it))
          .toList();
    }
    if (node instanceof ScalarNode && !isNull()) {
      return List.of(this);
    }
    throw invalid(key + " must be a list", "Begin each item with '- ', or write [] for no items.");
  }

  List<String> texts() {
    return items().stream().map(YamlValue::text).toList();
  }

  /** Returns the mapping of texts under a key; empty if the key is absent. */
  Map<String, String> textsByName(String name) {
    Map<String, String> texts = new TreeMap<>();
    find(name)
        .ifPresent(it -> it.members().forEach((member, value) -> texts.put(member, value.text())));
    return texts;
  }

  String text() {
    if (node instanceof ScalarNode scalar && !isNull()) {
      return scalar.getValue();
    }
    throw invalid(
        key + " needs a single value", "Write the value after the colon, or remove the key.");
  }

  long number(long max) {
    if (text().matches("0|[1-9][0-9]{0,17}") && Long.parseLong(text()) <= max) {
      return Long.parseLong(text());
    }
    throw cannotBe("Write a whole number up to " + max + ", without separators or leading zeros.");
  }

  int intOr(String name, int absent) {
    return find(name).map(it -> (int) it.number(Integer.MAX_VALUE)).orElse(absent);
  }

  boolean flagOr(String name, boolean absent) {
    return find(name).map(YamlValue::flag).orElse(absent);
  }

  private boolean flag() {
    return switch (text().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on" -> true;
      case "false", "no", "off" -> false;
      default -> throw cannotBe("Write true or false.");
    };
  }

  /** Returns the constant with this name in any letter case. */
  <E extends Enum<E>> E constantOf(Class<E> type) {
    List<E> constants = List.of(type.getEnumConstants());
    return constants.stream()
        .filter(it -> it.name().equalsIgnoreCase(text()))
        .findFirst()
        .orElseThrow(() -> cannotBe("Write one of " + constants + "."));
  }

  /** Parses a scalar with a parser whose exception describes the valid values. */
  <T> T as(Function<String, T> parser) {
    try {
      return parser.apply(text());
    } catch (IllegalArgumentException e) {
      throw cannotBe(e.getMessage() + ".");
    } catch (BrokerException e) {
      throw cannotBe(e.remedy());
    }
  }

  ApiException cannotBe(String hint) {
    return invalid(key + " cannot be '" + text() + "'", hint);
  }

  ApiException invalid(String problem, String hint) {
    return ApiException.invalid("line " + line + ": " + problem, hint);
  }
}
