package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.history.CommitMark;
import io.escrowmq.database.store.history.ShardObserver;
import io.escrowmq.storage.jdbc.database.SqlReads;
import java.util.Optional;
import java.util.function.IntFunction;

/** Reads the newest commit of any shard, for the {@link ShardObserver}. */
record JdbcCommitReader(SqlReads reads, IntFunction<String> quotedSchema)
    implements IntFunction<Optional<CommitMark>> {

  @Override
  public Optional<CommitMark> apply(int shard) {
    String select =
        "select last_position, last_version, store_ms from "
            + quotedSchema.apply(shard)
            + ".mq_group order by group_no desc fetch first 1 rows only";
    // Leave out the group number. A database crash may lose commits that had no messages and did
    // not request durability, and that is not a rewind.
    return reads.read(handle ->
        handle
            .select(select)
            .map((row, _) -> new CommitMark(0, row.getLong(1), row.getLong(2), row.getLong(3)))
            .findFirst());
  }
}
