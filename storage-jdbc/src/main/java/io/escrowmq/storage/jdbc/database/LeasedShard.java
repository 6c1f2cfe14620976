package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import java.sql.SQLException;
import org.jdbi.v3.core.Handle;

/**
 * A shard of a shared database: its schema, the schema of the tables that all servers share, and
 * the lease under which this server uses the shard.
 */
public record LeasedShard(String schema, String cluster, ShardLease lease) {

  void require(Handle handle, String quotedCluster) throws SQLException {
    String select =
        "select 1 from " + quotedCluster + ".mq_lease where shard = ? and server = ? and epoch = ?";
    if (handle
        .select(select, lease.shard(), lease.server(), lease.epoch())
        .mapTo(int.class)
        .findFirst()
        .isEmpty()) {
      throw new StoreTakenOverException(
          "lease " + lease.epoch() + " of shard " + lease.shard() + " is no longer valid");
    }
  }
}
