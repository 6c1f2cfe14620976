package io.escrowmq.storage.raft.remote;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.storage.raft.members.MemberCall;
import java.io.IOException;
import java.util.List;

/** A request to a shard's replica from a server that has none. */
sealed interface ReplicaCall {

  /**
   * Reads rows from a replica that has applied the log up to {@code position}. The response is the
   * end of the replica's log (8 bytes) and a {@link io.escrowmq.storage.raft.members.RowPage}.
   */
  record Read(long position, Query query) implements ReplicaCall {}

  /**
   * Creates the caller's copy of the shard. The response is a {@link BackupCopy}. {@code format} is
   * the log format that the caller reads, which other releases check.
   */
  record BeginBackup(String caller, int format) implements ReplicaCall {}

  /** Reads a part of a file. The response is its bytes without the trailing zeros. */
  record ReadBackup(String caller, long copy, String file, long offset, int bytes)
      implements ReplicaCall {}

  /** Keeps a copy that waits for its turn from expiring. */
  record KeepBackup(String caller, long copy) implements ReplicaCall {}

  /** Deletes a copy. */
  record EndBackup(String caller, long copy) implements ReplicaCall {}

  /** The rows that a {@link Read} requests. */
  sealed interface Query {}

  /** Requests the rows with these keys, in this order. */
  record Get(String table, List<Bytes> keys) implements Query {}

  /** Requests the rows with a prefix; {@code after} is empty for the first row. */
  record Scan(String table, Bytes prefix, Bytes after, int limit) implements Query {}

  /** Requests the names of the tables, as keys. */
  record Names() implements Query {}

  default MemberCall to(int shard) {
    ByteWriter out = new ByteWriter();
    switch (this) {
      case Read(long position, Query query) -> write(out.int8(1).int64(position), query);
      case BeginBackup(String caller, int format) -> out.int8(2).modifiedUtf8(caller).int8(format);
      case ReadBackup(String caller, long copy, String file, long offset, int bytes) ->
          out.int8(3)
              .modifiedUtf8(caller)
              .int64(copy)
              .modifiedUtf8(file)
              .int64(offset)
              .int32(bytes);
      case KeepBackup(String caller, long copy) -> out.int8(4).modifiedUtf8(caller).int64(copy);
      case EndBackup(String caller, long copy) -> out.int8(5).modifiedUtf8(caller).int64(copy);
    }
    return new MemberCall.ToReplica(shard, Bytes.wrap(out.toArray()));
  }

  private static void write(ByteWriter out, Query query) {
    switch (query) {
      case Get(String table, List<Bytes> keys) ->
          out.int8(1).modifiedUtf8(table).list32(keys, (key, to) -> to.bytes32(key.toArray()));
      case Scan(String table, Bytes prefix, Bytes after, int limit) -> {
        out.int8(2).modifiedUtf8(table);
        out.bytes32(prefix.toArray()).bytes32(after.toArray()).int32(limit);
      }
      case Names() -> out.int8(3);
    }
  }

  static ReplicaCall of(MemberCall.ToReplica call) throws IOException {
    return MemberCall.decode(call.request().toArray(), ReplicaCall::read);
  }

  private static ReplicaCall read(ByteReader in) throws IOException {
    int kind = in.uint8();
    return switch (kind) {
      case 1 -> new Read(in.int64(), readQuery(in));
      case 2 -> new BeginBackup(in.modifiedUtf8(), in.uint8());
      case 3 ->
          new ReadBackup(in.modifiedUtf8(), in.int64(), in.modifiedUtf8(), in.int64(), in.int32());
      case 4 -> new KeepBackup(in.modifiedUtf8(), in.int64());
      case 5 -> new EndBackup(in.modifiedUtf8(), in.int64());
      default -> throw new IOException("a member sent an unknown request to a replica: " + kind);
    };
  }

  private static Query readQuery(ByteReader in) throws IOException {
    int kind = in.uint8();
    return switch (kind) {
      case 1 -> new Get(in.modifiedUtf8(), in.list32(_ -> Bytes.wrap(in.bytes32())));
      case 2 ->
          new Scan(
              in.modifiedUtf8(), Bytes.wrap(in.bytes32()), Bytes.wrap(in.bytes32()), in.int32());
      case 3 -> new Names();
      default -> throw new IOException("a member sent an unknown query: " + kind);
    };
  }
}
