package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.remote.LocalReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The store of an open member that has the whole shard, and receives its new writes. */
record CompleteReplica(int shard, ShardMember member, ReplicaStore store) implements LocalReplica {

  private static final Duration READ_INDEX_TIMEOUT = Duration.ofSeconds(10);

  /** Returns empty if a row that the member lacks could mislead a reader. */
  static Optional<LocalReplica> of(ShardGroup group, Endpoint self) {
    return group
        .member()
        .filter(open -> open.leads() || (group.isVoter() && isFollowing(group, open, self)))
        .map(open -> new CompleteReplica(group.settings().shard(), open, open.store()));
  }

  /**
   * The source of a move stops receiving writes before the map says so. A voter's store is empty
   * after it was found damaged.
   */
  private static boolean isFollowing(ShardGroup group, ShardMember open, Endpoint self) {
    boolean isStandby = group.settings().list().isStandby(self);
    return open.end() > 0
        && group
            .settings()
            .placement()
            .filter(it -> isStandby || it.voters().contains(self.toString()))
            .isPresent();
  }

  @Override
  public Tables tables() {
    return store.reads().tables();
  }

  @Override
  public long visibleEnd() {
    return store.visibleEnd();
  }

  @Override
  public long end() {
    return store.end();
  }

  @Override
  public Set<Path> snapshot(Path directory) throws IOException {
    awaitNewest();
    return member.store().snapshots().write(directory);
  }

  /** Asks the leader for its commit index, and waits until this member has applied that entry. */
  private void awaitNewest() {
    CompletableFuture<Status> newest = new CompletableFuture<>();
    member.readIndex(
        new ReadIndexClosure() {
          @Override
          public void run(Status status, long index, byte[] context) {
            newest.complete(status);
          }
        });
    Status status =
        newest
            .completeOnTimeout(
                new Status(RaftError.ETIMEDOUT, "no response"),
                READ_INDEX_TIMEOUT.toMillis(),
                TimeUnit.MILLISECONDS)
            .join();
    if (!status.isOk()) {
      throw StorageException.retriable(
          "shard-" + shard + " has no leader that confirms the commit index: " + status,
          "Wait until './mq cluster status' reports no problems, and try again.");
    }
  }
}
