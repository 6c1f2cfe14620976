package io.escrowmq.broker.offsets;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ProgressReport.Status;
import io.escrowmq.spi.protocol.PullRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * The reader that owns a group's position in one queue, and the crashes of its predecessors. Only
 * in memory: after the broker's start, the first reader to appear is the owner, unless the position
 * was reset. Thread-safe; never blocks.
 */
public final class ReaderTenure {

  /** How long an acquisition waits for a connected reader to release the queue. */
  private static final long RELEASE_TIMEOUT_MS = 10_000;

  private static final int MAX_FORMER_READERS = 32;
  private static final int MAX_SEQUENCES = 1_024;
  private static final long NEVER = Long.MIN_VALUE;

  /** A late repetition of their acquisitions must not make these readers owners again. */
  private final SequencedSet<String> former = new LinkedHashSet<>();

  /** The last report of each recent reader, including POP consumers and former owners. */
  private final SequencedMap<String, Long> sequences = new LinkedHashMap<>();

  /** The pulls of the owner. */
  private static final class Pulls {
    private long offset;
    private long servedUntil;
    private long leasedResponses;

    /** The leases in the responses that the reader has yet to count. */
    private final List<LeaseId> uncounted = new ArrayList<>();
  }

  private String reader = "";
  private @Nullable ClientConnection connection;
  private boolean adopts = true;
  private long contestedAtMs = NEVER;
  private Pulls pulls = new Pulls();

  /** The unfinished messages below these offsets have been through one crash, or two. */
  private long crashedUntil;

  private long crashedTwiceUntil;

  /** Makes a reader the owner. The time is on the monotonic clock. */
  public synchronized Status acquire(String id, ClientConnection from, long nowMs) {
    if (former.contains(id)) {
      return Status.REVOKED;
    }
    ClientConnection owner = connection;
    if (owner != null && !id.equals(reader)) {
      if (!owner.isOpen()) {
        crashedTwiceUntil = Math.max(crashedTwiceUntil, Math.min(crashedUntil, pulls.servedUntil));
        crashedUntil = Math.max(crashedUntil, pulls.servedUntil);
      } else if (!owner.id().equals(from.id()) && awaitsRelease(nowMs)) {
        return Status.BUSY;
      }
      end();
    }
    take(id, from);
    return Status.ACCEPTED;
  }

  private boolean awaitsRelease(long nowMs) {
    if (contestedAtMs == NEVER || nowMs - contestedAtMs > 2 * RELEASE_TIMEOUT_MS) {
      contestedAtMs = nowMs;
    }
    return nowMs - contestedAtMs < RELEASE_TIMEOUT_MS;
  }

  /** Whether a reader owns the queue. Notes the reader's connection, which may be a new one. */
  public synchronized boolean admits(String id, ClientConnection from) {
    boolean owns = adopts || id.equals(reader);
    if (owns && (adopts || from.isOpen())) {
      take(id, from);
    }
    return owns;
  }

  synchronized boolean hasOwner() {
    return connection != null;
  }

  public synchronized boolean isOwner(String id) {
    return id.equals(reader);
  }

  private void take(String id, ClientConnection from) {
    reader = id;
    connection = from;
    adopts = false;
  }

  /** Whether a reader's report with this number, or a later one, has been applied. */
  public synchronized boolean hasApplied(String id, long number) {
    return number <= sequences.getOrDefault(id, NEVER);
  }

  public synchronized void onApplied(String id, long number, boolean released) {
    sequences.putLast(id, Math.max(number, sequences.getOrDefault(id, NEVER)));
    if (sequences.size() > MAX_SEQUENCES) {
      sequences.pollFirstEntry();
    }
    if (released && id.equals(reader)) {
      end();
    }
  }

  /** Notes a pull of the owner. Returns the lease that the reader has thereby confirmed, if any. */
  public synchronized Optional<LeaseId> onPull(PullRequest request) {
    if (!isCurrent(request)) {
      return Optional.empty();
    }
    pulls.offset = request.offset();
    long counted = request.reader().leasedResponses();
    if (counted == pulls.leasedResponses) {
      return Optional.empty();
    }
    // If a pull was repeated, it is unknown which of the responses has arrived.
    Optional<LeaseId> received =
        pulls.uncounted.stream().findFirst().filter(_ -> pulls.uncounted.size() == 1);
    pulls.leasedResponses = counted;
    pulls.uncounted.clear();
    return received;
  }

  /** Whether a pull is the owner's, and the owner has not continued without its response. */
  public synchronized boolean isCurrent(PullRequest request) {
    return request.reader().id().equals(reader)
        && request.offset() >= pulls.offset
        && request.reader().leasedResponses() >= pulls.leasedResponses;
  }

  public synchronized void onLeased(LeaseId lease) {
    if (pulls.uncounted.size() < 2) {
      pulls.uncounted.add(lease);
    }
  }

  public synchronized void onServed(long untilOffset) {
    pulls.servedUntil = Math.max(pulls.servedUntil, untilOffset);
  }

  /** Returns the number of crashes that an unrecorded message has been through, at most 2. */
  public synchronized int crashesOf(long offset) {
    return offset < crashedTwiceUntil ? 2 : offset < crashedUntil ? 1 : 0;
  }

  /** Ends the ownership, because the position was set on purpose. */
  public synchronized void revoke() {
    end();
    crashedUntil = 0;
    crashedTwiceUntil = 0;
  }

  private void end() {
    if (!reader.isEmpty() && former.add(reader) && former.size() > MAX_FORMER_READERS) {
      former.removeFirst();
    }
    reader = "";
    connection = null;
    adopts = false;
    pulls = new Pulls();
    contestedAtMs = NEVER;
  }
}
