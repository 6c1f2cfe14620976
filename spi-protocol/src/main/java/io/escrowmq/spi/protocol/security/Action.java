package io.escrowmq.spi.protocol.security;

import java.util.Arrays;
import java.util.Optional;

/** An action on a resource. */
public enum Action {
  PUB("Pub"),
  SUB("Sub"),
  CREATE("Create"),
  UPDATE("Update"),
  DELETE("Delete"),
  GET("Get"),
  LIST("List"),
  /** In an entry, stands for all other actions. */
  ALL("All");

  private final String label;

  Action(String label) {
    this.label = label;
  }

  /** Returns the name that operators use. */
  public String label() {
    return label;
  }

  /** Returns the action with this label, ignoring case. */
  public static Optional<Action> of(String label) {
    return Arrays.stream(values()).filter(it -> it.label.equalsIgnoreCase(label)).findFirst();
  }
}
