package io.escrowmq.storage.raft.remote;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.raft.format.ClusterFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the shards that this server lacks for one backup. All snapshots are taken before the
 * first one is fetched, so that the shards' moments are as close as those of local replicas.
 * Single-use and blocking.
 */
public final class BackupCopyFetcher implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(BackupCopyFetcher.class);

  private static final Duration BEGIN_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration KEEP_INTERVAL = BackupCopySource.IDLE_TIMEOUT.dividedBy(5);

  /** Small, because heartbeats share the connection. */
  private static final int PART_BYTES = 512 << 10;

  /** Syncing a whole file at once would stall other syncs on the same disk. */
  private static final int SYNC_BYTES = 8 << 20;

  /** A store on the same disk rejects messages before the disk is completely full. */
  private static final int RESERVE_DIVISOR = 10;

  private final ReplicaClient.Peers peers;
  private final Disk disk;
  private final String self;
  private final Deque<RemoteCopy> pending = new ArrayDeque<>();
  private long keptNanos;
  private long doneBytes;
  private long totalBytes;

  /** A snapshot on another member, and its relative path in the backup. */
  private record RemoteCopy(int shard, Endpoint member, BackupCopy copy, Path name) {}

  public BackupCopyFetcher(ReplicaClient.Peers peers, Disk disk) {
    this.peers = peers;
    this.disk = disk;
    this.self = peers.self().toString();
    this.keptNanos = peers.clock().nanos();
  }

  /**
   * Lets a replica take a snapshot with all acknowledged writes.
   *
   * @param name the relative path of the shard's store
   */
  public void begin(ReplicaClient client, Path name) {
    var call = new ReplicaCall.BeginBackup(self, ClusterFormat.LOG_FORMAT).to(client.shard());
    RemoteCopy begun =
        client.first(member ->
            new RemoteCopy(
                client.shard(),
                member,
                BackupCopy.decode(peers.transport().request(member, call, BEGIN_TIMEOUT)),
                name));
    pending.add(begun);
    totalBytes += begun.copy().sizeBytes();
  }

  /** Fetches and syncs all snapshots, and returns their immutable files. */
  public Set<Path> fetch(Path directory, Snapshots.FetchProgress progress) throws IOException {
    Set<Path> immutable = new HashSet<>();
    if (!pending.isEmpty()) {
      Files.createDirectories(directory);
      requireSpace(directory);
    }
    while (!pending.isEmpty()) {
      RemoteCopy source = pending.getFirst();
      Path store = directory.resolve(source.name()).normalize();
      for (BackupCopy.File file : source.copy().files()) {
        Path target = store.resolve(file.name()).normalize();
        if (!target.startsWith(store)) {
          throw new IOException(source.member() + " listed a file outside its copy: " + file);
        }
        Files.createDirectories(target.getParent());
        fetch(source, file, target, progress);
        if (file.immutable()) {
          immutable.add(directory.resolve(source.name()).resolve(file.name()));
        }
      }
      end(pending.removeFirst());
    }
    return immutable;
  }

  private void requireSpace(Path directory) throws IOException {
    long usable = disk.usableBytes(directory);
    long reserve = disk.totalBytes(directory) / RESERVE_DIVISOR;
    if (usable - reserve < totalBytes) {
      throw new StorageException.Full(
          "the shards of other servers need %s bytes, and a tenth of the disk must stay free, but %s has only %s bytes free"
              .formatted(totalBytes, directory, usable));
    }
  }

  private void fetch(
      RemoteCopy source, BackupCopy.File file, Path target, Snapshots.FetchProgress progress)
      throws IOException {
    long size = file.sizeBytes();
    try (FileChannel out =
        FileChannel.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (long offset = 0; offset < size; offset += PART_BYTES) {
        keepPending();
        int length = (int) Math.min(PART_BYTES, size - offset);
        var call =
            new ReplicaCall.ReadBackup(self, source.copy().id(), file.name(), offset, length);
        write(out, request(source, call), offset);
        if ((offset + PART_BYTES) % SYNC_BYTES == 0) {
          out.force(false);
        }
        doneBytes += length;
        progress.onFetched(doneBytes, totalBytes);
      }
      if (out.size() < size) {
        write(out, new byte[1], size - 1); // the gap reads as zeros, and takes no space
      }
      out.force(true);
    }
  }

  private static void write(FileChannel out, byte[] bytes, long offset) throws IOException {
    ByteBuffer part = ByteBuffer.wrap(bytes);
    while (part.hasRemaining()) {
      int _ = out.write(part, offset + part.position());
    }
  }

  private void keepPending() {
    if (peers.clock().nanos() - keptNanos >= KEEP_INTERVAL.toNanos()) {
      keptNanos = peers.clock().nanos();
      for (RemoteCopy source : pending) {
        byte[] _ = request(source, new ReplicaCall.KeepBackup(self, source.copy().id()));
      }
    }
  }

  /** No other replica can continue, because its snapshot would be much later than the others. */
  private byte[] request(RemoteCopy source, ReplicaCall call) {
    try {
      return peers.transport().request(source.member(), call.to(source.shard()), REQUEST_TIMEOUT);
    } catch (IOException e) {
      throw StorageException.retriable(
          "shard " + source.shard() + " could not be fetched: " + e.getMessage(),
          "Make another backup, and restart no server while it runs.");
    }
  }

  private void end(RemoteCopy source) {
    try {
      var call = new ReplicaCall.EndBackup(self, source.copy().id()).to(source.shard());
      byte[] _ = peers.transport().request(source.member(), call, REQUEST_TIMEOUT);
    } catch (IOException e) {
      log.info("the copy of shard {} stays until it expires: {}", source.shard(), e.getMessage());
    }
  }

  /** Releases the snapshots that were not fetched. */
  @Override
  public void close() {
    while (!pending.isEmpty()) {
      end(pending.removeFirst());
    }
  }
}
