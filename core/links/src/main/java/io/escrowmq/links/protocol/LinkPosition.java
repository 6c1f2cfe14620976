package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;

/**
 * How far a receiver has copied one queue of a source.
 *
 * @param next the next offset to copy
 * @param reason why the queue is stopped; otherwise empty
 * @param resumeFromMs in the state {@code RESUMING}, the source's store time at which the operator
 *     chose to resume
 * @param missed the number of messages that the source deleted before they were copied
 * @param missedAtMs when the last such loss was noticed
 */
public record LinkPosition(
    QueueId source,
    Target target,
    long next,
    MessageFingerprint last,
    State state,
    String reason,
    long resumeFromMs,
    long missed,
    long missedAtMs) {

  /** The state of a position. The order of the constants is part of the stored format. */
  public enum State {
    ACTIVE,
    /**
     * The source restarted while the queue was not linked, so only the fingerprint can confirm the
     * position.
     */
    UNVERIFIED,
    /** The message at the position could not be stored. The link retries the message. */
    REFUSED,
    /** The source does not match the copied messages. An operator must choose where to resume. */
    DIVERGED,
    /**
     * An operator has chosen {@code resumeFromMs}. The next session converts that time into an
     * offset.
     */
    RESUMING
  }

  /** The queue at the receiver, and the path that is put before each tag (or an empty string). */
  public record Target(QueueId queue, String tagPrefix) {

    void write(ByteWriter out) {
      LinkCodec.write(queue, out).text(tagPrefix);
    }

    static Target read(ByteReader in) {
      return new Target(LinkCodec.queue(in), LinkCodec.text(in));
    }
  }

  /** Returns the position of a newly linked queue. */
  public static LinkPosition initial(QueueId source, Target target, long next) {
    return new LinkPosition(
        source, target, next, MessageFingerprint.NONE, State.ACTIVE, "", 0, 0, 0);
  }

  /** Whether messages may be copied from this position. */
  public boolean isVerified() {
    return state == State.ACTIVE || state == State.REFUSED;
  }

  /** Returns an active position at another offset. */
  public LinkPosition movedTo(long offset, MessageFingerprint fingerprint) {
    return new LinkPosition(
        source, target, offset, fingerprint, State.ACTIVE, "", 0, missed, missedAtMs);
  }

  public LinkPosition withState(State changed, String why) {
    return new LinkPosition(
        source, target, next, last, changed, LinkLimits.printable(why), 0, missed, missedAtMs);
  }

  public LinkPosition resumingFrom(long timeMs) {
    return new LinkPosition(
        source, target, next, last, State.RESUMING, "", timeMs, missed, missedAtMs);
  }

  public LinkPosition withTarget(Target changed) {
    return new LinkPosition(
        source, changed, next, last, state, reason, resumeFromMs, missed, missedAtMs);
  }

  /**
   * Returns this position advanced past messages that the source deleted before they were copied,
   * and counts those messages as missed.
   */
  public LinkPosition afterGap(long messages, long nowMs) {
    return messages == 0
        ? this
        : new LinkPosition(
            source, target, next + messages, last, State.ACTIVE, "", 0, missed + messages, nowMs);
  }

  /**
   * Adds to the missed count without moving the position. For messages that the source had deleted
   * within a range that was copied.
   */
  public LinkPosition withMissed(long messages, long nowMs) {
    return messages == 0
        ? this
        : new LinkPosition(
            source, target, next, last, state, reason, resumeFromMs, missed + messages, nowMs);
  }

  public void write(ByteWriter out) {
    target.write(LinkCodec.write(source, out));
    last.write(out.number(next));
    out.number(LinkCodec.indexOf(state, State.values()))
        .text(reason)
        .number(resumeFromMs)
        .number(missed)
        .number(missedAtMs);
  }

  public static LinkPosition read(ByteReader in) {
    return new LinkPosition(
        LinkCodec.queue(in),
        Target.read(in),
        LinkCodec.offset(in),
        MessageFingerprint.read(in),
        LinkCodec.oneOf(in, State.values()),
        LinkCodec.text(in),
        in.number(),
        in.number(),
        in.number());
  }

  static List<LinkPosition> readAll(ByteReader in) {
    return LinkCodec.list(in, LinkLimits.MAX_QUEUES, LinkPosition::read);
  }
}
