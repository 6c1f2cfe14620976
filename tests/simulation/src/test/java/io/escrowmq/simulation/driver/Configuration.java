package io.escrowmq.simulation.driver;

import io.escrowmq.links.connector.LinkSettings;
import io.escrowmq.links.connector.RemoteServers;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.TopicSettings;
import io.escrowmq.simulation.nodes.Engine;
import io.escrowmq.simulation.nodes.NodeSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * The servers, topics and groups of one run.
 *
 * @param brokers the number of brokers at the central site, each with its own store
 * @param names the number of names of each of these brokers
 * @param up the topics that an edge site copies to the centre
 * @param down the topics that the edge site copies from the centre
 */
public record Configuration(
    Engine engine,
    int brokers,
    int names,
    boolean archive,
    boolean users,
    SortedMap<String, TopicSettings> topics,
    List<GroupSpec> groups,
    List<String> up,
    List<String> down) {
  static final String CENTRE = "centre";
  static final String EDGE = "edge";

  public boolean linked() {
    return !up.isEmpty() || !down.isEmpty();
  }

  /** Returns the brokers of the centre, followed by the edge. */
  public List<NodeSpec> nodes() {
    List<NodeSpec> nodes = new ArrayList<>();
    for (String name : List.of("a", "b", "c").subList(0, brokers)) {
      nodes.add(
          new NodeSpec(
              List.of(name, name + "2").subList(0, names), SiteSettings.DEFAULT, archive, users));
    }
    if (linked()) {
      // The address is never used, because SimulatedLink calls the centre in process.
      RemoteServers centre =
          new RemoteServers(List.of("centre.invalid:1"), EDGE, "", Optional.empty());
      LinkSettings link =
          new LinkSettings(
              CENTRE,
              LinkSettings.Kind.ESCROWMQ,
              centre,
              mappings(up),
              mappings(down),
              0,
              Duration.ZERO);
      nodes.add(
          new NodeSpec(List.of(EDGE), new SiteSettings(EDGE, "", List.of(link)), archive, users));
    }
    return nodes;
  }

  /** Returns the configurations that lack one of this configuration's features. */
  public List<Configuration> simplifications() {
    return Stream.of(
            new Configuration(
                Engine.MEMORY, brokers, names, archive, users, topics, groups, up, down),
            new Configuration(engine, 1, names, archive, users, topics, groups, up, down),
            new Configuration(engine, brokers, 1, archive, users, topics, groups, up, down),
            new Configuration(engine, brokers, names, false, users, topics, groups, up, down),
            new Configuration(engine, brokers, names, archive, false, topics, groups, up, down),
            new Configuration(
                engine, brokers, names, archive, users, topics, groups, List.of(), down),
            new Configuration(
                engine, brokers, names, archive, users, topics, groups, up, List.of()))
        .filter(it -> !it.equals(this))
        .toList();
  }

  static List<TopicMapping> mappings(List<String> topics) {
    return TopicMapping.parseAll(String.join(",", topics));
  }

  @Override
  public String toString() {
    return "%s, brokers=%s, names=%s, archive=%s, users=%s, up=%s, down=%s%n  topics %s%n  groups %s"
        .formatted(engine, brokers, names, archive, users, up, down, topics, groups);
  }
}
