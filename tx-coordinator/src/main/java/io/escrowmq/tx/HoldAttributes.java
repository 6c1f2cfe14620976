package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.ParkReason;
import io.escrowmq.tx.rules.MessageCheckRules;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Optional;

/**
 * The attributes that the coordinator stores with a held message. The layout is big-endian and is
 * drawn in {@code docs/internals/formats/transaction-attributes.md}: int8 0x54, int8 version, int8
 * decided, int8 parked, int32 attempts, int64 held at, int64 first check at, int64 deliver at,
 * int64 last asked at, then group, unique key, sender and last asked, each as uint8 length and
 * UTF-8.
 *
 * @param producerGroup the group that may decide the transaction
 * @param uniqueKey the unique key, shortened if it is long; empty if there is none
 * @param sender the client id of the instance that sent the half message
 * @param attempts the number of check-backs that were written to a connection
 * @param heldAtMs when the half message arrived, in milliseconds since the epoch
 * @param firstCheckAtMs when the first check-back is due, in milliseconds since the epoch
 * @param deliverAtMs the earliest time of visibility after a commit, in milliseconds since the
 *     epoch; 0 for immediately
 * @param decided set on a committed message that waits for its delivery time
 * @param parked the reason why check-backs have stopped
 * @param lastAsked the client id that received the last check-back; empty if there was none
 * @param lastAskedAtMs the time of the last check-back; 0 if there was none
 * @param messageRules the message's overrides of the rules of its topic, group and cluster
 * @param agesFromMs the time from which the transaction's age counts: its arrival or its last
 *     re-arming (an operator's restart of the check-backs), in milliseconds since the epoch
 */
record HoldAttributes(
    String producerGroup,
    String uniqueKey,
    String sender,
    int attempts,
    long heldAtMs,
    long firstCheckAtMs,
    long deliverAtMs,
    Optional<Decision> decided,
    Optional<ParkReason> parked,
    String lastAsked,
    long lastAskedAtMs,
    MessageCheckRules messageRules,
    long agesFromMs) {

  private static final byte MAGIC = 0x54;
  private static final byte VERSION = 1;

  /** The layout of version 1, followed by the message's own check-back rules. */
  private static final byte VERSION_WITH_RULES = 2;

  /** The layout of version 2, followed by {@code agesFromMs}. */
  private static final byte VERSION_REARMED = 3;

  private static final int RULES_BYTES = 3 * Integer.BYTES;
  private static final int FIXED_BYTES = 4 + Integer.BYTES + 4 * Long.BYTES;
  private static final int MAX_TEXT_BYTES = 200;
  private static final int KEPT_CHARACTERS = 40;

  /**
   * Returns the attributes of a new hold. A long unique key or client id is replaced by its prefix
   * and a digest.
   */
  static HoldAttributes fresh(
      HalfMessage half, MessageCheckRules own, long nowMs, long firstCheckAtMs) {
    return new HoldAttributes(
        half.producerGroup(),
        shortened(half.uniqueKey().orElse("")),
        shortened(half.clientId()),
        0,
        nowMs,
        firstCheckAtMs,
        half.deliverAtMs(),
        Optional.empty(),
        Optional.empty(),
        "",
        0,
        own,
        nowMs);
  }

  HoldAttributes withCheckSent(String clientId, long nowMs) {
    return changed(attempts + 1, decided, parked, shortened(clientId), nowMs, agesFromMs);
  }

  HoldAttributes with(Optional<Decision> newDecided, Optional<ParkReason> newParked) {
    return changed(attempts, newDecided, newParked, lastAsked, lastAskedAtMs, agesFromMs);
  }

  /**
   * Resets the attempts and the age. Without the reset, a re-armed transaction would be parked
   * again immediately.
   */
  HoldAttributes rearmed(long nowMs) {
    return changed(0, decided, Optional.empty(), lastAsked, lastAskedAtMs, nowMs);
  }

  /** Adjusts all times to a clock that was set back, except for the delivery time. */
  HoldAttributes earlier(ClockStep step, long nowMs) {
    long heldEarlierMs = step.earlierMs(heldAtMs, nowMs);
    return new HoldAttributes(
        producerGroup,
        uniqueKey,
        sender,
        attempts,
        heldAtMs - heldEarlierMs,
        firstCheckAtMs - heldEarlierMs,
        deliverAtMs,
        decided,
        parked,
        lastAsked,
        lastAskedAtMs - (lastAskedAtMs == 0 ? 0 : step.earlierMs(lastAskedAtMs, nowMs)),
        messageRules,
        agesFromMs - step.earlierMs(agesFromMs, nowMs));
  }

  /** Whether the half message has the same producer group and unique key as this hold. */
  boolean sameOrigin(HalfMessage half) {
    return producerGroup.equals(half.producerGroup())
        && uniqueKey.equals(shortened(half.uniqueKey().orElse("")));
  }

  Bytes encode() {
    byte[] group = producerGroup.getBytes(UTF_8);
    byte[] key = uniqueKey.getBytes(UTF_8);
    byte[] from = sender.getBytes(UTF_8);
    byte[] last = lastAsked.getBytes(UTF_8);
    byte version = version();
    ByteBuffer out =
        ByteBuffer.allocate(
            FIXED_BYTES
                + 4
                + group.length
                + key.length
                + from.length
                + last.length
                + (version == VERSION ? 0 : RULES_BYTES)
                + (version == VERSION_REARMED ? Long.BYTES : 0));
    out.put(MAGIC).put(version);
    out.put((byte) (int) decided.map(HoldAttributes::code).orElse(0));
    out.put((byte) (int) parked.map(ParkReason::code).orElse(0));
    out.putInt(attempts).putLong(heldAtMs).putLong(firstCheckAtMs);
    out.putLong(deliverAtMs).putLong(lastAskedAtMs);
    for (byte[] text : new byte[][] {group, key, from, last}) {
      out.put((byte) text.length).put(text);
    }
    if (version != VERSION) {
      out.putInt(messageRules.intervalSeconds())
          .putInt(messageRules.limit())
          .putInt(messageRules.maxAgeSeconds());
    }
    if (version == VERSION_REARMED) {
      out.putLong(agesFromMs);
    }
    return Bytes.wrap(out.array());
  }

  /** Returns the stored code of a decision. Codes must never be changed or reused. */
  private static int code(Decision decision) {
    return switch (decision) {
      case COMMIT -> 1;
      case ROLLBACK -> 2;
    };
  }

  private static Decision decision(int code) {
    return switch (code) {
      case 1 -> Decision.COMMIT;
      case 2 -> Decision.ROLLBACK;
      default -> throw new IllegalArgumentException("unknown decision code " + code);
    };
  }

  /**
   * Returns the oldest format version that can represent these attributes, so that older software
   * can read holds that use no newer feature.
   */
  private byte version() {
    if (agesFromMs != heldAtMs) {
      return VERSION_REARMED;
    }
    return messageRules.equals(MessageCheckRules.NONE) ? VERSION : VERSION_WITH_RULES;
  }

  /**
   * Decodes the attributes. Returns empty if the bytes are not a transaction's attributes, as for a
   * plain delayed message.
   */
  static Optional<HoldAttributes> decode(Bytes bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes.toArray());
    if (in.remaining() < FIXED_BYTES + 4 || in.get() != MAGIC) {
      return Optional.empty();
    }
    byte version = in.get();
    if (version < VERSION || version > VERSION_REARMED) {
      throw new IllegalStateException(
          ("the transaction was written by a newer version of this software (attributes"
                  + " version %s, supported up to %s): start that version to decide it")
              .formatted(version, VERSION_REARMED));
    }
    int decided = in.get();
    int parked = in.get();
    int attempts = in.getInt();
    long heldAtMs = in.getLong();
    long firstCheckAtMs = in.getLong();
    long deliverAtMs = in.getLong();
    long lastAskedAtMs = in.getLong();
    return Optional.of(
        new HoldAttributes(
            text(in),
            text(in),
            text(in),
            attempts,
            heldAtMs,
            firstCheckAtMs,
            deliverAtMs,
            decided == 0 ? Optional.empty() : Optional.of(decision(decided)),
            parked == 0 ? Optional.empty() : Optional.of(ParkReason.ofCode(parked)),
            text(in),
            lastAskedAtMs,
            version == VERSION
                ? MessageCheckRules.NONE
                : new MessageCheckRules(in.getInt(), in.getInt(), in.getInt()),
            version == VERSION_REARMED ? in.getLong() : heldAtMs));
  }

  private HoldAttributes changed(
      int newAttempts,
      Optional<Decision> newDecided,
      Optional<ParkReason> newParked,
      String newLastAsked,
      long newLastAskedAtMs,
      long newAgesFromMs) {
    return new HoldAttributes(
        producerGroup,
        uniqueKey,
        sender,
        newAttempts,
        heldAtMs,
        firstCheckAtMs,
        deliverAtMs,
        newDecided,
        newParked,
        newLastAsked,
        newLastAskedAtMs,
        messageRules,
        newAgesFromMs);
  }

  private static String text(ByteBuffer in) {
    ByteBuffer slice = in.slice(in.position() + 1, in.get(in.position()) & 0xFF);
    in.position(in.position() + 1 + slice.remaining());
    try {
      return UTF_8.newDecoder().decode(slice).toString();
    } catch (CharacterCodingException e) {
      throw new IllegalStateException("the attributes of a transaction contain invalid UTF-8", e);
    }
  }

  /** Returns the text itself or, if it is long, its prefix and a digest. Equal texts stay equal. */
  static String shortened(String text) {
    byte[] utf8 = text.getBytes(UTF_8);
    if (utf8.length <= MAX_TEXT_BYTES) {
      // Replaces characters that UTF-8 cannot encode. ASCII text has none.
      return utf8.length == text.length() ? text : new String(utf8, UTF_8);
    }
    return new String(text.substring(0, KEPT_CHARACTERS).getBytes(UTF_8), UTF_8)
        + "#"
        + HandleGenerator.digest(utf8);
  }
}
