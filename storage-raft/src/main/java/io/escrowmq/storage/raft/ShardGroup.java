package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.MemberCall.History;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server's participation in one shard's Raft group. A dedicated thread opens the member and reopens it after a failure, because JRaft stops a node permanently when a write fails, even for lack of disk space. Thread-safe.
 */
final class ShardGroup implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ShardGroup.class);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(500);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

  /**
   * Longer than a node and its store need to stop, unless a failing disk blocks them.
   */
  private static final Duration END_PATIENCE = Duration.ofSeconds(60);

  /**
   * The number of maintenance rounds per election timeout.
   */
  private static final int ROUNDS = 8;

  private final GroupSettings settings;
  private final Transport transport;
  private final StorageContext context;
  private final TimeSource clock;
  private final Runnable onChange;
  private final Admission admission;
  private final LogRanges ranges;
  private final Semaphore wakeUp = new Semaphore(0);
  private final Thread thread;
  private volatile Phase phase = Phase.CLOSED;
  private volatile @Nullable Exception failure;
  private volatile boolean closing;

  /**
   * The member's phase: open, or filling its store, which can take as long as a full copy.
   */
  private record Phase(@Nullable OpenMember open, @Nullable MemberStore filling) {
    private static final Phase CLOSED = new Phase(null, null);
  }

  /**
   * The group starts with {@link #start}. The clock must be a real clock, because members rely on each other's timing; the context's clock may be a test clock. {@code onChange} must not block.
   */
  ShardGroup(
      GroupSettings settings,
      Transport transport,
      StorageContext context,
      TimeSource clock,
      Runnable onChange) {
    this.settings = settings;
    this.transport = transport;
    this.context = context;
    this.clock = clock;
    this.onChange = onChange;
    this.admission = new Admission(settings, transport, clock);
    this.ranges = new LogRanges(MemberStore.outgoing(settings), clock);
    this.thread = Thread.ofPlatform().daemon().name(settings.group()).unstarted(this::run);
  }

  /**
   * Starts the group's thread. The port must already be open.
   */
  void start() {
    thread.start();
  }

  GroupSettings settings() {
    return settings;
  }

  /**
   * Returns the open member with its store, or empty while it is being opened and for a witness.
   */
  Optional<ShardMember> member() {
    return phase.open() instanceof ShardMember open ? Optional.of(open) : Optional.empty();
  }

  /**
   * Returns the log position up to which this member has the committed log, or 0 if it does not participate yet.
   */
  long end() {
    Phase now = phase;
    if (now.open() != null) {
      return now.open().end();
    }
    return now.filling() == null ? 0 : now.filling().current().end();
  }

  MemberState.Keeps keeps() {
    OpenMember open = phase.open();
    if (open != null) {
      return open.keeps();
    }
    return settings.isWitness() ? MemberState.Keeps.LOG : MemberState.Keeps.STORE;
  }

  /**
   * Returns the proposer if this member believes that it is the leader.
   */
  Optional<Proposer> proposer() {
    return member().flatMap(open -> Optional.ofNullable(open.proposer()));
  }

  /**
   * Returns the proposer if a majority has just confirmed this member's leadership.
   */
  Optional<Proposer> leadership() {
    return proposer().filter(Proposer::isCurrent);
  }

  /**
   * If this member still leads in the given epoch, transfers the leadership to the given member, or else to the member with the longest log.
   */
  void handOver(long epoch, Optional<PeerId> to) {
    member()
        .filter(open -> proposer().filter(leading -> leading.epoch() == epoch).isPresent())
        .ifPresent(open -> open.handOver(to.orElse(PeerId.ANY_PEER)));
  }

  /**
   * Returns false while this member has no vote, because it has no data or recently had none.
   */
  boolean isVoter() {
    return admission.hasStanding() && !admission.isJoining() && outside().isEmpty();
  }

  Optional<Admission.Outside> outside() {
    return admission.outside();
  }

  /**
   * Returns the reason why the member is not open, if opening it failed.
   */
  Optional<Exception> failure() {
    return phase.open() == null ? Optional.ofNullable(failure) : Optional.empty();
  }

  /**
   * Returns the reason why this member is falling behind, if its disk is full. The member recovers automatically.
   */
  Optional<StorageException.Full> waitsForRoom() {
    return member().flatMap(ShardMember::waitsForRoom);
  }

  Fitness fitness() {
    return member().map(ShardMember::fitness).orElse(Fitness.GOOD);
  }

  byte[] answer(MemberCall call) throws IOException {
    if (call instanceof MemberCall.AskHistory) {
      return history().encode();
    }
    ShardMember open =
        member()
            .orElseThrow(() ->
                new IOException(
                    settings.group()
                        + (settings.isWitness()
                            ? " has no store here: this is a witness"
                            : " is not open here")));
    return switch (call) {
      case MemberCall.Join join -> open.voters().admit(join).encode();
      case MemberCall.ReadLog read -> ranges.read(open.store(), read);
      case MemberCall.BeginCopy _ -> ranges.begin(open.store()).encode();
      case MemberCall.ReadCopy read -> ranges.read(read);
      case MemberCall.EndCopy end -> {
        ranges.end(end.copy());
        yield new byte[0];
      }
      case MemberCall.ReadRows read -> RowPage.of(open.store().reads().tables(), read).encode();
      case MemberCall.ListTables _ -> RowPage.ofNames(open.store().reads().tables()).encode();
      case MemberCall.Greet _, MemberCall.AskHistory _ ->
          throw new IOException("not a call to a store");
    };
  }

  private History history() throws IOException {
    boolean witness = settings.isWitness();
    if (outside().isPresent()) {
      boolean former = outside().get() == Admission.Outside.REMOVED;
      return new History(former, former, witness);
    }
    if (!admission.hasStanding()) {
      return new History(PreparedStore.isIn(settings), admission.isReady(), witness);
    }
    OpenMember open = phase.open();
    if (open == null) {
      throw new IOException(settings.group() + " is not open here");
    }
    return new History(open.hasEntries(), true, witness);
  }

  private void run() {
    Duration pause = FIRST_PAUSE;
    while (!closing) {
      long began = clock.nanos();
      try {
        serve(began);
        failure = null;
      } catch (IOException | RuntimeException e) {
        failure = e;
        String remedy = e instanceof StorageException known ? known.remedy() : "";
        log.error("{} is temporarily not open on this server. {}", settings.group(), remedy, e);
      }
      boolean lasted = clock.nanos() - began > LONGEST_PAUSE.toNanos();
      pause = lasted ? FIRST_PAUSE : pause;
      if (!closing) {
        pause(pause);
      }
      pause =
          pause.multipliedBy(2).compareTo(LONGEST_PAUSE) < 0
              ? pause.multipliedBy(2)
              : LONGEST_PAUSE;
    }
  }

  /**
   * Opens the member and runs it until it stops.
   */
  private void serve(long began) throws IOException {
    boolean isNew = !admission.hasStanding();
    Optional<Configuration> voters = admit();
    if (voters.isEmpty()) {
      return;
    }
    var around = new ShardMember.Surroundings(clock, this::wakeUp);
    settings.list().told(transport.self().toString(), settings.isWitness());
    if (settings.isWitness()) {
      if (!isNew) {
        awaitOldPromises(began);
      }
      lookAfter(WitnessMember.open(settings, voters.get(), transport, around));
      return;
    }
    try (MemberStore store = MemberStore.open(settings, context, () -> closing)) {
      if (!isNew) {
        awaitOldPromises(began);
      }
      phase = new Phase(null, store);
      lookAfter(ShardMember.open(settings, voters.get(), store, transport, around));
    } finally {
      phase = Phase.CLOSED;
    }
  }

  /**
   * Maintains the member until it fails or is no longer needed, then closes it.
   */
  private void lookAfter(OpenMember opened) throws IOException {
    try (opened) {
      phase = new Phase(opened, null);
      Duration round = settings.timing().election().dividedBy(ROUNDS);
      long lateMs = 0;
      while (!closing && opened.failure() == null) {
        opened.care(lateMs);
        if (admission.isJoining()) {
          admission.askToBeAdded();
        }
        if (!opened.leads() && admission.isRemoved()) {
          return;
        }
        ranges.endUnused();
        long since = clock.nanos();
        pause(round);
        lateMs = Duration.ofNanos(clock.nanos() - since).minus(round).toMillis();
      }
    } finally {
      phase = Phase.CLOSED;
      onChange.run();
    }
    Throwable failed = opened.failure();
    if (!closing && failed != null) {
      throw new IOException("it failed and has to be opened again: " + failed.getMessage(), failed);
    }
  }

  /**
   * Returns when this member has bootstrapped the group from the prepared store, or has been closed.
   */
  private void beginWithData() throws IOException {
    PreparedStore store =
        new PreparedStore(new OtherMembers(settings, transport, () -> closing, clock));
    String reason = store.waitsFor();
    while (!reason.isEmpty() && !closing) {
      admission.waitFor(reason);
      pause(Duration.ofMillis(200));
      reason = store.waitsFor();
    }
    if (!closing) {
      store.begin(context);
      admission.begun();
    }
  }

  private Optional<Configuration> admit() throws IOException {
    Optional<Configuration> voters = Optional.empty();
    while (voters.isEmpty() && !closing) {
      // An operator may have placed the store there while this member was waiting.
      if (!settings.isWitness() && !admission.hasStanding() && PreparedStore.isIn(settings)) {
        beginWithData();
      } else {
        voters = admission.ask();
        if (voters.isEmpty()) {
          pause(Duration.ofMillis(200));
        }
      }
    }
    return voters;
  }

  /**
   * Waits for one election timeout. A leader relies on a member that responded to it not voting for another candidate during that time. This member may have responded just before it was closed, and no longer knows.
   */
  private void awaitOldPromises(long began) {
    if (settings.members().size() > 1) {
      long wait = settings.timing().election().toNanos();
      for (long left = wait; left > 0 && !closing; left = wait - (clock.nanos() - began)) {
        pause(Duration.ofNanos(left));
      }
    }
  }

  private void wakeUp() {
    wakeUp.release();
    onChange.run();
  }

  private void pause(Duration longest) {
    try {
      boolean _ = wakeUp.tryAcquire(longest.toNanos(), TimeUnit.NANOSECONDS);
      wakeUp.drainPermits();
    } catch (InterruptedException e) {
      closing = true;
    }
  }

  /**
   * Describes this member's state, for diagnostics.
   */
  String describe() {
    OpenMember open = phase.open();
    return settings.group()
        + " at "
        + transport.self()
        + ": "
        + (open != null ? open.describe() : "not open; waits for " + admission.waitsFor())
        + (failure == null ? "" : "; failed before: " + failure);
  }

  @Override
  public void close() {
    closing = true;
    wakeUp.release();
    try {
      thread.join(END_PATIENCE.toMillis()); // returns immediately if the thread never started
      if (thread.isAlive()) {
        log.error(
            "{} has not stopped within {} s and is abandoned: {}",
            settings.group(),
            END_PATIENCE.toSeconds(),
            describe());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
