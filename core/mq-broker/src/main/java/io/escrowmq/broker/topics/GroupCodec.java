package io.escrowmq.broker.topics;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes consumer groups as rows of the table {@code groups}. The key is the name in UTF-8. The
 * value starts with an int8 version and the int64 creation time in milliseconds. Version 1 ends
 * there, and implies the settings of a new group.
 *
 * <p>Version 2 adds int8 flags (1 consumes, 2 broadcasts, 4 ordered, 8 notifies), the int32 number
 * of retry queues, the int32 maximum number of retries (negative for the broker's setting), and two
 * maps (attributes, others), each an int32 count and that many name-value pairs.
 *
 * <p>Version 3 adds the retry policy: int8 0 for delay levels; 1 followed by three int64 (initial
 * and maximum delay in milliseconds, multiplier); or 2 followed by an int32 count and that many
 * int64 delays in milliseconds.
 */
public final class GroupCodec {

  public static final String TABLE = "groups";

  /** The stored retry count that selects the broker's setting. */
  public static final int USE_BROKER_RETRIES = -1;

  private static final int VERSION = 3;
  private static final int FIRST_WITH_SETTINGS = 2;
  private static final int FIRST_WITH_POLICY = 3;
  private static final int POLICY_LEVELS = 0;
  private static final int POLICY_EXPONENTIAL = 1;
  private static final int POLICY_CUSTOMIZED = 2;
  private static final int CONSUMES = 1;
  private static final int BROADCASTS = 2;
  private static final int ORDERED = 4;
  private static final int NOTIFIES = 8;

  private GroupCodec() {}

  public static Bytes key(String group) {
    return Bytes.utf8(group);
  }

  public static Bytes value(GroupConfig group, long createdMs) {
    int flags =
        (group.consumes() ? CONSUMES : 0)
            | (group.broadcasts() ? BROADCASTS : 0)
            | (group.ordered() ? ORDERED : 0)
            | (group.notifies() ? NOTIFIES : 0);
    ByteWriter out = new ByteWriter().int8(VERSION).int64(createdMs).int8(flags);
    out.int32(group.retryQueues()).int32(group.maxRetries());
    write(group.attributes(), out);
    write(group.others(), out);
    write(group.retryPolicy(), out);
    return Bytes.wrap(out.toArray());
  }

  public static GroupConfig decode(TableRow row) {
    String name = row.key().asUtf8();
    ByteReader in = ByteReader.ofRow("group " + name, row.value().toArray());
    int version = in.rowVersion(VERSION);
    long _ = in.int64();
    if (version < FIRST_WITH_SETTINGS) {
      return GroupConfig.of(name, USE_BROKER_RETRIES);
    }
    int flags = in.uint8();
    return new GroupConfig(
        name,
        (flags & CONSUMES) != 0,
        (flags & BROADCASTS) != 0,
        (flags & ORDERED) != 0,
        (flags & NOTIFIES) != 0,
        in.int32(),
        in.int32(),
        read(in),
        read(in),
        version < FIRST_WITH_POLICY ? RetryPolicy.LEVELS : readPolicy(in));
  }

  static void write(Map<String, String> pairs, ByteWriter out) {
    out.int32(pairs.size());
    new TreeMap<>(pairs).forEach((name, value) -> out.modifiedUtf8(name).modifiedUtf8(value));
  }

  static Map<String, String> read(ByteReader in) {
    Map<String, String> pairs = new LinkedHashMap<>();
    for (int left = in.int32(); left > 0; left--) {
      pairs.put(in.modifiedUtf8(), in.modifiedUtf8());
    }
    return pairs;
  }

  private static void write(RetryPolicy policy, ByteWriter out) {
    switch (policy) {
      case RetryPolicy.Levels _ -> out.int8(POLICY_LEVELS);
      case RetryPolicy.Exponential(long initialMs, long maxMs, long multiplier) ->
          out.int8(POLICY_EXPONENTIAL).int64(initialMs).int64(maxMs).int64(multiplier);
      case RetryPolicy.Customized(List<Long> delaysMs) ->
          out.int8(POLICY_CUSTOMIZED).list32(delaysMs, (delayMs, _) -> out.int64(delayMs));
    }
  }

  private static RetryPolicy readPolicy(ByteReader in) {
    int kind = in.uint8();
    return switch (kind) {
      case POLICY_LEVELS -> RetryPolicy.LEVELS;
      case POLICY_EXPONENTIAL -> new RetryPolicy.Exponential(in.int64(), in.int64(), in.int64());
      case POLICY_CUSTOMIZED -> new RetryPolicy.Customized(in.list32(ByteReader::int64));
      default -> throw in.malformed("unknown retry policy kind " + kind);
    };
  }
}
