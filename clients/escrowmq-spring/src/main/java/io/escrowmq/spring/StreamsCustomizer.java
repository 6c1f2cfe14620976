package io.escrowmq.spring;

import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Topology;

/**
 * A bean that customizes the settings of topologies. Each customizer is called for every topology,
 * in its {@code @Order}, after the application's settings have been applied.
 */
@FunctionalInterface
public interface StreamsCustomizer {
  /** Called before the topology starts. */
  void customize(Topology topology, Streams.Builder settings);
}
