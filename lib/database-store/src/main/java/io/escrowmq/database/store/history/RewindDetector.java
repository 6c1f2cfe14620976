package io.escrowmq.database.store.history;

import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a rewind, which is the loss of acknowledged commits after a restore or a failover of the
 * database. Compares the newest commit of the database with the last commit that this server knows.
 * While the store is open, that commit is known exactly. Before the writer's first database
 * session, the commit comes from the {@link LastCommitFile}, or from the {@link ShardObserver} if
 * another server had the store. Used by the writer thread, except for {@link #save}.
 */
public final class RewindDetector {

  private static final Logger LOG = LoggerFactory.getLogger(RewindDetector.class);

  /**
   * How many message positions and row versions are skipped after a rewind of unknown extent. Lost
   * writes that this server never saw may have used them, and they must not be reused.
   */
  private static final long UNKNOWN_WRITES_MARGIN = 10_000_000;

  /** A file that is older than this dates from an earlier ownership of the store. */
  private static final long MAX_FILE_LAG_MS = 60_000;

  private final LastCommitFile file;
  private final CommitMark observed;
  private final QueueHeadCache heads;
  private final TimeSource time;

  /**
   * The content of the {@link LastCommitFile}, which is needed only until the first writer session.
   */
  private LastCommitFile.Content saved;

  private volatile CommitMark committed = CommitMark.NONE;

  /**
   * A detected rewind.
   *
   * @param position the last position that a lost message may have had
   * @param version the last version that a lost row may have had
   */
  public record Detection(StoreRewind rewind, long position, long version) {}

  /**
   * Creates a detector, and reads the last commit that was saved in {@code file}.
   *
   * @param observed the last commit that this server saw another server make
   */
  public RewindDetector(
      LastCommitFile file, CommitMark observed, QueueHeadCache heads, TimeSource time) {
    this.file = file;
    this.saved = file.read();
    this.observed = observed;
    this.heads = heads;
    this.time = time;
  }

  /** Records a commit that the database must not lose. */
  public void committed(CommitMark mark) {
    committed = mark;
    saved = LastCommitFile.Content.EMPTY;
  }

  /**
   * Records the commit with which a writer session starts, if the session is the first, or if the
   * database has messages beyond the last known commit. Such messages come from a commit whose
   * outcome was unknown. Consumers can read them from now on, so losing them would be a rewind.
   */
  public void sessionStarted(CommitMark mark) {
    if (!isOpen() || mark.position() > committed.position()) {
      committed(mark);
    }
  }

  /** Whether a queue in the database ends before a message that this server knows. */
  public boolean lacksMessages(Map<QueueId, QueueHead> found) {
    return heads.ends().entrySet().stream()
        .anyMatch(known -> endOf(found, known.getKey()) < known.getValue());
  }

  /** Whether the database lacks a commit that this server knows. */
  public boolean isRewound(CommitMark newest) {
    return lostCommit(newest).isPresent();
  }

  /** Whether this server's own evidence reaches about as far as the database, or further. */
  public boolean knowsHistoryOf(CommitMark newest) {
    return saved.mark().storeMs() >= newest.storeMs() - MAX_FILE_LAG_MS;
  }

  /** Whether the database has fewer commits than this server has made since it opened the store. */
  public boolean lacksOwnCommits(CommitMark newest) {
    return newest.group() < committed.group();
  }

  /**
   * Returns what the database has lost, if anything, and logs it.
   *
   * @param found the heads of the queues in the database
   */
  public Optional<Detection> detect(CommitMark newest, Map<QueueId, QueueHead> found) {
    if (!isOpen() && newest.group() == 0 && saved.mark().position() > 0) {
      LOG.warn(
          "the store is new, although this server has stored messages in a database and schema of"
              + " the same name before; none of those messages is in this store");
    }
    return lostCommit(newest).map(lost -> describe(lost, newest, found));
  }

  /** Writes the last commit to the file. May be called on any thread. */
  public void save() {
    CommitMark mark = committed;
    if (!mark.equals(CommitMark.NONE)) {
      file.write(mark, heads::ends);
    }
  }

  /** Whether the writer has started a database session since this server opened the store. */
  private boolean isOpen() {
    return !committed.equals(CommitMark.NONE);
  }

  private Optional<CommitMark> lostCommit(CommitMark newest) {
    if (isOpen()) {
      return Optional.of(committed).filter(mark -> mark.isLostIn(newest));
    }
    // Tables without any commit do not count as a rewind: an operator who recreates the tables
    // starts a new store.
    return Stream.of(saved.mark(), observed)
        .filter(mark -> newest.group() > 0 && mark.isLostIn(newest))
        .reduce(CommitMark::max);
  }

  private Detection describe(CommitMark lost, CommitMark newest, Map<QueueId, QueueHead> found) {
    boolean exact = isOpen();
    Map<QueueId, Long> before = new HashMap<>(exact ? heads.ends() : savedEnds(newest));
    found.forEach((queue, head) -> before.merge(queue, head.next(), Math::max));
    SortedMap<QueueId, QueueBounds> queues = new TreeMap<>();
    before.forEach((queue, end) -> {
      long next = endOf(found, queue);
      if (end > (exact ? next : 0)) {
        queues.put(queue, new QueueBounds(next, end));
      }
    });
    // Choose a store time after that of the lost commit, which shows other servers that this rewind
    // has been recorded.
    long atMs = Math.max(time.nowMs(), lost.storeMs() + 1);
    StoreRewind rewind = new StoreRewind(atMs, newest.storeMs(), lost.storeMs(), exact, queues);
    log(rewind);
    long margin = exact ? 0 : UNKNOWN_WRITES_MARGIN;
    CommitMark highest = lost.max(newest);
    return new Detection(rewind, highest.position() + margin, highest.version() + margin);
  }

  private static long endOf(Map<QueueId, QueueHead> found, QueueId queue) {
    QueueHead head = found.get(queue);
    return head == null ? 0 : head.next();
  }

  private Map<QueueId, Long> savedEnds(CommitMark newest) {
    return saved.mark().isLostIn(newest) ? saved.ends() : Map.of();
  }

  private void log(StoreRewind rewind) {
    LOG.error(
        "the database {} has gone back in time and lacks acknowledged writes: {}. A standby that was"
            + " behind was promoted, a backup was restored, or the database lost commits in a"
            + " crash. Have the producers send the lost messages again, and check the"
            + " transactions and sagas of that period",
        file.store(),
        rewind.summary());
    rewind
        .lostOffsets()
        .forEach((queue, offsets) ->
            LOG.error(
                "lost messages in {}: topic {}, queue {}, offsets {}",
                file.store(),
                queue.topic(),
                queue.queue(),
                offsets));
  }
}
