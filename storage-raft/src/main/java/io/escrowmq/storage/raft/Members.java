package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges member state between the servers. Each server sends a heartbeat directly to all others, twice a second and on every change. This works between any two running servers, regardless of shard leadership. Thread-safe.
 */
final class Members implements ServerRegister, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Members.class);
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration PATIENCE = Duration.ofSeconds(2);
  private static final Duration MISSED_AFTER = Duration.ofSeconds(15);
  private static final ServerState NOBODY = new ServerState("", "", "", false);

  private final Transport transport;
  private final TimeSource clock;
  private final Supplier<List<MemberState.Standing>> shards;
  private final Followers followers;
  private final Runnable onMove;
  private final Map<String, Heard> heard = new ConcurrentHashMap<>();
  private final MemberList list;
  private final Map<Endpoint, Greeter> greeters = new ConcurrentHashMap<>();
  private volatile boolean greeting;
  private volatile ServerState self = NOBODY;
  private volatile long timeToLiveNanos = Duration.ofSeconds(6).toNanos();

  /**
   * A member's last heartbeat. The member has been continuously reachable since {@code sinceNanos}.
   */
  private record Heard(MemberState state, long atNanos, long sinceNanos) {}

  /**
   * {@code shards} returns this member's status in each shard, and must be cheap. {@code onMove} is called as soon as another member starts or stops serving a shard, so that name servers can publish the change. It must not block.
   */
  Members(
      Transport transport,
      MemberList list,
      TimeSource clock,
      Supplier<List<MemberState.Standing>> shards,
      Followers followers,
      Runnable onMove) {
    this.transport = transport;
    this.clock = clock;
    this.shards = shards;
    this.followers = followers;
    this.onMove = onMove;
    this.list = list;
    list.onChange(this::greetMembers);
  }

  /**
   * Starts sending heartbeats. The port must already be open.
   */
  void start() {
    greeting = true;
    greetMembers();
  }

  private synchronized void greetMembers() {
    List<Endpoint> wanted = greeting ? list.now().members() : List.of();
    greeters.forEach((member, greeter) -> {
      if (!wanted.contains(member)) {
        greeters.remove(member);
        greeter.end();
      }
    });
    for (Endpoint member : wanted) {
      if (!member.equals(transport.self()) && !greeters.containsKey(member)) {
        Greeter greeter = new Greeter(member);
        greeters.put(member, greeter);
        Thread _ = Thread.ofVirtual().name("greeter").start(greeter);
      }
    }
    tellNow();
  }

  @Override
  public List<ServerState> servers() {
    return states().stream()
        .map(MemberState::server)
        .filter(server -> !server.name().isEmpty())
        .sorted(Comparator.comparing(ServerState::name))
        .toList();
  }

  @Override
  public void announce(ServerState state, Duration timeToLive) {
    timeToLiveNanos = timeToLive.toNanos();
    if (!state.equals(self)) {
      self = state;
      tellNow();
    }
  }

  @Override
  public void leave(String server) {
    if (self.name().equals(server)) {
      self = NOBODY;
      tellNow();
    }
  }

  /**
   * Sends heartbeats immediately, after a change that the other members should know.
   */
  void tellNow() {
    greeters.values().forEach(greeter -> greeter.now.release());
  }

  byte[] greeted(MemberState other) throws IOException {
    if (other.member().equals(transport.self().toString())) {
      return own().encode(); // the sender claims this member's address; the response lets it detect the conflict
    }
    hear(other);
    return own().encode();
  }

  /**
   * Returns the last states of all members whose reports have not expired, with this member's first.
   */
  List<MemberState> states() {
    long now = clock.nanos();
    List<MemberState> states = new ArrayList<>();
    states.add(own());
    heard.values().stream()
        .filter(other -> now - other.atNanos() < timeToLiveNanos)
        .map(Heard::state)
        .forEach(states::add);
    return states;
  }

  /**
   * Returns true unless this member and the members that it has just heard from form a majority.
   */
  @Override
  public boolean isCutOff() {
    long now = clock.nanos();
    List<Endpoint> all = list.now().members();
    long there =
        all.stream()
            .filter(member -> member.equals(transport.self()) || isHeard(member, now))
            .count();
    return 2 * there <= all.size();
  }

  private boolean isHeard(Endpoint member, long now) {
    Heard last = heard.get(member.toString());
    return last != null && now - last.atNanos() < PATIENCE.toNanos();
  }

  /**
   * Returns a member's state if the member has been continuously reachable for at least the given time.
   */
  Optional<MemberState> steady(Endpoint member, Duration atLeast) {
    Heard last = heard.get(member.toString());
    long now = clock.nanos();
    return last != null
            && now - last.atNanos() < PATIENCE.toNanos()
            && now - last.sinceNanos() > atLeast.toNanos()
        ? Optional.of(last.state())
        : Optional.empty();
  }

  /**
   * Returns the smallest log end among the stores, reachable or not, or {@link GroupSettings.Witnessing#NEVER_HEARD} if one is unknown.
   */
  long leastEnd(int shard) {
    return list.stores().stream()
        .mapToLong(store ->
            Optional.ofNullable(heard.get(store.toString())).stream()
                .flatMap(last -> last.state().shards().stream())
                .filter(part -> part.shard() == shard)
                .mapToLong(MemberState.Standing::end)
                .findFirst()
                .orElse(GroupSettings.Witnessing.NEVER_HEARD))
        .min()
        .orElse(GroupSettings.Witnessing.NEVER_HEARD);
  }

  /**
   * Returns the state that this member sends to the other members.
   */
  MemberState own() {
    ServerState server = self;
    MemberState own =
        new MemberState(
            transport.self().toString(), server, shards.get(), followers.led(), list.now());
    return own.isWitness() && server.takesShards() ? own.withoutShards() : own;
  }

  void hear(MemberState other) {
    list.offer(other.members());
    list.told(other.member(), other.isWitness());
    followers.heard(other);
    long now = clock.nanos();
    Heard before = heard.get(other.member());
    heard.compute(
        other.member(),
        (_, last) ->
            new Heard(
                other,
                now,
                last == null || now - last.atNanos() > PATIENCE.toNanos()
                    ? now
                    : last.sinceNanos()));
    if (before == null || !served(before.state()).equals(served(other))) {
      onMove.run();
    }
  }

  private static List<ShardState> served(MemberState member) {
    return member.shards().stream()
        .map(it ->
            new ShardState(it.shard(), member.server().name(), it.epoch(), it.address(), true))
        .toList();
  }

  @Override
  public void close() {
    greeting = false;
    greetMembers();
  }

  private final class Greeter implements Runnable {

    private final Endpoint member;
    private final Semaphore now = new Semaphore(0);
    private long heardNanos = clock.nanos();
    private boolean missed;
    private volatile boolean over;

    Greeter(Endpoint member) {
      this.member = member;
    }

    void end() {
      over = true;
      now.release();
    }

    @Override
    public void run() {
      try {
        while (!over) {
          greet();
          boolean _ = now.tryAcquire(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
          int _ = now.drainPermits();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private void greet() {
      try {
        byte[] answer = transport.ask(member, new MemberCall.Greet(own()), PATIENCE);
        hear(MemberState.decode(answer));
        heardNanos = clock.nanos();
        if (missed) {
          missed = false;
          log.info("member {} answers again", member);
        }
      } catch (IOException e) {
        if (!missed && !over && clock.nanos() - heardNanos > MISSED_AFTER.toNanos()) {
          missed = true;
          log.warn(
              "{}; for {} s. Check that its server is up, that its port is open to this" + " server, and that both can authenticate each other: with certificates signed" + " by the authority in storage.raft.tls-authority, or without certificates by" + " running under one account on one machine",
              e.getMessage(),
              MISSED_AFTER.toSeconds());
        }
      }
    }
  }
}
