package io.escrowmq.storage.raft.members;

import static io.escrowmq.storage.raft.placement.ShardMap.NO_CLUSTER;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.StoreMembers.Warning;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import io.escrowmq.storage.raft.library.MemberRandomness;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardMapCodec;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether another server belongs to this server's cluster. Versions of different clusters'
 * lists must never be compared, because a foreign map would make members delete their replicas. A
 * cluster gets an id with its first shard map, and every member records the id before that map
 * exists. Thread-safe.
 */
public final class ClusterIdentity {

  /** The file with the recorded id, beside the member list. */
  public static final String FILE = "cluster-id";

  private static final Logger log = LoggerFactory.getLogger(ClusterIdentity.class);
  private static final Pattern REPLICA_FOLDER = Pattern.compile("shard-[0-9]{1,9}");
  private static final String RAFT_STATE = "agreement";

  private final Optional<Path> directory;
  private final Supplier<VersionedList> list;

  /** The addresses whose last response came from another cluster. */
  private final Set<String> foreign = ConcurrentHashMap.newKeySet();

  private volatile long recorded;

  ClusterIdentity(Optional<Path> directory, Supplier<VersionedList> list) {
    this.directory = directory;
    this.list = list;
    this.recorded = directory.map(it -> read(it.resolve(FILE))).orElse(NO_CLUSTER);
  }

  private static long read(Path file) {
    try {
      return Files.exists(file)
          ? HexFormat.fromHexDigitsToLong(Files.readString(file).strip())
          : NO_CLUSTER;
    } catch (IOException | IllegalArgumentException e) {
      log.warn("{} cannot be read; only the shard map identifies the cluster", file, e);
      return NO_CLUSTER;
    }
  }

  /** Returns the id in the map, or else the recorded id, or {@link ShardMap#NO_CLUSTER}. */
  public long id() {
    return list.get().recordedMap().map(ShardMap::clusterId).orElse(recorded);
  }

  /** Returns the id for the next map. A repeated attempt at a first map keeps the recorded id. */
  public long idOrNew() {
    long id = id();
    return id == NO_CLUSTER ? MemberRandomness.id() : id;
  }

  /** Durably records the id of the map that this server is about to get. */
  synchronized void record(long id) throws IOException {
    if (id != recorded && directory.isPresent()) {
      AtomicFileWriter.write(directory.get().resolve(FILE), ShardMapCodec.formatId(id));
    }
    recorded = id;
  }

  /**
   * Whether another server belongs to another cluster. If either server has a map, the ids decide.
   * Addresses decide where an id cannot: between lists without a map, and on a server that has
   * neither a map nor a current replica, as after the loss of its disk.
   */
  public boolean isForeign(Endpoint self, MemberState other) {
    VersionedList own = list.get();
    boolean hasIds =
        own.recordedMap().isPresent()
            || (other.members().recordedMap().isPresent() && hasCurrentReplicas(other.members()));
    return hasIds ? other.clusterId() != id() : !sharesServers(self, own, other);
  }

  /**
   * The newer list of a server that is on neither list may predate a restore, which starts again
   * with version 0.
   */
  private static boolean sharesServers(Endpoint self, VersionedList own, MemberState other) {
    VersionedList theirs = other.members();
    List<Endpoint> servers = theirs.all();
    boolean overlaps = servers.contains(self) || !Collections.disjoint(servers, own.all());
    return overlaps
        && (theirs.version() <= own.version()
            || own.lists(other.member())
            || theirs.lists(other.member()));
  }

  private boolean hasCurrentReplicas(VersionedList theirs) {
    if (directory.filter(Files::exists).isEmpty()) {
      return false;
    }
    try (DirectoryStream<Path> replicas =
        Files.newDirectoryStream(
            directory.orElseThrow(),
            it ->
                REPLICA_FOLDER.matcher(it.getFileName().toString()).matches()
                    && !isObsolete(it, theirs))) {
      return replicas.iterator().hasNext();
    } catch (IOException e) {
      log.warn("{} cannot be listed, and is assumed to have replicas", directory.orElseThrow(), e);
      return true;
    }
  }

  /**
   * Whether a rescue has replaced the replica, which is then set aside and never deleted. The
   * survivor could not announce its first map to the lost members. A restored store has not run.
   */
  private boolean isObsolete(Path replica, VersionedList theirs) {
    int shard = Integer.parseInt(replica.getFileName().toString().replace("shard-", ""));
    return theirs.generation(shard) > list.get().generation(shard)
        && Files.exists(replica.resolve(RAFT_STATE));
  }

  /** Records that the server at a member's address has responded as one of another cluster. */
  public void refuse(String member) {
    if (foreign.add(member)) {
      Warning refusal = refusal(member);
      log.error("{}. {}", refusal.text(), refusal.remedy());
    }
  }

  /** Records a heartbeat from a server of this cluster. */
  void accept(String member) {
    if (foreign.remove(member)) {
      log.info("the server at {} belongs to this cluster again", member);
    }
  }

  /** Whether this server exchanges no votes and entries with the address. Does not block. */
  boolean isRefused(String member) {
    return foreign.contains(member);
  }

  /** Returns the cause and the remedy for a refused address. */
  public static Warning refusal(String member) {
    return new Warning(
        "member %s is refused: the server at that address belongs to another cluster, or has data from the other side of a restore"
            .formatted(member),
        "If the address has been given to another cluster, run './mq cluster member delete %s'."
                .formatted(member)
            + " Otherwise stop the server that has the outdated data, move the folder raft in its"
            + " data directory away, and start it again.");
  }
}
