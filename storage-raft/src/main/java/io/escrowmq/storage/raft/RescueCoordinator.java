package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import io.escrowmq.storage.raft.members.MemberAddresses;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.MemberList;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.members.MemberState;
import io.escrowmq.storage.raft.members.MemberTransport;
import io.escrowmq.storage.raft.placement.ShardMapCodec;
import io.escrowmq.storage.raft.rescue.MajorityCheck;
import io.escrowmq.storage.raft.rescue.RescueMark;
import io.escrowmq.storage.raft.rescue.RescueMark.Stage;
import io.escrowmq.storage.raft.rescue.RescuedLists;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enters the replicas that {@link OfflineRescue} has prepared into the member list, with a new
 * generation. Shard 0's group commits the list, so the survivor of shard 0 publishes its list
 * itself, before its groups start. Any other shard is claimed from the leader of shard 0.
 * Thread-safe.
 */
final class RescueCoordinator implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RescueCoordinator.class);

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(15);

  /** The lost cluster's list, while its survivor is the only member. */
  private static final String RESCUED_CLUSTER = "rescued-cluster";

  /** The list from which a rescue of shard 0 started, until all members have been compared. */
  private static final String RESCUED_MAP = "rescued-map";

  /** This member's last list before a rescue of shard 0 replaced it. */
  private static final String FORMER_LIST = "members.former";

  private final StorageSettings settings;
  private final MemberList list;
  private final MemberTransport transport;
  private final MemberListCommitter committer;
  private final Supplier<MemberState> own;
  private final Runnable stopServing;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The members whose former list has been merged. Confined to the coordinator's thread. */
  private final Set<Endpoint> compared = new HashSet<>();

  /** The last logged obstacle. Confined to the coordinator's thread. */
  private String obstacle = "";

  /** Excludes an offline rescue, even of a replica that is closed. Guarded by this object. */
  private @Nullable DirectoryLock lock;

  /** Guarded by this object. */
  private VersionedList lastList;

  /**
   * Creates the coordinator.
   *
   * @param own returns the state that this member sends in its heartbeats
   * @param stopServing closes all groups of this server for good
   */
  RescueCoordinator(
      StorageSettings settings,
      MemberList list,
      MemberTransport transport,
      MemberListCommitter committer,
      Supplier<MemberState> own,
      Runnable stopServing) {
    this.settings = settings;
    this.list = list;
    this.transport = transport;
    this.committer = committer;
    this.own = own;
    this.stopServing = stopServing;
    this.lastList = list.current();
    list.onChange(this::keepFormerList);
  }

  static StorageException superseded(Path directory) {
    return StorageException.refused(
        "two members of this cluster were rescued, and the other one continues it",
        "Stop this server, and move "
            + directory.toAbsolutePath()
            + " away: it may have messages that the cluster lacks. Then start the server, and add"
            + " it as a member.");
  }

  private Path file(String name) {
    return settings.directory().resolve(name);
  }

  private Optional<RescueMark> mark(int shard) {
    return RescueMark.read(RaftCluster.directory(settings, shard));
  }

  /** Whether the shard has been rescued here, and the list still has the lost generation. */
  private boolean isPending(int shard, VersionedList current) {
    // The mark is read last, because an adoption deletes it before it writes the new generation.
    return ReplicaFiles.generationOf(RaftCluster.directory(settings, shard))
            == current.generation(shard)
        && mark(shard).isPresent();
  }

  /**
   * Publishes a rescue of shard 0 or of the whole cluster. Called when the port is open, before the
   * groups start. Throws if this server must not start.
   *
   * @param shards the number of shards, unless the list records a map
   */
  void publish(int shards) {
    List<RescueMark> marks =
        IntStream.range(0, ShardMapCodec.MAX_SHARDS)
            .mapToObj(this::mark)
            .flatMap(Optional::stream)
            .toList();
    if (marks.stream().anyMatch(mark -> mark.stage() == Stage.SUPERSEDED)) {
      throw superseded(settings.directory());
    }
    if (marks.stream().anyMatch(mark -> mark.stage().compareTo(Stage.READY) < 0)) {
      throw StorageException.refused(
          "the rescue of " + settings.directory() + " was interrupted",
          "Run the same './mq cluster rescue' again.");
    }
    try {
      lockDirectory();
      if (isPending(0, list.current())) {
        publish(mark(0).orElseThrow(), shards);
      } else if (Files.exists(file(RESCUED_CLUSTER)) && isSuperseded()) {
        throw superseded(settings.directory());
      }
    } catch (IOException e) {
      throw StorageException.fatal(
          settings.directory() + " cannot be used: " + e,
          "Check that this account may write there, and that the disk has free space.",
          e);
    }
  }

  private synchronized void lockDirectory() throws IOException {
    lock = DirectoryLock.take(settings.directory());
  }

  private void publish(RescueMark mark, int shards) throws IOException {
    List<Endpoint> voters =
        mark.voters().stream().map(MemberAddresses::endpoint).filter(Objects::nonNull).toList();
    List<MemberState> others = query(union(list.current().members(), voters));
    others.forEach(other -> list.offer(other.members()));
    // On a tie, another member's list wins: this member's may come from an uncommitted entry.
    VersionedList lost =
        others.stream()
            .map(MemberState::members)
            .filter(other -> other.version() > 0 && other.version() == list.current().version())
            .findFirst()
            .orElse(list.current());
    if (!isPending(0, lost)) {
      return; // another survivor was faster, so ReplicaFiles sets this one's replicas aside
    }
    VersionedList rescued;
    if (mark.wholeCluster()) {
      for (int shard = 0; shard < lost.shards(shards); shard++) {
        requireRescued(shard, lost);
        majorityCheck().requireLost(shard, lost, others);
      }
      lost = lost.withMembers(union(lost.members(), voters));
      rescued = RescuedLists.ofCluster(lost, transport.self());
    } else {
      requireClaimable(0, lost, others);
      rescued = RescuedLists.ofShard(lost, 0, transport.self());
    }
    AtomicFileWriter.write(file(mark.wholeCluster() ? RESCUED_CLUSTER : RESCUED_MAP), lost.text());
    list.offer(rescued);
    // The list only logs a failed write, but no other member could supply this version.
    if (read("members").version() != list.current().version()) {
      throw new IOException("the member list cannot be written");
    }
    log.warn(
        "{} continues from this member, in generation {}",
        mark.wholeCluster() ? "the cluster" : "shard 0",
        rescued.generation(0));
  }

  private static List<Endpoint> union(List<Endpoint> first, List<Endpoint> second) {
    return Stream.concat(first.stream(), second.stream()).distinct().toList();
  }

  private void requireRescued(int shard, VersionedList lost) {
    if (!isPending(shard, lost)) {
      throw StorageException.refused(
          "this rescued member has no current replica of shard "
              + shard
              + ", which is never created empty",
          "Rescue a member that has all shards, or restore a backup. If that shard never existed,"
              + " correct escrowmq.cluster.shards.");
    }
  }

  private void requireClaimable(int shard, VersionedList current, List<MemberState> others)
      throws IOException {
    if (shard >= current.shards(0) || !current.members().contains(transport.self())) {
      throw StorageException.refused(
          "shard %s was rescued on %s, which is not among the members %s of the shard map"
              .formatted(shard, transport.self(), current.names()),
          "Start the server with the address that it had before the rescue.");
    }
    majorityCheck().requireLost(shard, current, others);
  }

  private MajorityCheck majorityCheck() {
    return new MajorityCheck(settings.directory(), shard -> RaftCluster.directory(settings, shard));
  }

  /** Returns the states of the members that respond now. */
  private List<MemberState> query(List<Endpoint> members) {
    List<CompletableFuture<Optional<MemberState>>> responses =
        members.stream()
            .filter(member -> !member.equals(transport.self()))
            .map(member ->
                CompletableFuture.supplyAsync(() -> query(member), Thread.ofVirtual()::start))
            .toList();
    return responses.stream().flatMap(response -> response.join().stream()).toList();
  }

  private Optional<MemberState> query(Endpoint member) {
    try {
      return Optional.of(transport.heartbeat(member, own.get(), QUERY_TIMEOUT))
          .filter(state -> !list.identity().isForeign(transport.self(), state));
    } catch (IOException e) {
      log.debug("member {} does not respond", member, e);
      return Optional.empty();
    }
  }

  /** Starts the work that remains of a rescue, if there is any. */
  void start() {
    if (hasWork()) {
      Thread _ = Thread.ofVirtual().name("rescue").start(this::run);
    }
  }

  private boolean hasWork() {
    return Files.exists(file(RESCUED_CLUSTER))
        || Files.exists(file(RESCUED_MAP))
        || !pendingShards().isEmpty();
  }

  private List<Integer> pendingShards() {
    VersionedList current = list.current();
    return IntStream.range(1, current.shards(0))
        .filter(shard -> isPending(shard, current))
        .boxed()
        .toList();
  }

  private void run() {
    try {
      while (!closed.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS) && hasWork()) {
        List<String> obstacles = new ArrayList<>();
        attempt(this::watchOtherSurvivors, obstacles);
        attempt(this::mergeFormerLists, obstacles);
        pendingShards().forEach(shard -> attempt(() -> claim(shard), obstacles));
        String now = String.join(" ", obstacles);
        if (!now.isEmpty() && !now.equals(obstacle)) {
          log.warn("the rescue is not complete: {}", now);
        }
        obstacle = now;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @FunctionalInterface
  private interface Step {
    void run() throws IOException;
  }

  private static void attempt(Step step, List<String> obstacles) {
    try {
      step.run();
    } catch (StorageException e) {
      obstacles.add(e.getMessage() + ". " + e.remedy());
    } catch (IOException | RuntimeException e) {
      obstacles.add(e + ".");
    }
  }

  private void claim(int shard) throws IOException {
    VersionedList current = list.current();
    List<MemberState> others = query(current.members());
    if (isPending(shard, current)) {
      requireClaimable(shard, current, others);
      VersionedList rescued = RescuedLists.ofShard(current, shard, transport.self());
      commit(current, rescued, others);
      log.warn(
          "shard {} continues from this member, in generation {}",
          shard,
          rescued.generation(shard));
    }
  }

  private void commit(VersionedList expected, VersionedList next, List<MemberState> others) {
    if (committer.leads()) {
      VersionedList _ = committer.commit(expected, next);
      return;
    }
    Endpoint leader =
        others.stream()
            .filter(other -> other.ledShards().stream().anyMatch(led -> led.shard() == 0))
            .flatMap(other -> Stream.ofNullable(MemberAddresses.endpoint(other.member())))
            .findFirst()
            .orElseThrow(() ->
                StorageException.retriable(
                    "shard 0, which commits the shard map, has no leader",
                    "If shard 0 has lost its majority too, rescue it."));
    try {
      MemberCall call = new MemberCall.CommitList(expected.version(), next.text());
      list.offer(parse(transport.request(leader, call, COMMIT_TIMEOUT)));
    } catch (IOException e) {
      throw StorageException.retriable(
          "the shard map was not changed: " + e.getMessage(), "The server tries again.", e);
    }
  }

  /** Two survivors of a whole cluster do not list each other, so they exchange no heartbeats. */
  private void watchOtherSurvivors() throws IOException {
    if (Files.exists(file(RESCUED_CLUSTER)) && isSuperseded()) {
      stopServing.run();
      closed.countDown();
      throw superseded(settings.directory());
    }
  }

  private boolean isSuperseded() throws IOException {
    VersionedList current = list.current();
    if (!current.members().equals(List.of(transport.self()))) {
      Files.delete(file(RESCUED_CLUSTER));
      return false;
    }
    for (Endpoint member : read(RESCUED_CLUSTER).members()) {
      if (!member.equals(transport.self())
          && listOf(member, false)
              .filter(it -> RescuedLists.isSuperseded(current, it))
              .isPresent()) {
        new RescueMark(Stage.SUPERSEDED, true, 0, List.of())
            .write(RaftCluster.directory(settings, 0));
        return true;
      }
    }
    return false;
  }

  /** A member that was down during the rescue of shard 0 may know later moves and shards. */
  private void mergeFormerLists() throws IOException {
    if (!Files.exists(file(RESCUED_MAP))) {
      return;
    }
    compared.add(transport.self());
    for (Endpoint member : list.current().members()) {
      // Once the member has the rescued list, its former list is the one that this list replaced.
      Optional<VersionedList> former =
          compared.contains(member)
              ? Optional.empty()
              : query(member)
                  .filter(state -> state.members().generation(0) == list.current().generation(0))
                  .flatMap(_ -> listOf(member, true));
      if (former.isPresent()) {
        merge(former.get());
        compared.add(member);
      }
    }
    if (compared.containsAll(list.current().members())) {
      Files.delete(file(RESCUED_MAP));
    }
  }

  private void merge(VersionedList former) throws IOException {
    VersionedList known = read(RESCUED_MAP);
    if (former.version() > known.version() && former.generation(0) == known.generation(0)) {
      VersionedList current = list.current();
      commit(current, RescuedLists.merge(current, known, former), query(current.members()));
      AtomicFileWriter.write(file(RESCUED_MAP), former.text());
      log.warn("the shard map has recovered the changes that the survivor of shard 0 lacked");
    }
  }

  private Optional<VersionedList> listOf(Endpoint member, boolean former) {
    try {
      return Optional.of(
              parse(transport.request(member, new MemberCall.GetList(former), QUERY_TIMEOUT)))
          .filter(other -> !other.hasOtherClusterId(list.current()));
    } catch (IOException e) {
      log.debug("member {} does not send its member list", member, e);
      return Optional.empty();
    }
  }

  private synchronized void keepFormerList() {
    VersionedList former = lastList;
    lastList = list.current();
    if (former.recordedMap().isPresent() && former.generation(0) != lastList.generation(0)) {
      try {
        AtomicFileWriter.write(file(FORMER_LIST), former.text());
      } catch (IOException e) {
        log.warn("the shard map from before the rescue cannot be kept: {}", former.text(), e);
      }
    }
  }

  byte[] handle(MemberCall.ListCall call) throws IOException {
    return switch (call) {
      case MemberCall.GetList get -> onGetList(get);
      case MemberCall.CommitList commit -> onCommitList(commit);
    };
  }

  private synchronized byte[] onGetList(MemberCall.GetList call) throws IOException {
    keepFormerList();
    return encode(
        call.former() && Files.exists(file(FORMER_LIST)) ? read(FORMER_LIST) : list.current());
  }

  private byte[] onCommitList(MemberCall.CommitList call) throws IOException {
    VersionedList current = list.current();
    if (current.version() != call.expectedVersion()) {
      throw new IOException("the member list has changed meanwhile");
    }
    return encode(committer.commit(current, VersionedList.parse(call.text())));
  }

  private VersionedList read(String name) throws IOException {
    return VersionedList.parse(Files.readString(file(name)).strip());
  }

  private static VersionedList parse(byte[] response) throws IOException {
    return VersionedList.parse(new String(response, StandardCharsets.UTF_8));
  }

  private static byte[] encode(VersionedList list) {
    return list.text().getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public synchronized void close() {
    closed.countDown();
    try {
      if (lock != null) {
        lock.close();
      }
    } catch (IOException e) {
      log.warn("the lock of {} was not released cleanly", settings.directory(), e);
    }
  }
}
