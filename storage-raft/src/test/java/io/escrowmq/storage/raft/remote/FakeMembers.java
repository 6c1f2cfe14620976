package io.escrowmq.storage.raft.remote;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.MemberList;
import io.escrowmq.storage.raft.members.MemberState.LedShard;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** One shard on the members a, b and c, of which b leads, as seen by the member d. */
final class FakeMembers {

  final ManualTimeSource clock = new ManualTimeSource();
  final List<String> asked = new ArrayList<>();
  final Member a;
  final Member b;
  final Member c;
  final Member d;
  private final Map<Endpoint, Member> members = new HashMap<>();
  private final MemberList list;

  FakeMembers(Path folder) {
    a = new Member("a", folder);
    b = new Member("b", folder);
    c = new Member("c", folder);
    d = new Member("d", folder);
    d.complete = false;
    list = new MemberList(List.of(a.address, b.address, c.address, d.address));
    setGeneration(0);
  }

  /** Continues with a list that records no map, as after the rescue of a whole cluster. */
  void rescueWithoutRecordedMap() {
    list.offer(
        new MemberList.VersionedList(
            MemberList.VersionedList.firstVersionOf(101), List.of(b.address)));
  }

  void setGeneration(int generation) {
    var placement =
        new ShardPlacement(
            List.of("a:1", "b:1", "c:1"),
            List.of(),
            ShardPlacement.Stage.WAITING,
            generation,
            ShardPlacement.State.ACTIVE);
    list.offer(list.current().withMap(new ShardMap(Map.of(), Set.of(), List.of(placement))));
  }

  ReplicaClient client() {
    return new ReplicaClient(
        0, new ReplicaClient.Peers(d.address, list, this::ledShards, this::request, clock));
  }

  private Optional<List<LedShard>> ledShards(Endpoint address) {
    List<LedShard> led =
        address.equals(b.address) ? List.of(new LedShard(0, 7, List.of())) : List.of();
    return Optional.of(led).filter(_ -> members.get(address).heard);
  }

  private byte[] request(Endpoint address, MemberCall call, Duration timeout) throws IOException {
    Member member = members.get(address);
    asked.add(address.getIp());
    if (!member.running) {
      clock.advance(timeout);
      throw new IOException("member " + address + " does not respond");
    }
    return new ReplicaCallHandler(member::find, member.backups, TimeSource.system())
        .handle((MemberCall.ReplicaRead) MemberCall.decode(call.encode()));
  }

  /** A replica with one table, whose log grows by one with each row. */
  final class Member implements LocalReplica, Tables {
    final TreeMap<Bytes, TableRow> rows = new TreeMap<>();
    final Map<String, byte[]> files = new TreeMap<>();
    final Path copies;
    final BackupCopySource backups;
    boolean running = true;
    boolean heard = true;
    boolean complete = true;
    private final Endpoint address;

    Member(String name, Path folder) {
      this.address = new Endpoint(name, 1);
      this.copies = folder.resolve(name);
      this.backups = new BackupCopySource(copies, clock);
      members.put(address, this);
    }

    void put(String key, int sizeBytes) {
      rows.put(Bytes.utf8(key), new TableRow(Bytes.utf8(key), Bytes.wrap(new byte[sizeBytes]), 1));
    }

    Optional<LocalReplica> find(int shard) {
      return complete && shard == 0 ? Optional.of(this) : Optional.empty();
    }

    @Override
    public Tables tables() {
      return this;
    }

    @Override
    public long visibleEnd() {
      return rows.size();
    }

    @Override
    public long end() {
      return rows.size();
    }

    @Override
    public Set<Path> snapshot(Path directory) throws IOException {
      Files.createDirectories(directory.resolve("log"));
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        Files.write(directory.resolve(file.getKey()), file.getValue());
      }
      return Set.of(directory.resolve("log/0.seg"));
    }

    @Override
    public Optional<TableRow> get(String table, Bytes key) {
      return Optional.ofNullable(rows.get(key));
    }

    @Override
    public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
      return after.map(it -> rows.tailMap(it, false)).orElse(rows).values().stream()
          .filter(row -> row.key().startsWith(prefix))
          .limit(limit)
          .toList();
    }

    @Override
    public List<String> names() {
      return List.of("t");
    }
  }
}
