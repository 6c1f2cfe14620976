package io.escrowmq.archive.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import java.util.Map;

/**
 * The row of an archived object.
 *
 * @param lockedUntilMs 0 if the object has no lock
 * @param unusedSinceMs the time, by {@code RetentionClock.observedMs}, since which no message of
 *     the object is readable, or {@link #IN_USE}
 * @param marks for every queue of the topic, how far the queue is uploaded including this object.
 *     The values never decrease from one object to the next, which allows a binary search
 */
public record ObjectRow(
    ObjectName name,
    String versionId,
    long sizeBytes,
    Bytes sha256,
    long firstStoreMs,
    long lastStoreMs,
    long lockedUntilMs,
    long unusedSinceMs,
    Map<Integer, UploadMark> marks) {

  public static final long IN_USE = -1;

  static final String TABLE = "archive-objects";

  public UploadMark mark(int queue) {
    return marks.getOrDefault(queue, UploadMark.NONE);
  }

  public ObjectRow unusedSince(long observedMs) {
    return new ObjectRow(
        name,
        versionId,
        sizeBytes,
        sha256,
        firstStoreMs,
        lastStoreMs,
        lockedUntilMs,
        observedMs,
        marks);
  }

  ObjectRow withVersionId(String id) {
    return storedAs(id, lockedUntilMs);
  }

  /** Returns a copy with this version id and end of the lock. */
  public ObjectRow storedAs(String id, long lockEndMs) {
    return new ObjectRow(
        name, id, sizeBytes, sha256, firstStoreMs, lastStoreMs, lockEndMs, unusedSinceMs, marks);
  }

  static Bytes key(String topic, long number) {
    return Bytes.wrap(new ByteWriter().raw(topic.getBytes(UTF_8)).int8(0).int64(number).toArray());
  }

  public Mutation put(String topic) {
    ByteWriter out = new ByteWriter().number(1).int32(name.generation()).int32(name.nonce());
    out.text(versionId).number(sizeBytes).bytes(sha256.toArray());
    out.number(firstStoreMs).number(lastStoreMs).number(lockedUntilMs).number(unusedSinceMs);
    UploadMark.write(marks, out);
    return new Mutation.Put(TABLE, key(topic, name.number()), Bytes.wrap(out.toArray()));
  }

  public Mutation delete(String topic) {
    return new Mutation.Delete(TABLE, key(topic, name.number()));
  }

  static ObjectRow decode(long number, Bytes value) {
    ByteReader in = ByteReader.ofRow("an archived object", value.toArray()).version(1);
    return new ObjectRow(
        new ObjectName(number, in.int32(), in.int32()),
        in.text(),
        in.number(),
        Bytes.wrap(in.bytes()),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        UploadMark.read(in));
  }
}
