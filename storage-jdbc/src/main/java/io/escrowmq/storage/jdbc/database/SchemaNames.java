package io.escrowmq.storage.jdbc.database;

import java.util.regex.Pattern;

/** Builds and quotes schema names for statements. */
public final class SchemaNames {

  private static final Pattern PLAIN = Pattern.compile("[A-Za-z_][A-Za-z0-9_$-]{0,50}");

  private SchemaNames() {}

  /** Returns the schema of a shard, which is a sibling of the schema that all servers share. */
  public static String ofShard(String cluster, int shard) {
    return cluster + "_" + shard;
  }

  /** Whether {@link #quoted} accepts the name. */
  public static boolean isPlain(String name) {
    return PLAIN.matcher(name).matches();
  }

  /**
   * Returns the name in double quotes. Rejects a name that is longer than 51 characters or is not
   * an ASCII letter or underscore followed by letters, digits, {@code _}, {@code $} or {@code -}.
   */
  public static String quoted(String name) {
    if (!isPlain(name)) {
      throw new IllegalArgumentException(
          "the schema name '"
              + name
              + "' cannot be used: use at most 51 letters, digits, _, $ and -");
    }
    return '"' + name + '"';
  }
}
