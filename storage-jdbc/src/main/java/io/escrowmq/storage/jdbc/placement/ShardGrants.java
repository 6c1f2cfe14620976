package io.escrowmq.storage.jdbc.placement;

import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.database.SchemaNames;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The grants on a shard's tables, for administrators who create the tables themselves. */
public final class ShardGrants {
  private static final Pattern TABLE =
      Pattern.compile("(?m)^create table (?:if not exists )?(\\w+)");
  private static final Pattern ROLE = Pattern.compile("[\\w$.@%:/-]{1,255}");

  private ShardGrants() {}

  /**
   * Returns the statements that let a role serve a shard.
   *
   * @param schema the schema that the servers' URL names
   * @param role on MySQL and MariaDB, {@code USER} or {@code USER@HOST}
   */
  public static String script(String vendor, String schema, int shard, String role) {
    String grantee = grantee(vendor, role);
    String name = quoted(vendor, SchemaNames.ofShard(schema, shard));
    if (!vendor.startsWith("postgresql")) {
      return "grant select, insert, update, delete on %s.* to %s;\n".formatted(name, grantee);
    }
    String rows =
        """
        grant usage on schema %1$s to %2$s;
        grant select, insert, update, delete on all tables in schema %1$s to %2$s;
        """
            .formatted(name, grantee);
    return vendor.equals("postgresql") ? rows + partitionGrants(name, grantee) : rows;
  }

  /**
   * Returns the statements that let a role serve a new cluster: the grants on the shared tables,
   * and those of each shard.
   */
  public static String clusterScript(String vendor, String schema, int shards, String role) {
    String grantee = grantee(vendor, role);
    String name = quoted(vendor, schema);
    String shared =
        vendor.startsWith("postgresql")
            ? """
            grant usage on schema %1$s to %2$s;
            grant select, insert, update, delete on %1$s.mq_cluster, %1$s.mq_lease, %1$s.mq_server to %2$s;
            """
                .formatted(name, grantee)
            : "grant select, insert, update, delete on %s.* to %s;\n".formatted(name, grantee);
    return IntStream.range(0, shards)
        .mapToObj(shard -> script(vendor, schema, shard, role))
        .collect(Collectors.joining("", shared, ""));
  }

  /**
   * Returns a role as a grant statement names it.
   *
   * @throws IllegalArgumentException if the role has a character that would need escaping
   */
  public static String grantee(String vendor, String role) {
    if (!ROLE.matcher(role).matches()) {
      throw new IllegalArgumentException(
          "the role '" + role + "' cannot be used: use letters, digits and _ $ . @ % : / -");
    }
    return vendor.startsWith("postgresql")
        ? '"' + role + '"'
        : "'" + role.replaceFirst("@(?=[^@]*$)", "'@'") + "'";
  }

  static String quoted(String vendor, String schema) {
    String name = SchemaNames.quoted(schema);
    return vendor.startsWith("postgresql") ? name : name.replace('"', '`');
  }

  private static String partitionGrants(String schema, String grantee) {
    return "-- Retention creates and drops the partitions of the message tables.\n"
        + "grant create on schema %s to %s;\n".formatted(schema, grantee)
        + tables("postgresql")
            .filter(table -> table.startsWith("mq_message"))
            .map(table -> "alter table %s.%s owner to %s;\n".formatted(schema, table, grantee))
            .collect(Collectors.joining());
  }

  /** Returns the tables in which a server changes rows, without their partitions. */
  static List<String> writtenTables(String vendor) {
    return tables(vendor)
        .filter(table -> !table.equals("mq_schema") && !table.endsWith("_b0"))
        .toList();
  }

  private static Stream<String> tables(String vendor) {
    return TABLE.matcher(SchemaManager.script(vendor)).results().map(match -> match.group(1));
  }
}
