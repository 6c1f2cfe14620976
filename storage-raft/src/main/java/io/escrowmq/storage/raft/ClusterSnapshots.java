package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.error.RaftError;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Takes a snapshot of all shards from this member's replicas in the directory {@code files}. Every
 * member replicates every shard, so this member need not lead any shard. Each shard's leader is
 * first asked for its commit index, and this member applies all entries up to that index.
 */
record ClusterSnapshots(Path files, List<ShardGroup> groups) implements Snapshots.OfFiles {

  private static final Duration READ_INDEX_TIMEOUT = Duration.ofSeconds(10);

  ClusterSnapshots {
    groups = List.copyOf(groups);
  }

  @Override
  public Set<Path> write(Path directory) throws IOException {
    for (ShardGroup group : groups) {
      awaitNewest(group);
    }
    Set<Path> finished = new HashSet<>();
    for (ShardGroup group : groups) {
      Path own = group.settings().store().directory();
      Path store = directory.resolve(files.relativize(own));
      Files.createDirectories(store.getParent());
      finished.addAll(member(group).store().snapshots().write(store));
    }
    return finished;
  }

  private static void awaitNewest(ShardGroup group) {
    CompletableFuture<Status> newest = new CompletableFuture<>();
    member(group)
        .readIndex(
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
          group.settings().group() + " has no leader that confirms the commit index: " + status,
          "Wait until './mq cluster status' reports no problems, and try again.");
    }
  }

  private static ShardMember member(ShardGroup group) {
    return group
        .member()
        .filter(_ -> group.isVoter())
        .orElseThrow(() ->
            StorageException.retriable(
                group.settings().group() + " has no complete replica on this server",
                "Wait until './mq cluster status' reports no problems, or use another server."));
  }
}
