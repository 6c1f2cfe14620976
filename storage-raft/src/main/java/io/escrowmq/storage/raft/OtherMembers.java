package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The others of a shard's group, who give a member what it lacks until it is stopped. */
record OtherMembers(
    GroupSettings settings, Transport transport, BooleanSupplier stopped, TimeSource clock) {

  /** Somebody else may have it too: a member whose network is lost says nothing for ever. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /** All files of a store are linked or copied meanwhile. */
  private static final Duration COPY_PATIENCE = Duration.ofSeconds(60);

  /** All others, with or without a store. */
  List<Endpoint> all() {
    return settings.members().stream().filter(member -> !member.equals(transport.self())).toList();
  }

  /** Those with a store; the leader comes last if it is known. */
  List<Endpoint> leaderLast(@Nullable PeerId leader) {
    List<Endpoint> others = new ArrayList<>(settings.list().stores());
    others.remove(transport.self());
    if (leader != null && others.remove(leader.getEndpoint())) {
      others.addLast(leader.getEndpoint());
    }
    return others;
  }

  /** Asks one of them; blocks. Throws if it does not answer, or says why it cannot. */
  byte[] ask(Endpoint member, MemberCall call) throws IOException {
    if (stopped.getAsBoolean()) {
      throw new IOException("this member is being closed");
    }
    boolean copies = call instanceof MemberCall.BeginCopy;
    return transport.ask(member, call, copies ? COPY_PATIENCE : PATIENCE);
  }

  /** The same for a part of something large, which tells how large the next one may be. */
  byte[] ask(Endpoint member, MemberCall call, PartSize size) throws IOException {
    long began = clock.nanos();
    byte[] part = ask(member, call);
    size.came(part.length, Duration.ofNanos(clock.nanos() - began));
    return part;
  }

  /**
   * How much to ask for at once: what came in a second lately. Parts of one size never arrive in
   * time on a slow link or a busy machine, and those that were given up delay the next ones.
   */
  static final class PartSize {
    private static final int LEAST_BYTES = 64 << 10;
    private static final int MOST_BYTES = 4 << 20;
    private static final Duration WANTED = Duration.ofSeconds(1);

    private int bytes = LEAST_BYTES;

    int bytes() {
      return bytes;
    }

    void came(int sizeBytes, Duration took) {
      long fitting = sizeBytes * WANTED.toNanos() / Math.max(1, took.toNanos());
      bytes = Math.clamp(fitting, LEAST_BYTES, Math.min(MOST_BYTES, 2 * bytes));
    }
  }
}
