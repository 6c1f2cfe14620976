package io.escrowmq.server.rest.configuration;

import io.escrowmq.server.rest.scope.ConfigurationScope;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;

/**
 * An exported configuration. The same configuration always gives the same text.
 *
 * @param yaml the text of the file
 * @param notes the objects whose settings differ between brokers
 */
record ConfigurationFile(String yaml, List<String> notes) {

  static ConfigurationFile export(
      ConfigurationScope scope, List<ConfigurationSection<?>> sections) {
    Map<String, Map<String, Object>> file = new LinkedHashMap<>();
    List<String> notes = new ArrayList<>();
    for (ConfigurationSection<?> section : sections) {
      Map<String, Object> objects = describeAll(scope, section, notes);
      if (!objects.isEmpty() || section.isExportedWhenEmpty()) {
        file.put(section.key(), objects);
      }
    }
    return of(file, notes);
  }

  private static <T> Map<String, Object> describeAll(
      ConfigurationScope scope, ConfigurationSection<T> section, List<String> notes) {
    Map<String, Object> objects = new TreeMap<>();
    Set<Integer> all = Set.copyOf(scope.admin().shards());
    new TreeMap<>(section.stored())
        .forEach((name, stored) -> {
          Set<Integer> shards = section.brokersOf(stored).filter(it -> !it.isEmpty()).orElse(all);
          int first =
              stored.byShard().keySet().stream()
                  .filter(shards::contains)
                  .findFirst()
                  .orElse(stored.byShard().firstKey());
          Object description =
              section.describe(Objects.requireNonNull(stored.byShard().get(first)));
          if (shards.stream()
              .map(shard -> stored.byShard().get(shard))
              .anyMatch(it -> it == null || !section.describe(it).equals(description))) {
            notes.add(
                "%s/%s differs between brokers; the file has the settings of %s"
                    .formatted(section.key(), name, scope.namesOf(List.of(first)).getFirst()));
          }
          objects.put(name, description);
          if (!shards.equals(all) && description instanceof Map<?, ?> settings) {
            Map<Object, Object> placed = new LinkedHashMap<>(settings);
            placed.put(ConfigurationSection.BROKERS, scope.namesOf(shards));
            objects.put(name, placed);
          }
        });
    return objects;
  }

  private static ConfigurationFile of(
      Map<String, Map<String, Object>> sections, List<String> notes) {
    DumperOptions options = new DumperOptions();
    options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
    options.setSplitLines(false);
    options.setDereferenceAliases(true);
    options.setIndicatorIndent(2);
    options.setIndentWithIndicator(true);
    options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
    Representer listsOnOneLine =
        new Representer(options) {
          @Override
          protected Node representSequence(
              Tag tag, Iterable<?> items, DumperOptions.FlowStyle style) {
            boolean texts = items.iterator().hasNext() && items.iterator().next() instanceof String;
            return super.representSequence(
                tag, items, texts ? DumperOptions.FlowStyle.FLOW : style);
          }
        };
    return new ConfigurationFile(new Yaml(listsOnOneLine, options).dump(sections), notes);
  }

  /** Returns one line for each setting or list item of an object's description. */
  static Set<String> lines(Object description) {
    Set<String> lines = new LinkedHashSet<>();
    if (description instanceof List<?> items) {
      items.forEach(
          item -> lines.add(item instanceof String text ? text : String.join(", ", lines(item))));
    } else if (description instanceof Map<?, ?> settings) {
      settings.forEach((key, value) -> {
        if (value instanceof Map) {
          lines(value).forEach(line -> lines.add(key + "." + line));
        } else {
          lines.add(key + ": " + value);
        }
      });
    }
    return lines;
  }
}
