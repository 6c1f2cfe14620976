package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.raft.library.FolderTree;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.members.MemberState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * The servers of a sharded store in this process, without brokers. While a test awaits a condition,
 * this class acquires and releases shards, as a real server's background task does.
 */
final class TestServers implements AutoCloseable {

  static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Duration LEASE = Duration.ofSeconds(10);

  private final Path folder;
  private final int shards;
  private final Map<Endpoint, RaftCluster> running = new ConcurrentHashMap<>();
  private final Map<Integer, ShardLease> leases = new HashMap<>();

  private final UnaryOperator<StorageSettings> store;

  TestServers(Path folder, int shards) {
    this(folder, shards, UnaryOperator.identity());
  }

  /** {@code store} changes the settings of every server. */
  TestServers(Path folder, int shards, UnaryOperator<StorageSettings> store) {
    this.store = store;
    this.folder = folder;
    this.shards = shards;
  }

  /** Starts a server whose settings name these members. */
  RaftCluster start(Endpoint address, List<Endpoint> configured) {
    return start(address, configured, Map.of());
  }

  /** Starts a server with additional options. */
  RaftCluster start(Endpoint address, List<Endpoint> configured, Map<String, String> more) {
    return start(address, configured, more, StorageContext.system());
  }

  /** Starts a server on a test's disk. */
  RaftCluster start(
      Endpoint address,
      List<Endpoint> configured,
      Map<String, String> more,
      StorageContext context) {
    Map<String, String> options = new HashMap<>(SmallStores.OPTIONS);
    options.putAll(more);
    options.put(
        "members", configured.stream().map(Endpoint::toString).collect(Collectors.joining(",")));
    options.put("address", address.toString());
    options.put("election-timeout", "2000");
    StorageSettings settings = StorageSettings.defaults(folderOf(address)).withOptions(options);
    RaftCluster server = RaftCluster.open(store.apply(settings), context, shards);
    server.register().announce(new ServerState(name(address), "", "", true), LEASE);
    running.put(address, server);
    return server;
  }

  /** Starts all members with the same settings, in turn in the zones {@code z0} to {@code z2}. */
  void startInZones(List<Endpoint> members) {
    for (int i = 0; i < members.size(); i++) {
      start(members.get(i), members, Map.of("zone", "z" + i % 3));
    }
  }

  /** The newest member list that a running server has. */
  VersionedList list() {
    return running.values().stream()
        .map(server -> server.list().current())
        .max(Comparator.comparingLong(VersionedList::version))
        .orElseThrow();
  }

  /** The number of shards, which rises when the map gets more. */
  int shardCount() {
    return list().shards(shards);
  }

  /** Commits a change of the list or its map, and repeats it if the list changed meanwhile. */
  VersionedList commit(UnaryOperator<VersionedList> change) {
    return await(
        "a committed member list",
        () -> {
          RaftCluster leader = server(awaitServing(0));
          VersionedList before = leader.list().current();
          try {
            return leader.committer().commit(before, change.apply(before));
          } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.RETRIABLE) {
              throw e;
            }
            return null;
          }
        });
  }

  /** Whether a server has files of a shard. */
  boolean hasFiles(Endpoint address, int shard) {
    return Files.exists(folderOf(address).resolve("shard-" + shard));
  }

  Path folderOf(Endpoint address) {
    return folder.resolve(Integer.toString(address.getPort()));
  }

  static String name(Endpoint address) {
    return "server-" + address.getPort();
  }

  void stop(Endpoint address) {
    RaftCluster stopped = running.remove(address);
    if (stopped != null) {
      stopped.close();
    }
  }

  /** Deletes all data of a stopped server. */
  void loseDisk(Endpoint address) throws IOException {
    FolderTree.delete(folderOf(address));
  }

  RaftCluster server(Endpoint address) {
    return Objects.requireNonNull(running.get(address), address + " is stopped");
  }

  /** Lets each server acquire and release shards once. */
  private void keep() {
    running.forEach((address, server) -> {
      for (int shard = 0; shard < server.leases().shards().size(); shard++) {
        server.leases().acquire(shard, name(address), LEASE).ifPresent(this::take);
        ShardLease lease = leases.get(shard);
        if (lease != null
            && lease.server().equals(name(address))
            && server.isWantedElsewhere(shard, false)) {
          server.leases().release(lease);
        }
      }
    });
  }

  private void take(ShardLease lease) {
    leases.put(lease.shard(), lease);
  }

  /** The server that serves a shard. */
  Endpoint awaitServing(int shard) {
    return await(
        "a server for shard " + shard,
        () ->
            running.entrySet().stream()
                .filter(it -> {
                  ShardLease lease = leases.get(shard);
                  return lease != null
                      && lease.server().equals(name(it.getKey()))
                      && it.getValue().leases().renew(lease, "here", LEASE);
                })
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null));
  }

  /** The store of a shard, on the server that serves it. */
  Storage storage(int shard) {
    return server(awaitServing(shard)).open(Objects.requireNonNull(leases.get(shard)));
  }

  /** The epoch in which a shard is served. */
  long epoch(int shard) {
    return Objects.requireNonNull(leases.get(shard)).epoch();
  }

  /** Where a server's log of each shard ends. */
  List<Long> ends(Endpoint address) {
    return ((LeaderLeases) server(address).leases())
        .shardStatuses().stream().map(MemberState.ShardStatus::end).toList();
  }

  /** Writes a message to each shard, and retries until it is committed. */
  void write() {
    for (int shard = 0; shard < shardCount(); shard++) {
      int each = shard;
      boolean _ =
          await(
              "a message in shard " + each,
              () -> write(each, server(awaitServing(each))) ? true : null);
    }
  }

  /** Writes so many messages of this size to a shard, one right after the other. */
  void write(int shard, int messages, int bytes) {
    RaftCluster server = server(awaitServing(shard));
    for (int i = 0; i < messages; i++) {
      Mutation message = new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, bytes));
      var _ =
          server
              .open(Objects.requireNonNull(leases.get(shard)))
              .write(WriteBatch.of(message))
              .toCompletableFuture()
              .orTimeout(TestGroup.AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
              .join();
    }
  }

  /**
   * Writes a message to a shard if a server serves it, and returns whether the write was committed.
   */
  boolean tryToWrite(int shard) throws Exception {
    ShardLease lease = leases.get(shard);
    for (RaftCluster server : running.values()) {
      if (lease != null && server.leases().renew(lease, "here", LEASE)) {
        return write(shard, server);
      }
    }
    return false;
  }

  /** How many messages a shard has. */
  long messages(int shard) {
    return await(
        "shard " + shard + " to be read",
        () -> {
          try {
            ShardLease lease = Objects.requireNonNull(leases.get(shard));
            return server(awaitServing(shard)).open(lease).log().bounds(QUEUE).max();
          } catch (StorageException e) {
            return null;
          }
        });
  }

  private boolean write(int shard, RaftCluster server) throws Exception {
    Mutation message = new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, 1000));
    try {
      var _ =
          server
              .open(Objects.requireNonNull(leases.get(shard)))
              .write(WriteBatch.of(message))
              .toCompletableFuture()
              .get(30, TimeUnit.SECONDS);
      return true;
    } catch (StorageException e) {
      return false;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StorageException) {
        return false;
      }
      throw e;
    }
  }

  /** Awaits a condition, and meanwhile lets the servers acquire and release shards. */
  <T> T await(String wish, TestGroup.Wish<T> look) {
    try {
      return Awaitility.await(wish)
          .atMost(TestGroup.AWAIT_TIMEOUT)
          .pollInterval(Duration.ofMillis(50))
          .until(
              () -> {
                keep();
                return look.look();
              },
              Objects::nonNull);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage() + "\n" + describe(), e);
    }
  }

  private String describe() {
    return running.values().stream().map(RaftCluster::describe).collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    List.copyOf(running.keySet()).forEach(this::stop);
  }
}
