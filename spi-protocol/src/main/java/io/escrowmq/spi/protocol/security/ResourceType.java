package io.escrowmq.spi.protocol.security;

import java.util.Arrays;
import java.util.Optional;

/** The types of protected resources. */
public enum ResourceType {
  /** The server as a whole: its configuration, its statistics and all listings. */
  CLUSTER("Cluster"),
  TOPIC("Topic"),
  /** A consumer group, including its retry topic. */
  GROUP("Group");

  private final String label;

  ResourceType(String label) {
    this.label = label;
  }

  /** Returns the name that operators use. */
  public String label() {
    return label;
  }

  /** Returns the type with this label, ignoring case. */
  public static Optional<ResourceType> of(String label) {
    return Arrays.stream(values()).filter(it -> it.label.equalsIgnoreCase(label)).findFirst();
  }
}
