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

/**
 * Requests missing data from the other members of a shard's group, until this member is stopped.
 */
record OtherMembers(
    GroupSettings settings, Transport transport, BooleanSupplier stopped, TimeSource clock) {

  /**
   * Another member may have the data too, and a member that has lost its network never responds.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /**
   * Covers linking or copying all files of a store.
   */
  private static final Duration COPY_PATIENCE = Duration.ofSeconds(60);

  /**
   * Returns all other members, with or without a store.
   */
  List<Endpoint> all() {
    return settings.members().stream().filter(member -> !member.equals(transport.self())).toList();
  }

  /**
   * Returns the other members that have a store, with the leader last if it is known.
   */
  List<Endpoint> leaderLast(@Nullable PeerId leader) {
    List<Endpoint> others = new ArrayList<>(settings.list().stores());
    others.remove(transport.self());
    if (leader != null && others.remove(leader.getEndpoint())) {
      others.addLast(leader.getEndpoint());
    }
    return others;
  }

  /**
   * Sends a request to a member. Blocks. Throws if the member does not respond or reports an error.
   */
  byte[] ask(Endpoint member, MemberCall call) throws IOException {
    if (stopped.getAsBoolean()) {
      throw new IOException("this member is being closed");
    }
    boolean copies = call instanceof MemberCall.BeginCopy;
    return transport.ask(member, call, copies ? COPY_PATIENCE : PATIENCE);
  }

  /**
   * Requests one part of a large transfer, and adjusts the size of the next part.
   */
  byte[] ask(Endpoint member, MemberCall call, PartSize size) throws IOException {
    long began = clock.nanos();
    byte[] part = ask(member, call);
    size.came(part.length, Duration.ofNanos(clock.nanos() - began));
    return part;
  }

  /**
   * Adapts the size of each request to the amount that recently arrived in one second. Parts of a fixed size would always time out on a slow link or a busy machine, and abandoned parts delay later ones.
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
