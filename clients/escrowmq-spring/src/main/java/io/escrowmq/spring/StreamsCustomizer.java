package io.escrowmq.spring;

import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Topology;

/**
 * A bean that gives topologies settings of their own. Each is asked about every topology, in its
 * {@code @Order}, after the settings of the application have been applied.
 */
@FunctionalInterface
public interface StreamsCustomizer {
  /** Called before the topology starts. */
  void customize(Topology topology, Streams.Builder settings);
}
