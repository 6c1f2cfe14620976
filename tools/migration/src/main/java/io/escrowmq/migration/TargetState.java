package io.escrowmq.migration;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The overall state of the migration, stored as one row of the target and written with every batch.
 *
 * <p>The value is, big-endian: int8 version (1), int64 store time, int64 restamped, 32 bytes
 * fingerprint, and the source's name in UTF-8.
 *
 * @param source the source's cluster names
 * @param lastTimeMs the store time of the last message, in milliseconds since the epoch
 * @param restamped the number of messages whose store time was raised to that of the previous
 *     message
 * @param fingerprint the digest of the server's table rows at the end of the last run, which
 *     reveals whether a server has changed the store since; {@link ChainedDigest#START} until a run
 *     has ended
 */
record TargetState(String source, long lastTimeMs, long restamped, Bytes fingerprint) {

  static final String TABLE = "migration";
  static final Bytes KEY = Bytes.utf8("state");

  private static final byte VERSION = 1;
  private static final int FIXED_BYTES = Byte.BYTES + 2 * Long.BYTES + ChainedDigest.BYTES;

  static TargetState begin(String source) {
    return new TargetState(source, 0, 0, ChainedDigest.START);
  }

  TargetState copied(long lastTimeMsNow, long restampedNow) {
    return new TargetState(source, lastTimeMsNow, restampedNow, fingerprint);
  }

  TargetState ended(Bytes fingerprintNow) {
    return new TargetState(source, lastTimeMs, restamped, fingerprintNow);
  }

  Mutation.Put put() {
    byte[] name = source.getBytes(StandardCharsets.UTF_8);
    ByteBuffer value =
        ByteBuffer.allocate(FIXED_BYTES + name.length)
            .put(VERSION)
            .putLong(lastTimeMs)
            .putLong(restamped)
            .put(fingerprint.toArray())
            .put(name);
    return new Mutation.Put(TABLE, KEY, Bytes.wrap(value.array()));
  }

  static TargetState of(TableRow row) {
    ByteBuffer value = ByteBuffer.wrap(row.value().toArray());
    byte version = value.get();
    if (version != VERSION) {
      throw new IllegalStateException(
          "the target's state has the format "
              + version
              + ", written by a newer version of the migration tool");
    }
    long lastTimeMs = value.getLong();
    long restamped = value.getLong();
    byte[] fingerprint = new byte[ChainedDigest.BYTES];
    value.get(fingerprint);
    return new TargetState(
        StandardCharsets.UTF_8.decode(value).toString(),
        lastTimeMs,
        restamped,
        Bytes.wrap(fingerprint));
  }
}
