package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.MemberList;
import io.escrowmq.storage.raft.members.MemberState;
import io.escrowmq.storage.raft.members.MemberTransport;
import io.escrowmq.storage.raft.remote.BackupCopySource;
import io.escrowmq.storage.raft.remote.LocalReplica;
import io.escrowmq.storage.raft.remote.ReplicaCallHandler;
import io.escrowmq.storage.raft.remote.ReplicaClient;
import io.escrowmq.storage.raft.remote.ShardTables;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives this server the tables and snapshots of all shards, wherever they are stored, and gives the
 * other servers those of its own replicas. Thread-safe.
 */
final class ShardReadService implements AutoCloseable {

  private static final String BACKUP_COPIES = "backup-copies";

  /** A replica that is not open after this time may be filling for hours. */
  private static final Duration OPENING_TIME = Duration.ofSeconds(10);

  private final ReplicaClient.Peers peers;

  private final LocalReplica.Lookup local;
  private final BackupCopySource backups;
  private final ReplicaCallHandler handler;
  private final Snapshots.OfFiles snapshots;
  private final Map<Integer, Tables> tables = new ConcurrentHashMap<>();

  private record GroupLookup(LocalGroups groups, ReplicaClient.Peers peers, long startedNanos)
      implements LocalReplica.Lookup {

    @Override
    public Optional<LocalReplica> find(int shard) {
      return groups.get(shard).flatMap(group -> CompleteReplica.of(group, peers.self()));
    }

    @Override
    public boolean isOpening(int shard) {
      return peers.clock().nanos() - startedNanos < OPENING_TIME.toNanos()
          && peers.list().stores(shard).contains(peers.self())
          && groups
              .get(shard)
              .filter(group -> !group.settings().isWitness() && group.member().isEmpty())
              .isPresent();
    }
  }

  ShardReadService(
      StorageSettings settings,
      Disk disk,
      LocalGroups groups,
      MemberTransport transport,
      MemberHeartbeats heartbeats,
      MemberList list,
      boolean witness) {
    this.peers =
        new ReplicaClient.Peers(
            transport.self(),
            list,
            member -> heartbeats.steady(member, Duration.ZERO).map(MemberState::ledShards),
            transport::request,
            TimeSource.system());

    this.local = new GroupLookup(groups, peers, peers.clock().nanos());
    this.backups = new BackupCopySource(settings.directory().resolve(BACKUP_COPIES), peers.clock());
    this.handler = new ReplicaCallHandler(local, backups, peers.clock());
    this.snapshots =
        witness
            ? ShardReadService::refuseSnapshot
            : new ClusterSnapshots(settings, groups::count, local, peers, disk);
  }

  /** Must precede the opening of the replicas. */
  void start() {
    backups.start();
  }

  /** Returns tables that stay valid when a replica arrives or leaves. */
  Tables tables(int shard) {
    return tables.computeIfAbsent(
        shard, _ -> new ShardTables(new ReplicaClient(shard, peers), local));
  }

  Snapshots.OfFiles snapshots() {
    return snapshots;
  }

  byte[] handle(MemberCall.ReplicaRead call) throws IOException {
    return handler.handle(call);
  }

  private static Set<Path> refuseSnapshot(Path directory) {
    throw StorageException.refused(
        "this server is a witness: it has no messages to put into " + directory,
        "Use a server that has a store; './mq cluster status' lists them.");
  }

  @Override
  public void close() {
    backups.close();
  }
}
