package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreMembers.Warning;
import io.escrowmq.storage.raft.format.ClusterFormat;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardMapCodec;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members that replicate the store, in the order in which they are preferred leaders of shards.
 * The configured list applies until a change is committed in shard 0's log. Heartbeats also carry
 * the newest list, for members that lack that log entry. Heartbeats also tell which member is the
 * witness (a voter without a store), because that is configured only on the witness itself. The
 * list, with its shard map, and the witness are persisted in files. Thread-safe.
 */
public final class MemberList {

  private static final Logger log = LoggerFactory.getLogger(MemberList.class);

  private final Optional<Path> file;
  private final ClusterIdentity identity;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /** The addresses whose last response came from a release before 1.2.0. */
  private final Set<String> outdated = ConcurrentHashMap.newKeySet();

  private volatile VersionedList current;

  /** The address of the member that reported itself as a witness, or empty if none did. */
  private volatile String witness = "";

  /** Creates a list that is not persisted. */
  public MemberList(List<Endpoint> members) {
    this(members, Optional.empty());
  }

  private MemberList(List<Endpoint> members, Optional<Path> file) {
    this.current = new VersionedList(0, members);
    this.file = file;
    this.identity =
        new ClusterIdentity(file.map(path -> path.toAbsolutePath().getParent()), this::current);
  }

  /** Loads the list that an earlier run stored in the file, or else uses the configured list. */
  public static MemberList open(List<Endpoint> configured, Path file) {
    ClusterFormat.requireReadable(Objects.requireNonNull(file.toAbsolutePath().getParent()));
    MemberList list = new MemberList(configured, Optional.of(file));
    if (Files.exists(file)) {
      try {
        list.current = VersionedList.parse(Files.readString(file).strip());
      } catch (IOException e) {
        log.warn("{} cannot be read; the member list will come from the other members", file, e);
      }
    }
    Path witness = witnessFile(file);
    if (Files.exists(witness)) {
      try {
        list.witness = Files.readString(witness).strip();
      } catch (IOException e) {
        log.warn("{} cannot be read; the witness will identify itself", witness, e);
      }
    }
    return list;
  }

  private static Path witnessFile(Path file) {
    return file.resolveSibling("witness");
  }

  /**
   * A version of the member list, valid until there is a newer one. Version 0 is the list in the
   * member's settings. Standbys replicate the store, but are not among the voting members.
   *
   * <p>Every list has a shard map, which {@link #placement} and {@link #map} return. Unless the
   * list records one, it implies one: every member stores every shard. An implied map has neither a
   * cluster id nor a number of shards, and changes with the list, without moves.
   */
  public record VersionedList(
      long version,
      List<Endpoint> members,
      List<Endpoint> standbys,
      Optional<ShardMap> recordedMap) {

    private static final int MAGIC = 'E' << 24 | 'M' << 16 | 'L' << 8 | 1;
    private static final int MAGIC_WITH_MAP = 'E' << 24 | 'M' << 16 | 'L' << 8 | 2;
    private static final String STANDBY_SUFFIX = "/standby";

    public VersionedList {
      members = List.copyOf(members);
      standbys = List.copyOf(standbys);
    }

    public VersionedList(long version, List<Endpoint> members, List<Endpoint> standbys) {
      this(version, members, standbys, Optional.empty());
    }

    public VersionedList(long version, List<Endpoint> members) {
      this(version, members, List.of());
    }

    /**
     * Whether this is a configured list with an even number of members. No cluster runs with such a
     * list: its servers either get a shard map, or wait to be added to an existing cluster.
     */
    public boolean isProvisional() {
      return version == 0 && members.size() % 2 == 0;
    }

    /** Returns the voting members as {@code host:port}. */
    public List<String> addresses() {
      return members.stream().map(Endpoint::toString).toList();
    }

    /** Returns the members, followed by the standbys. */
    public List<Endpoint> all() {
      return Stream.concat(members.stream(), standbys.stream()).toList();
    }

    /** Whether the server at this address is a member or a standby. */
    public boolean lists(String server) {
      return all().stream().anyMatch(listed -> listed.toString().equals(server));
    }

    /** Whether both lists record a map, and the maps are of different clusters. */
    public boolean hasOtherClusterId(VersionedList other) {
      return recordedMap.isPresent()
          && other.recordedMap.isPresent()
          && recordedMap.get().clusterId() != other.recordedMap.get().clusterId();
    }

    /** Returns this list with the id in its map, if it records a map. */
    public VersionedList withClusterId(long id) {
      return new VersionedList(
          version, members, standbys, recordedMap.map(it -> it.withClusterId(id)));
    }

    public VersionedList withMembers(List<Endpoint> next) {
      return new VersionedList(version + 1, next, standbys, recordedMap);
    }

    public VersionedList withStandbys(List<Endpoint> next) {
      return new VersionedList(version + 1, members, next, recordedMap);
    }

    public VersionedList withMap(ShardMap next) {
      return new VersionedList(version + 1, members, standbys, Optional.of(next));
    }

    public VersionedList withVersion(long next) {
      return new VersionedList(next, members, standbys, recordedMap);
    }

    /** Returns the version of the list with which a rescue starts a generation of shard 0. */
    public static long firstVersionOf(int generation) {
      return (long) generation << Integer.SIZE;
    }

    /** Returns a shard's generation, which each rescue raises. */
    public int generation(int shard) {
      return placement(shard).map(ShardPlacement::generation).orElse(0);
    }

    /** Returns this list with no shard in an older generation than in {@code before}. */
    public VersionedList withGenerationsOf(VersionedList before) {
      VersionedList next = this;
      for (int shard = 0; shard < shards(0); shard++) {
        if (generation(shard) < before.generation(shard)) {
          ShardMap raised = next.recordedMap().orElseThrow();
          next =
              next.withMap(
                  raised.with(shard, raised.shard(shard).withGeneration(before.generation(shard))));
        }
      }
      return next.withVersion(version);
    }

    /** Returns the number of shards: that of the recorded map, or else {@code configured}. */
    public int shards(int configured) {
      return recordedMap.map(it -> it.shards().size()).orElse(configured);
    }

    /** Returns the shard map. An implied map gets the {@code configured} number of shards. */
    public ShardMap map(int configured) {
      return recordedMap.orElseGet(() ->
          new ShardMap(
              Map.of(), Set.of(), IntStream.range(0, configured).mapToObj(this::implied).toList()));
    }

    /** Returns a shard's placement; empty if the recorded map lacks the shard. */
    public Optional<ShardPlacement> placement(int shard) {
      return recordedMap.isEmpty()
          ? Optional.of(implied(shard))
          : recordedMap
              .filter(it -> shard >= 0 && shard < it.shards().size())
              .map(it -> it.shard(shard));
    }

    /** The members take turns as preferred leaders, and all shards have shard 0's generation. */
    private ShardPlacement implied(int shard) {
      List<String> replicas = new ArrayList<>(addresses());
      Collections.rotate(replicas, -shard);
      return ShardPlacement.active(replicas).withGeneration((int) (version >>> Integer.SIZE));
    }

    /**
     * Whether the map records that a shard has had a leader. With an implied map, only the members'
     * files can tell.
     */
    public boolean hasServed(int shard) {
      return recordedMap.isPresent()
          && placement(shard).filter(it -> it.state() == ShardPlacement.State.ACTIVE).isPresent();
    }

    /** Returns a shard's voters. */
    public List<Endpoint> replicas(int shard) {
      return placement(shard).stream()
          .flatMap(placement -> placement.replicas().stream())
          .flatMap(replica -> Stream.ofNullable(MemberAddresses.endpoint(replica)))
          .toList();
    }

    /** Returns a shard's voters, the target of its running move, and the standbys. */
    public List<Endpoint> receivers(int shard) {
      Stream<Endpoint> target =
          placement(shard).flatMap(ShardPlacement::running).stream()
              .flatMap(move -> Stream.ofNullable(MemberAddresses.endpoint(move.to())));
      return Stream.of(replicas(shard).stream(), target, standbys.stream())
          .flatMap(servers -> servers)
          .toList();
    }

    /** Formats the list as its {@link #firstLine}, followed by the lines of the map. */
    public String text() {
      return firstLine() + recordedMap.map(it -> "\n" + ShardMapCodec.encode(it)).orElse("");
    }

    /** Formats the list without its map, as {@code version host:port,host:port/standby}. */
    String firstLine() {
      return version
          + " "
          + names()
          + standbys.stream().map(it -> "," + it + STANDBY_SUFFIX).collect(Collectors.joining());
    }

    /** Formats the members as in the settings. */
    public String names() {
      return members.stream().map(Endpoint::toString).collect(Collectors.joining(","));
    }

    public static VersionedList parse(String text) throws IOException {
      int end = text.indexOf('\n');
      return end < 0
          ? parseFirstLine(text)
          : parseFirstLine(text.substring(0, end)).withMapText(text.substring(end + 1));
    }

    /** Adds an encoded map to a list that was decoded from its first line. */
    VersionedList withMapText(String text) throws IOException {
      return withMap(ShardMapCodec.decode(text)).withVersion(version);
    }

    private static VersionedList parseFirstLine(String text) throws IOException {
      int space = text.indexOf(' ');
      List<Endpoint> members = new ArrayList<>();
      List<Endpoint> standbys = new ArrayList<>();
      try {
        long version = Long.parseLong(text.substring(0, Math.max(0, space)));
        for (String part : text.substring(space + 1).split(",", -1)) {
          Endpoint member = MemberAddresses.endpoint(part.replace(STANDBY_SUFFIX, ""));
          if (member != null) {
            (part.endsWith(STANDBY_SUFFIX) ? standbys : members).add(member);
          }
        }
        return new VersionedList(version, members, standbys);
      } catch (NumberFormatException e) {
        throw new IOException("invalid member list: " + text, e);
      }
    }

    /**
     * Encodes the list as a Raft log entry: the magic "EML", version 1 or, with a map, 2, then the
     * text.
     */
    public ByteBuffer entry() {
      byte[] text = text().getBytes(StandardCharsets.UTF_8);
      int magic = recordedMap.isPresent() ? MAGIC_WITH_MAP : MAGIC;
      return ByteBuffer.allocate(Integer.BYTES + text.length).putInt(magic).put(text).flip();
    }

    /** Decodes the list from a Raft log entry, or returns null if the entry is of another type. */
    public static @Nullable VersionedList ofEntry(ByteBuffer entry) {
      ByteBuffer in = entry.slice();
      int magic = in.remaining() < Integer.BYTES ? 0 : in.getInt();
      if (magic != MAGIC && magic != MAGIC_WITH_MAP) {
        return null;
      }
      try {
        return parse(StandardCharsets.UTF_8.decode(in).toString());
      } catch (IOException e) {
        throw new StorageException.Corrupt("an entry of the replicated log is damaged", e);
      }
    }
  }

  public VersionedList current() {
    return current;
  }

  public ClusterIdentity identity() {
    return identity;
  }

  /** Whether no votes or entries are exchanged with an address, for its release or its cluster. */
  public boolean isRefused(String member) {
    return outdated.contains(member) || identity.isRefused(member);
  }

  /** Refuses a member until it is {@link #accept}ed. */
  public void refuse(OutdatedMemberException cause) {
    if (outdated.add(cause.member())) {
      log.error("{}", cause.getMessage());
    }
  }

  /** Records a heartbeat from a server of this cluster, and of a supported release. */
  public void accept(String member) {
    identity.accept(member);
    if (outdated.remove(member)) {
      log.info("member {} has been updated and is accepted again", member);
    }
  }

  /** Returns the reasons for which listed servers are refused. */
  public Stream<Warning> refusals() {
    return current.all().stream()
        .map(Endpoint::toString)
        .filter(this::isRefused)
        .map(it ->
            outdated.contains(it)
                ? OutdatedMemberException.refusal(it)
                : ClusterIdentity.refusal(it));
  }

  /** Durably records the id that the first map will have. */
  synchronized void prepareMap(long clusterId) throws IOException {
    if (current.recordedMap().isPresent() && identity.id() != clusterId) {
      throw new IOException("this server has the shard map of another cluster");
    }

    identity.record(clusterId);
  }

  public boolean includes(Endpoint member) {
    return current.members().contains(member);
  }

  public boolean isStandby(Endpoint server) {
    return current.standbys().contains(server);
  }

  /** Whether the server is a voting member or a standby. */
  public boolean replicatesTo(Endpoint server) {
    return includes(server) || isStandby(server);
  }

  /** Returns the members that have a store, in list order. */
  public List<Endpoint> stores() {
    String known = witness;
    return current.members().stream().filter(member -> !member.toString().equals(known)).toList();
  }

  /** Returns a shard's voters that have a store, with the preferred leader first. */
  public List<Endpoint> stores(int shard) {
    String known = witness;
    // The witness gets no turn as a preferred leader.
    return current.withMembers(stores()).replicas(shard).stream()
        .filter(it -> !it.toString().equals(known))
        .toList();
  }

  /** Returns the witness, if a member has reported itself as one. */
  public Optional<Endpoint> witness() {
    String known = witness;
    return current.members().stream().filter(member -> member.toString().equals(known)).findFirst();
  }

  /**
   * Records whether a member reports itself as a witness. A second witness is ignored while the
   * first is a member; the second witness detects the conflict itself and stays outside the group.
   */
  public void recordWitnessFlag(String member, boolean isWitness) {
    boolean changed = isWitness ? witness().isEmpty() : member.equals(witness);
    if (changed) {
      setWitness(isWitness ? member : "");
    }
  }

  private synchronized void setWitness(String next) {
    if (next.equals(witness)) {
      return;
    }
    witness = next;
    log.info(
        "{}", next.isEmpty() ? "no member is a witness now" : "member " + next + " is a witness");
    file.ifPresent(path -> persist(witnessFile(path), next));
  }

  /** Registers a listener for changes of the list. The listener must not block. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Adopts a list if it is newer than the current list, and not of another cluster. */
  public void offer(VersionedList next) {
    if (next.version() > current.version() && adopt(next)) {
      listeners.forEach(Runnable::run);
    }
  }

  /** Adopts a list of any version if the current list is provisional. */
  void replaceProvisional(VersionedList next) {
    boolean replaced;
    synchronized (this) {
      replaced = next.version() == 0 && current.isProvisional();
      if (replaced) {
        log.info("the members of the store are {}", next.names());
        current = next;
      }
    }
    if (replaced) {
      listeners.forEach(Runnable::run);
    } else {
      offer(next);
    }
  }

  private synchronized boolean adopt(VersionedList next) {
    if (next.version() <= current.version() || next.hasOtherClusterId(current)) {
      return false;
    }
    if (!next.all().equals(current.all()) || next.recordedMap().isEmpty()) {
      log.info("the members of the store are {}", next.names());
    }
    next.recordedMap().ifPresent(this::recordId);
    file.ifPresent(path -> persist(path, next.text()));
    current = next;
    return true;
  }

  /** The id lets a server with replicas get the map again if the list's file is unreadable. */
  private void recordId(ShardMap map) {
    try {
      identity.record(map.clusterId());
    } catch (IOException e) {
      log.warn("the cluster's id cannot be written; the shard map has it too", e);
    }
  }

  /**
   * Writes a file. A failure affects only the next start, which soon learns the content from the
   * other members.
   */
  private static void persist(Path path, String text) {
    try {
      AtomicFileWriter.write(path, text);
    } catch (IOException e) {
      log.warn(
          "{} cannot be written; the next start will get its content from the other members",
          path,
          e);
    }
  }
}
