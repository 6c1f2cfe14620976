package io.escrowmq.spi.protocol.quotas;

import io.escrowmq.spi.storage.Internal;
import java.util.Locale;

/**
 * The user or topic to which a quota applies.
 *
 * @param name empty for the default, which applies to each user or topic separately
 */
@Internal
public record QuotaEntity(Type type, String name) implements Comparable<QuotaEntity> {

  /** The type of an entity. */
  public enum Type {
    USER,
    TOPIC;

    /** Returns {@code user} or {@code topic}. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns the entity of a user. */
  public static QuotaEntity user(String name) {
    return new QuotaEntity(Type.USER, name);
  }

  /** Returns the entity of a topic. */
  public static QuotaEntity topic(String name) {
    return new QuotaEntity(Type.TOPIC, name);
  }

  /** Returns the default for all entities of a type. */
  public static QuotaEntity defaultOf(Type type) {
    return new QuotaEntity(type, "");
  }

  /** Whether this is the default for all entities of its type. */
  public boolean isDefault() {
    return name.isEmpty();
  }

  /**
   * Returns the name as it appears in error messages and audit records: {@code user ann} or {@code
   * default user}.
   */
  public String text() {
    return isDefault() ? "default " + type.label() : type.label() + " " + name;
  }

  @Override
  public int compareTo(QuotaEntity other) {
    return type == other.type ? name.compareTo(other.name) : type.compareTo(other.type);
  }
}
