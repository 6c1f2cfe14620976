package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.ShardReplicas.Role;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.raft.placement.ReplicaMove;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * Five servers with a shard map, of which the first three store all shards at first. The last shard
 * is the one that moves; it is written while a test waits, and recounted afterwards.
 */
final class MovingCluster implements AutoCloseable {

  static final int BYTES_PER_SECOND = 256 << 10;
  private static final QueueId NUMBERS = new QueueId("numbers", 0);

  final TestServers servers;
  final List<Endpoint> members = FreePorts.find(5);
  final int shard;
  private final Map<String, String> options;
  private final List<Integer> acknowledged = new ArrayList<>();
  private int sent;

  MovingCluster(Path folder, int shard, long checkpointBytes) {
    this(folder, shard, checkpointBytes, UnaryOperator.identity());
  }

  MovingCluster(
      Path folder, int shard, long checkpointBytes, UnaryOperator<StorageSettings> store) {
    this.servers = new TestServers(folder, shard + 1, store);
    this.shard = shard;
    this.options =
        Map.of(
            "move-bytes-per-second", Integer.toString(BYTES_PER_SECOND),
            "checkpoint-log-bytes", Long.toString(checkpointBytes));
  }

  /** Starts the servers, and writes a log whose copy takes the given time. */
  void startWithBacklog(int seconds) {
    List<Endpoint> first = members.subList(0, 3);
    first.forEach(member -> servers.start(member, first, options));
    servers.write();
    members.subList(3, 5).forEach(this::start);
    ShardMap map = TestMaps.everywhere(names(first), Map.of(), shard + 1);
    var _ = servers.commit(list -> list.withMembers(members).withMap(map));
    servers.write(shard, 16 * seconds, BYTES_PER_SECOND / 16);
  }

  void start(Endpoint member) {
    servers.start(member, members, options);
  }

  /** Restarts a member on a test's disk. */
  void restart(Endpoint member, Disk disk) {
    servers.stop(member);
    servers.start(member, members, options, new StorageContext(TimeSource.system(), disk));
  }

  static List<String> names(List<Endpoint> members) {
    return members.stream().map(Endpoint::toString).toList();
  }

  ShardPlacement placement() {
    return servers.list().placement(shard).orElseThrow();
  }

  List<Endpoint> replicas() {
    List<String> replicas = placement().replicas();
    return members.stream().filter(member -> replicas.contains(member.toString())).toList();
  }

  Endpoint leader() {
    return servers.awaitServing(shard);
  }

  Endpoint follower() {
    Endpoint leader = leader();
    return replicas().stream().filter(member -> !member.equals(leader)).findFirst().orElseThrow();
  }

  /** Returns a member without a replica. */
  Endpoint spare() {
    List<Endpoint> replicas = replicas();
    return members.stream().filter(member -> !replicas.contains(member)).findFirst().orElseThrow();
  }

  void change(UnaryOperator<ShardPlacement> change) {
    var _ =
        servers.commit(list -> {
          ShardMap map = list.recordedMap().orElseThrow();
          return list.withMap(map.with(shard, change.apply(map.shard(shard))));
        });
  }

  void move(Endpoint from, Endpoint to) {
    change(it -> it.withMoves(List.of(new ReplicaMove(from.toString(), to.toString()))));
  }

  /** Writes to the shard until the condition holds. */
  void await(String wish, BooleanSupplier condition) {
    boolean _ =
        servers.await(
            wish,
            () -> {
              if (condition.getAsBoolean()) {
                return true;
              }
              write();
              return null;
            });
  }

  void awaitPartialCopy(Endpoint target) {
    await("a part of the copy", () -> sizeBytes(target) > 0);
  }

  long sizeBytes(Endpoint member) {
    return ((LeaderLeases) servers.server(member).leases()).shardStatuses().get(shard).sizeBytes();
  }

  void awaitDeletion(Endpoint member) {
    await(member + " to delete its replica", () -> !servers.hasFiles(member, shard));
  }

  /** Waits until no move is left, and the map's replicas are the voters. */
  void awaitSettled() {
    await(
        "the voters of the map",
        () -> {
          ShardPlacement now = placement();
          return now.moves().isEmpty()
              && voters().equals(now.replicas().stream().sorted().toList());
        });
  }

  private List<String> voters() {
    return servers.server(leader()).replicas().get(shard).replicas().stream()
        .filter(replica -> replica.role() == Role.LEADER || replica.role() == Role.FOLLOWER)
        .map(ShardReplicas.Replica::member)
        .sorted()
        .toList();
  }

  private void write() throws InterruptedException, TimeoutException {
    int number = sent++;
    Message message = SampleMessages.message(NUMBERS, Integer.toString(number));
    try {
      var _ =
          servers
              .storage(shard)
              .write(WriteBatch.of(new Mutation.Append(NUMBERS, message)))
              .toCompletableFuture()
              .get(30, TimeUnit.SECONDS);
      acknowledged.add(number);
    } catch (StorageException | ExecutionException e) {
      assertThat(e instanceof ExecutionException ? e.getCause() : e)
          .isInstanceOf(StorageException.class);
    }
  }

  /** Checks that each given member has every acknowledged message, once and in order. */
  void recount(List<Endpoint> replicas) {
    int before = acknowledged.size();
    await("one more message", () -> acknowledged.size() > before);
    for (Endpoint replica : replicas) {
      List<Integer> stored =
          servers.await(
              replica + " to have the last message",
              () -> {
                List<Integer> numbers = numbers(replica);
                return numbers.contains(acknowledged.getLast()) ? numbers : null;
              });
      assertThat(stored).containsAll(acknowledged).doesNotHaveDuplicates().isSorted();
    }
  }

  private List<Integer> numbers(Endpoint replica) {
    List<Integer> numbers = new ArrayList<>();
    servers
        .server(replica)
        .groups()
        .get(shard)
        .flatMap(ShardGroup::member)
        .ifPresent(open -> {
          MessageLog log = open.store().reads().log();
          long offset = log.bounds(NUMBERS).min();
          while (offset < log.bounds(NUMBERS).max()) {
            try (MessageBatch batch = log.read(NUMBERS, offset, new ReadLimits(512, 1 << 20))) {
              batch
                  .messages()
                  .forEach(it -> numbers.add(Integer.valueOf(SampleMessages.textOf(it))));
              offset += batch.messages().size();
            }
          }
        });
    return numbers;
  }

  @Override
  public void close() {
    servers.close();
  }
}
