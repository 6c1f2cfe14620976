package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.VoterManager.JoinResponse;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import io.escrowmq.storage.raft.members.GroupStatus;
import io.escrowmq.storage.raft.members.MemberCall.History;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.members.MemberStatus;
import io.escrowmq.storage.raft.members.MemberTransport;
import io.escrowmq.storage.raft.members.PendingRequest;
import io.escrowmq.storage.raft.members.ReplicaRole;
import io.escrowmq.storage.raft.placement.ReplicaMove;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this member may vote. An empty member may have lost its disk, together with
 * entries that it acknowledged and votes that it cast, so it must not vote as if it were new. A
 * group is therefore bootstrapped only if all members report that they have no data. If the group
 * already exists, the leader removes the empty member from the voters, and adds the member again
 * once it has caught up. A shard that the map records as served is never bootstrapped, and a member
 * that the map does not want as a voter closes its node once the leader confirms that it has no
 * vote.
 */
final class VoterAdmission {

  private static final Logger log = LoggerFactory.getLogger(VoterAdmission.class);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration JOIN_RETRY_INTERVAL = Duration.ofSeconds(2);

  private final GroupSettings settings;
  private final MemberTransport transport;
  private final TimeSource clock;
  private final Path file;
  private final GroupClient group;
  private final PendingRequest<JoinResponse> joinRequest;
  private final PendingRequest<GroupStatus> leaderRequest;
  private long lastRequestNanos;

  /**
   * The version of the member list when this member began to join. Only absence from a newer list
   * means that this member was removed.
   */
  private long admittedVersion;

  private volatile boolean ready;
  private volatile boolean joining;
  private volatile @Nullable Exclusion exclusion;
  private volatile String waitsFor = "";

  /** The reason why a member does not participate in the group. */
  enum Exclusion {
    /** The other members have a store, and this member has not been added to them. */
    NOT_ADDED,
    /** The member was removed, but still has its store. */
    REMOVED
  }

  VoterAdmission(GroupSettings settings, MemberTransport transport, TimeSource clock) {
    this.settings = settings;
    this.clock = clock;
    this.transport = transport;
    this.file = settings.directory().resolve("member");
    this.group = new GroupClient(settings.shard(), settings.list(), transport);
    this.joinRequest = new PendingRequest<>(() -> group.join(false), clock);
    this.leaderRequest = new PendingRequest<>(group::leaderStatus, clock);
  }

  private ReplicaRole role(VersionedList list) {
    return settings.standby()
        ? ReplicaRole.EVERY_SHARD
        : ReplicaRole.of(transport.self(), settings.shard(), list);
  }

  private ReplicaRole role() {
    return role(settings.list().current());
  }

  /** Whether this member has been in the group before, or has decided to bootstrap it. */
  boolean isReady() {
    return ready || Files.exists(file);
  }

  /** Whether a stopped member was still filling its store, or had left its group. */
  static boolean isOutside(Path raftDirectory) throws IOException {
    Path status = raftDirectory.resolve("member");
    return Files.exists(status)
        && !Files.readString(status).strip().equals(MemberStatus.VOTER.name());
  }

  boolean hasMemberFile() {
    return Files.exists(file);
  }

  /**
   * Returns the condition that this member is waiting for, or an empty string if there is none. For
   * diagnostics.
   */
  String waitsFor() {
    return waitsFor;
  }

  /**
   * Queries the other members once and returns the initial Raft configuration: all members, or none
   * for a joining member. Returns empty if the query must be repeated. Throws if this member cannot
   * be a witness as configured.
   */
  Optional<Configuration> tryAdmit() throws IOException {
    checkWitness();
    if (!hasMemberFile()) {
      Optional<MemberStatus> given = firstStatus();
      if (given.isEmpty()) {
        return Optional.empty();
      }
      write(given.get());
    }
    MemberStatus memberStatus = read();
    if (memberStatus == MemberStatus.REMOVED) {
      markRemoved();
      return Optional.empty();
    }
    exclusion = null;
    joining = memberStatus != MemberStatus.VOTER;
    if (memberStatus == MemberStatus.DETACHED) {
      if (role() != ReplicaRole.VOTER) {
        waitsFor = "the next step of a move";
        return Optional.empty();
      }
      write(MemberStatus.JOINING);
    }
    waitsFor = "";
    return Optional.of(joining ? new Configuration() : settings.configuration());
  }

  private Optional<MemberStatus> firstStatus() {
    return switch (role()) {
      case EVERY_SHARD ->
          settings.members().equals(List.of(transport.self())) ? bootstrap() : queryOtherMembers();
      case VOTER -> queryOtherMembers();
      case TARGET -> rejoin();
      case SOURCE, NONE -> {
        ready = false;
        exclusion = null;
        waitsFor = "the shard map to place the shard on this server";
        yield Optional.empty();
      }
    };
  }

  /** Returns the move for which this member, whose node is closed, must copy the shard now. */
  Optional<ReplicaMove> copyingMove() throws IOException {
    VersionedList list = settings.list().current();
    return role(list) == ReplicaRole.TARGET && isDetached()
        ? list.placement(settings.shard()).flatMap(ShardPlacement::running)
        : Optional.empty();
  }

  /** Whether the map still makes this member the target of a move that is copying. */
  boolean isCopyingTarget() {
    return role() == ReplicaRole.TARGET;
  }

  /** Deletes the files of a closed member if neither the map nor the leader needs them. Blocks. */
  void deleteIfReleased() throws IOException {
    VersionedList list = settings.list().current();
    if (role(list) == ReplicaRole.NONE
        && isDetached()
        && confirmsNoVote(group.leaderStatus(), list)) {
      ReplicaDeleter.delete(settings);
      ready = false;
    }
  }

  private boolean isDetached() throws IOException {
    return hasMemberFile() && read() == MemberStatus.DETACHED;
  }

  /**
   * Whether the leader has the same map as this member, and committed voters without this member. A
   * leader with another map could be undoing a move that this member considers finished.
   */
  private boolean confirmsNoVote(Optional<GroupStatus> leader, VersionedList list) {
    return leader
        .filter(status -> status.committed() && status.mapVersion() == list.version())
        .filter(status -> !status.voters().contains(transport.self().toString()))
        .isPresent();
  }

  /**
   * Asks the leader for a vote or for the confirmation of a removal, if one is due, and returns
   * whether the open member must close. A voter that hears no leader asks too, because a leader
   * with an older map may have removed it.
   */
  boolean maintain(boolean leads, boolean knowsLeader) throws IOException {
    VersionedList list = settings.list().current();
    return switch (role(list)) {
      case EVERY_SHARD -> {
        if (joining) {
          requestVoterStatus();
        }
        yield !leads && isRemoved();
      }
      case VOTER -> {
        if (joining || !knowsLeader) {
          onJoinResponse(joinRequest.poll(list.version()));
        }
        yield false;
      }
      case SOURCE -> false;
      case TARGET, NONE -> {
        boolean released = !leads && confirmsNoVote(leaderRequest.poll(list.version()), list);
        if (released) {
          write(MemberStatus.DETACHED);
        }
        yield released;
      }
    };
  }

  /**
   * Throws if this member is configured as a witness but has a store, or if another member is
   * already the witness.
   */
  private void checkWitness() {
    if (!settings.isWitness()) {
      return;
    }
    String remedy = " Or remove escrowmq.storage.raft.witness from this server's settings.";
    if (StoreBootstrapper.storeExists(settings)) {
      throw StorageException.refused(
          settings.group() + " has a store on this server, but a witness must not have one",
          "If the other members have all data: stop this server, delete "
              + settings.store().directory().toAbsolutePath().getParent()
              + " and start it again."
              + remedy);
    }
    settings
        .list()
        .witness()
        .filter(other -> !other.equals(transport.self()))
        .ifPresent(other -> {
          throw StorageException.refused(
              "member " + other + " is already a witness, and a store can have only one",
              "Remove that member first, or give it a store." + remedy);
        });
  }

  /** Sets the diagnostic text that {@code waitsFor()} returns, for a wait outside this class. */
  void waitFor(String reason) {
    waitsFor = reason;
  }

  /** Records that this member has bootstrapped the group alone, with its existing data. */
  void markBootstrapped() throws IOException {
    write(MemberStatus.VOTER);
  }

  /** Records that the leader has removed this member's vote. */
  void markWithoutVote() throws IOException {
    if (read() == MemberStatus.VOTER) {
      write(MemberStatus.JOINING);
    }
  }

  Optional<Exclusion> exclusion() {
    return Optional.ofNullable(exclusion);
  }

  private void markRemoved() {
    if (exclusion != Exclusion.REMOVED) {
      exclusion = Exclusion.REMOVED;
      joining = false;
      waitsFor = "nothing: this member was removed";
      log.warn("{} continues without this member, which was removed", settings.group());
    }
  }

  /**
   * Whether this member was removed and must close. Once the member is off the list, this method
   * periodically queries the leader, because the member's vote may be needed until the others have
   * completed the change.
   */
  private boolean isRemoved() throws IOException {
    boolean listed = settings.list().current().version() <= admittedVersion || includesSelf();
    if (!listed
        && isRequestDue()
        && group.join(false).equals(Optional.of(JoinResponse.NO_MEMBER))) {
      write(MemberStatus.REMOVED);
      markRemoved();
    }
    return exclusion == Exclusion.REMOVED;
  }

  private boolean includesSelf() {
    return settings.list().replicatesTo(transport.self());
  }

  private boolean isRequestDue() {
    long now = clock.nanos();
    boolean due = now - lastRequestNanos > JOIN_RETRY_INTERVAL.toNanos();
    if (due) {
      lastRequestNanos = now;
    }
    return due;
  }

  /** Whether this member is not yet among the group's voters. */
  boolean isJoining() {
    return joining;
  }

  /**
   * Periodically asks the leader to add this member as a voter, which may take the leader some
   * time.
   */
  private void requestVoterStatus() throws IOException {
    if (includesSelf() && isRequestDue()) {
      waitsFor = "the leader to add this member";
      onJoinResponse(group.join(false));
    }
  }

  private void onJoinResponse(Optional<JoinResponse> response) throws IOException {
    if (joining && response.equals(Optional.of(JoinResponse.VOTER))) {
      write(MemberStatus.VOTER);
      waitsFor = "";
      log.info(
          "{} has added this member as a {}",
          settings.group(),
          settings.list().isStandby(transport.self()) ? "standby" : "voter");
    }
  }

  private Optional<MemberStatus> queryOtherMembers() {
    if (exclusion == Exclusion.NOT_ADDED && !isRequestDue()) {
      return Optional.empty(); // waiting for an operator
    }
    List<String> unreachable = new ArrayList<>();
    List<History> others = histories(settings.members(), unreachable);
    checkWitness();
    boolean entries = others.stream().anyMatch(History::entries);
    if (mustJoin(entries)) {
      return rejoin();
    }
    if (!unreachable.isEmpty() && !entries) {
      waitsFor = "members that must be reachable to bootstrap the group: " + unreachable;
      return Optional.empty();
    }
    return ready ? bootstrapWith(others) : confirmNewShard(others);
  }

  /**
   * Checks that a shard whose replicas are all empty has never served. This member's map may be
   * stale, so either all other members or the leader of shard 0 must agree.
   */
  private Optional<MemberStatus> confirmNewShard(List<History> replicas) {
    VersionedList list = settings.list().current();
    List<Endpoint> rest = new ArrayList<>(list.members());
    rest.removeAll(settings.members());
    List<String> unreachable = new ArrayList<>();
    if (list.hasServed(settings.shard())
        || histories(rest, unreachable).stream().anyMatch(History::entries)) {
      return rejoin();
    }
    if (!unreachable.isEmpty()
        && new GroupClient(0, settings.list(), transport)
            .leaderStatus()
            .filter(leader -> leader.mapVersion() == list.version())
            .isEmpty()) {
      waitsFor = "shard 0's leader, or these members, to confirm a new shard: " + unreachable;
      return Optional.empty();
    }
    return bootstrapWith(replicas);
  }

  private Optional<MemberStatus> bootstrapWith(List<History> others) {
    ready = true; // no member had data, and none starts without this member
    boolean allReady = others.stream().allMatch(other -> other.ready() || other.entries());
    waitsFor = allReady ? "" : "the others to be ready";
    return allReady ? bootstrap() : Optional.empty();
  }

  /**
   * Returns the other members' histories, and adds the members that do not respond to the given
   * list.
   */
  private List<History> histories(List<Endpoint> members, List<String> unreachable) {
    List<History> histories = new ArrayList<>();
    for (Endpoint member : members) {
      if (!member.equals(transport.self())) {
        try {
          History history = transport.history(member, settings.shard(), REQUEST_TIMEOUT);
          settings.list().recordWitnessFlag(member.toString(), history.witness());
          histories.add(history);
        } catch (IOException e) {
          unreachable.add(member.toString());
        }
      }
    }
    return histories;
  }

  /**
   * Whether this member must join instead of bootstrapping: the group has entries or has served
   * before this member was ready, or this server is not a listed voter, as with a standby.
   */
  private boolean mustJoin(boolean othersHaveEntries) {
    boolean exists = othersHaveEntries || settings.list().current().hasServed(settings.shard());
    return (exists && !ready) || !settings.list().includes(transport.self());
  }

  private Optional<MemberStatus> bootstrap() {
    log.info("{} is bootstrapped by {}", settings.group(), settings.members());
    return Optional.of(MemberStatus.VOTER);
  }

  private Optional<MemberStatus> rejoin() {
    waitsFor = "a leader, which removes any former vote of this member";
    JoinResponse answer = group.join(true).orElse(null);
    if (answer == JoinResponse.NO_MEMBER) {
      waitToBeAdded();
    }
    if (answer != JoinResponse.NO_VOTE) {
      return Optional.empty();
    }
    admittedVersion = settings.list().current().version();
    ReplicaRole role = role(); // the map may have changed during the request
    if (role == ReplicaRole.TARGET) {
      return Optional.of(MemberStatus.DETACHED);
    }
    if (role == ReplicaRole.SOURCE || role == ReplicaRole.NONE) {
      return Optional.empty();
    }
    log.warn(
        "{} exists, but this member has none of its data: fetching everything from the"
            + " other members",
        settings.group());
    return Optional.of(MemberStatus.JOINING);
  }

  private void waitToBeAdded() {
    waitsFor = "an operator to add this member";
    boolean isFirstTime =
        exclusion == null && settings.shard() == 0; // the same for all shards, so log it only once
    exclusion = Exclusion.NOT_ADDED;
    if (isFirstTime) {
      log.warn(
          OwnCommand.in(
              "this server is waiting to be added as a member: run './mq cluster member add"
                  + " {}', or './mq cluster rebalance --add {}', on a server that is a member"),
          transport.self(),
          transport.self());
    }
  }

  private MemberStatus read() throws IOException {
    return MemberStatus.read(file);
  }

  private void write(MemberStatus memberStatus) throws IOException {
    joining = true; // for threads that see the file before this method returns
    AtomicFileWriter.write(file, memberStatus.name());
    joining = memberStatus != MemberStatus.VOTER;
  }
}
