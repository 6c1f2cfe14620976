package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.MemberTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Requests missing data from the other members of a shard's group, until this member is stopped.
 *
 * @param throttle limits the transfers of a move; a voter's transfers have no limit
 */
record PeerDataClient(
    GroupSettings settings,
    MemberTransport transport,
    BooleanSupplier stopped,
    TimeSource clock,
    Optional<MoveThrottle> throttle) {

  PeerDataClient(
      GroupSettings settings,
      MemberTransport transport,
      BooleanSupplier stopped,
      TimeSource clock) {
    this(settings, transport, stopped, clock, Optional.empty());
  }

  /**
   * The timeout of a request. It is short because a disconnected member never responds, and another
   * member may have the data too.
   */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  /** The timeout for creating a copy, which links or copies all files of a store. */
  private static final Duration COPY_TIMEOUT = Duration.ofSeconds(60);

  /** Returns all other members, with or without a store. */
  List<Endpoint> all() {
    return settings.members().stream().filter(member -> !member.equals(transport.self())).toList();
  }

  /**
   * Returns the other members that have a store, with the leader last if it is known. The leader
   * may be the new replica of a move that the map does not show as finished yet.
   */
  List<Endpoint> leaderLast(@Nullable PeerId leader) {
    List<Endpoint> others = new ArrayList<>(settings.stores());
    if (leader != null && !settings.list().witness().equals(Optional.of(leader.getEndpoint()))) {
      others.remove(leader.getEndpoint());
      others.addLast(leader.getEndpoint());
    }
    others.remove(transport.self());
    return others;
  }

  /**
   * Sends a request to a member. Blocks. Throws if the member does not respond or reports an error.
   */
  byte[] request(Endpoint member, MemberCall call) throws IOException {
    if (stopped.getAsBoolean()) {
      throw new IOException("this member is being closed");
    }
    boolean copies = call instanceof MemberCall.BeginCopy;
    return transport.request(member, call, copies ? COPY_TIMEOUT : REQUEST_TIMEOUT);
  }

  /** Requests one part of a large transfer, and adjusts the size of the next part. */
  byte[] request(Endpoint member, MemberCall call, PartSize size) throws IOException {
    awaitThrottle();
    long began = clock.nanos();
    byte[] part = request(member, call);
    size.onReceived(part.length, Duration.ofNanos(clock.nanos() - began));
    throttle.ifPresent(limit -> limit.onReceived(part.length));
    return part;
  }

  private void awaitThrottle() {
    Duration pause = throttle.map(MoveThrottle::pause).orElse(Duration.ZERO);
    while (pause.isPositive() && !stopped.getAsBoolean() && clock.sleep(pause)) {
      pause = throttle.orElseThrow().pause();
    }
  }

  /** Returns the part size for a new transfer. */
  PartSize partSize() {
    return throttle.map(limit -> new PartSize(limit::maxPartBytes)).orElseGet(PartSize::new);
  }

  /**
   * Sizes each part of a transfer so that it takes about one second at the previous part's rate.
   * Parts of a fixed size would always time out on a slow link or a busy machine, and abandoned
   * parts delay later ones.
   */
  static final class PartSize {
    private static final int MIN_BYTES = 64 << 10;
    private static final int MAX_BYTES = 4 << 20;
    private static final Duration TARGET_DURATION = Duration.ofSeconds(1);

    private final IntSupplier limit;
    private int bytes = MIN_BYTES;

    PartSize() {
      this(() -> MAX_BYTES);
    }

    private PartSize(IntSupplier limit) {
      this.limit = limit;
    }

    int bytes() {
      return Math.min(bytes, limit.getAsInt());
    }

    void onReceived(int sizeBytes, Duration took) {
      long fitting = sizeBytes * TARGET_DURATION.toNanos() / Math.max(1, took.toNanos());
      bytes = Math.clamp(fitting, MIN_BYTES, Math.min(MAX_BYTES, 2 * bytes));
    }
  }
}
