package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import io.escrowmq.storage.jdbc.rows.Sql;
import java.sql.SQLException;

/**
 * A part of a shared database: its schema, that of the tables which all servers share, and the
 * lease under which this server works on it.
 */
public record Shard(String schema, String cluster, ShardLease lease) {

  void require(Sql sql, String quotedCluster) throws SQLException {
    String select =
        "select 1 from " + quotedCluster + ".mq_lease where shard = ? and server = ? and epoch = ?";
    if (sql.list(select, row -> lease, lease.shard(), lease.server(), lease.epoch()).isEmpty()) {
      throw new StoreTakenOver(
          "lease " + lease.epoch() + " of shard " + lease.shard() + " is over");
    }
  }
}
