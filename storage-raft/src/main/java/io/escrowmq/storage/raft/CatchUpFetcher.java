package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.commitlog.replica.ReplicaCheckpoint;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.format.LogChunkCodec;
import io.escrowmq.storage.raft.members.MemberCall;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings this member's store up to date when the Raft entries that the store lacks have already
 * been dropped from the leader's Raft log. Fetches the missing part of the commitlog from another
 * member. If retention has deleted that part there, first replaces the store with a copy of that
 * member's files. Runs on JRaft's thread, or for a {@link ReplicaCopier} while there is no node.
 */
record CatchUpFetcher(MemberStore store, PeerDataClient others) {

  private static final Logger log = LoggerFactory.getLogger(CatchUpFetcher.class);

  /**
   * A member that lags by more than this many bytes asks the followers first, to spare the leader.
   * A member with less lag asks the leader first, because the group may need this member for a
   * majority, and the leader is known to be running.
   */
  private static final long LARGE_GAP_BYTES = 64 << 20;

  /**
   * Returns when the store has reached the target state, and throws if no member can supply the
   * data. The leader, if known, is asked first if the gap is small, and last if the gap is large;
   * see {@code LARGE_GAP_BYTES}.
   */
  void catchUpTo(ReplicaCheckpoint target, @Nullable PeerId leader) throws IOException {
    List<String> reasons = new ArrayList<>();
    List<Endpoint> all = others.leaderLast(leader);
    boolean largeGap = target.end() - store.current().end() > LARGE_GAP_BYTES;
    Iterator<Endpoint> members = (largeGap ? all : all.reversed()).iterator();
    while (!hasReached(target)) {
      if (!members.hasNext()) {
        throw new IOException("no other member has the log up to " + target.end() + ": " + reasons);
      }
      try {
        fetch(target, members.next());
      } catch (IOException e) {
        reasons.add(e.getMessage());
      }
    }
  }

  private boolean hasReached(ReplicaCheckpoint target) {
    ReplicaStore current = store.current();
    boolean later = current.lastCheckpoint().entry().index() >= target.entry().index();
    if (!later && current.end() >= target.end()) {
      current.loaded(target); // the log has the data, but no checkpoint records that yet
      return true;
    }
    return later;
  }

  private void fetch(ReplicaCheckpoint target, Endpoint member) throws IOException {
    long from = store.current().end();
    String group = others.settings().group();
    log.info("{} is fetching its log from position {}, from member {}", group, from, member);
    PeerDataClient.PartSize size = others.partSize();
    while (!hasReached(target)) {
      if (!fetchPart(member, size)) {
        throw new IOException(member + " has the log only up to position " + store.current().end());
      }
    }
    log.info("{} has fetched its log from position {} to {}", group, from, store.current().end());
    // Without a checkpoint, a restart before the next regular checkpoint would replay the whole
    // fetched log, however large.
    store.add(open -> {
      ReplicaCheckpoint _ = open.checkpoint();
    });
  }

  /** Fetches the next part of the log, and returns false if the member has nothing more. */
  boolean fetchPart(Endpoint member, PeerDataClient.PartSize size) throws IOException {
    long end = store.current().end();
    MemberCall call = new MemberCall.ReadLog(others.settings().shard(), end, size.bytes());
    LogChunk chunk = LogChunkCodec.decode(ByteBuffer.wrap(others.request(member, call, size)));
    if (chunk.from() > end) {
      long usableBytes = store.usableBytes();
      StoreCopier copier = new StoreCopier(others, store::onIncoming);
      store.replace(folder -> copier.fetch(member, folder, usableBytes));
    } else if (chunk.to() > end) {
      store.add(open -> open.load(chunk));
    }
    return chunk.to() > end;
  }
}
