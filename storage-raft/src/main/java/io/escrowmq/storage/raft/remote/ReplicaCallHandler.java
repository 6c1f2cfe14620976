package io.escrowmq.storage.raft.remote;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.RowPage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Answers other servers' reads of this server's complete replicas. Thread-safe; blocks. */
public record ReplicaCallHandler(
    LocalReplica.Lookup replicas, BackupCopySource backups, TimeSource clock) {

  /** A healthy replica trails the caller's earlier reads only for a moment. */
  private static final int MAX_CATCH_UP_POLLS = 50;

  private static final Duration CATCH_UP_POLL_INTERVAL = Duration.ofMillis(1);

  public byte[] handle(MemberCall.ReplicaRead call) throws IOException {
    int shard = call.shard();
    return switch (call) {
      case MemberCall.ReadRows read -> RowPage.of(replica(shard).tables(), read).encode();
      case MemberCall.ListTables _ -> RowPage.ofNames(replica(shard).tables()).encode();
      case MemberCall.ToReplica request -> handle(shard, ReplicaCall.of(request));
    };
  }

  private byte[] handle(int shard, ReplicaCall call) throws IOException {
    return switch (call) {
      case ReplicaCall.Read read -> read(shard, read);
      case ReplicaCall.BeginBackup(String caller, _) ->
          backups.begin(caller, shard, replica(shard)).encode();
      case ReplicaCall.ReadBackup read -> backups.read(shard, read);
      case ReplicaCall.KeepBackup(String caller, long copy) -> {
        backups.keep(caller, shard, copy);
        yield new byte[0];
      }
      case ReplicaCall.EndBackup(String caller, long copy) -> {
        backups.end(caller, shard, copy);
        yield new byte[0];
      }
    };
  }

  private byte[] read(int shard, ReplicaCall.Read read) throws IOException {
    LocalReplica replica = replica(shard);
    for (int polls = 0; replica.visibleEnd() < read.position(); polls++) {
      if (polls == MAX_CATCH_UP_POLLS || !clock.sleep(CATCH_UP_POLL_INTERVAL)) {
        throw new IOException("its replica of shard " + shard + " lags behind an earlier read");
      }
    }
    Tables tables = replica.tables();
    RowPage page =
        switch (read.query()) {
          case ReplicaCall.Get(String table, List<Bytes> keys) -> RowPage.of(tables, table, keys);
          case ReplicaCall.Scan(String table, Bytes prefix, Bytes after, int limit) ->
              RowPage.of(tables, new MemberCall.ReadRows(shard, table, prefix, after, limit));
          case ReplicaCall.Names() -> RowPage.ofNames(tables);
        };
    return new ByteWriter().int64(replica.end()).raw(page.encode()).toArray();
  }

  private LocalReplica replica(int shard) throws IOException {
    return replicas
        .find(shard)
        .orElseThrow(() -> new IOException("it has no complete replica of shard " + shard));
  }
}
