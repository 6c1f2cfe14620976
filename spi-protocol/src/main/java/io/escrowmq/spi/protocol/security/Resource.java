package io.escrowmq.spi.protocol.security;

/** A protected resource. */
public record Resource(ResourceType type, String name) {

  private static final String RETRY = "%RETRY%";

  /** A consumer group. */
  public static Resource group(String name) {
    return new Resource(ResourceType.GROUP, name);
  }

  /** A cluster. */
  public static Resource cluster(String name) {
    return new Resource(ResourceType.CLUSTER, name);
  }

  /**
   * Returns the resource for a topic. A retry topic ({@code %RETRY%group}, or {@code
   * %RETRY%group+topic} for a single topic) maps to its group.
   */
  public static Resource topic(String name) {
    if (!name.startsWith(RETRY)) {
      return new Resource(ResourceType.TOPIC, name);
    }
    int plus = name.indexOf('+');
    return group(plus < 0 ? name.substring(RETRY.length()) : name.substring(RETRY.length(), plus));
  }

  /** Returns the form that operators write, for example {@code Topic:orders}. */
  public String text() {
    return type.label() + ":" + name;
  }
}
