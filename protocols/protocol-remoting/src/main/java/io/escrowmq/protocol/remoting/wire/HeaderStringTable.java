package io.escrowmq.protocol.remoting.wire;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Interns the names and values that occur in most headers, to avoid allocating them for each
 * request. This is only an optimization. A string is compared as up to three 8-byte words, padded
 * with zero bytes. No interned string contains a zero byte.
 */
final class HeaderStringTable {
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private static final String TEXTS =
      // Header members and their values
      "code flag language opaque version remark extFields serializeTypeCurrentRPC JSON ROCKETMQ"
          + " JAVA GO CPP PYTHON DOTNET RUST NODE_JS"
          // Fields of client requests, and of responses to the server's requests
          + " bname topic queueId queueOffset producerGroup"
          + " consumerGroup group commitLogOffset tranStateTableOffset commitOrRollback"
          + " fromTransactionCheck msgId transactionId sysFlag bornTimestamp properties"
          + " reconsumeTimes maxReconsumeTimes batch unitMode defaultTopic defaultTopicQueueNums"
          + " maxMsgNums commitOffset subscription suspendTimeoutMillis subVersion expressionType"
          + " maxMsgBytes setZeroIfNotFound timestamp boundaryType clientID clientId offset"
          + " delayLevel originMsgId originTopic exp expType extraInfo initMode invisibleTime order"
          + " pollTime bornTime attemptId acceptStandardJsonOnly AccessKey Signature repeated"
          // Common field values
          + " true false 10 11 12 13 14 15 16 32 -1 TAG TBW102 *";

  private static final int MAX_LENGTH = 3 * Long.BYTES;
  private static final int SLOT_BITS = 9;
  private static final int SLOTS = 1 << SLOT_BITS;

  /**
   * An open-addressing hash table of the strings; {@code FIRST}, {@code SECOND} and {@code THIRD}
   * hold each string's three 8-byte words at the same index. Never modified after initialization.
   */
  private static final String[] KNOWN = new String[SLOTS];

  private static final long[] FIRST = new long[SLOTS];
  private static final long[] SECOND = new long[SLOTS];
  private static final long[] THIRD = new long[SLOTS];

  /**
   * The one-character strings, indexed by their ASCII character. Most field names in a send request
   * have one character.
   */
  private static final String[] CHARACTERS = new String[128];

  static {
    Arrays.setAll(CHARACTERS, character -> Character.toString(character).intern());
    for (String text : TEXTS.split(" ", -1)) {
      byte[] ascii = text.getBytes(StandardCharsets.US_ASCII);
      byte[] padded = Arrays.copyOf(ascii, MAX_LENGTH);
      long first = word(padded, 0, ascii.length);
      long second = word(padded, 8, ascii.length - 8);
      long third = word(padded, 16, ascii.length - 16);
      int slot = slot(first, second, third);
      while (KNOWN[slot] != null) {
        slot = next(slot);
      }
      KNOWN[slot] = text;
      FIRST[slot] = first;
      SECOND[slot] = second;
      THIRD[slot] = third;
    }
  }

  private HeaderStringTable() {}

  /**
   * Returns the interned string for these bytes, or null if there is none.
   *
   * @param ascii the bytes, followed by at least seven more bytes
   */
  static @Nullable String find(byte[] ascii, int from, int length) {
    if (length > MAX_LENGTH) {
      return null;
    }
    if (length == 1 && ascii[from] >= 0) {
      return CHARACTERS[ascii[from]];
    }
    long first = word(ascii, from, length);
    long second = word(ascii, from + 8, length - 8);
    long third = word(ascii, from + 16, length - 16);
    int slot = slot(first, second, third);
    while (KNOWN[slot] != null) {
      if (FIRST[slot] == first && SECOND[slot] == second && THIRD[slot] == third) {
        // Compare the lengths too, because trailing zero bytes in the input look like padding.
        return KNOWN[slot].length() == length ? KNOWN[slot] : null;
      }
      slot = next(slot);
    }
    return null;
  }

  /**
   * Reads the next eight of the remaining bytes, padded with zeros if fewer remain. Returns 0 if
   * none remain.
   */
  private static long word(byte[] ascii, int at, int remaining) {
    if (remaining <= 0) {
      return 0;
    }
    long word = (long) WORDS.get(ascii, at);
    return remaining >= Long.BYTES ? word : word & (1L << remaining * Byte.SIZE) - 1;
  }

  private static int slot(long first, long second, long third) {
    long mixed = (first + second * 31 + third * 961) * 0x9FB21C651E98DF25L;
    return (int) (mixed >>> Long.SIZE - SLOT_BITS);
  }

  private static int next(int slot) {
    return slot + 1 & SLOTS - 1;
  }
}
