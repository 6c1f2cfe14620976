package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.storage.commitlog.replica.EntryId;
import io.escrowmq.storage.commitlog.replica.ReplicaCheckpoint;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import io.escrowmq.storage.raft.members.MemberList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * JRaft's snapshot of a shard. The store itself is the snapshot, so the file only records the
 * store's durable checkpoint. A second file holds the member list, because after a snapshot JRaft
 * drops the log entries that contain the list. The format is big-endian: magic "EMQS" (4), version
 * (4), store id, epoch, index, end, first position (8 each), CRC-32C of all preceding bytes (4).
 */
final class SnapshotFile {

  /** The file's name in the snapshot folder. */
  static final String NAME = "checkpoint";

  private static final String MEMBERS = "members";

  private static final int MAGIC = 'E' << 24 | 'M' << 16 | 'Q' << 8 | 'S';
  private static final int VERSION = 1;
  private static final int BODY_BYTES = 2 * Integer.BYTES + 5 * Long.BYTES;

  private SnapshotFile() {}

  /**
   * Adds a checkpoint and the member list to a new snapshot. Returns false if JRaft does not accept
   * the files.
   */
  static boolean add(SnapshotWriter snapshot, ReplicaCheckpoint state, MemberList list)
      throws IOException {
    Path folder = Path.of(snapshot.getPath());
    write(folder, state);
    AtomicFileWriter.write(folder.resolve(MEMBERS), list.current().text());
    return snapshot.addFile(NAME) && snapshot.addFile(MEMBERS);
  }

  /**
   * Returns a snapshot's checkpoint, and updates the member list if the snapshot's list is newer.
   */
  static ReplicaCheckpoint load(SnapshotReader snapshot, MemberList list) throws IOException {
    Path folder = Path.of(snapshot.getPath());
    Path members = folder.resolve(MEMBERS);
    if (Files.exists(members)) { // the first version did not write this file
      list.offer(MemberList.VersionedList.parse(Files.readString(members)));
    }
    return read(folder);
  }

  static void write(Path folder, ReplicaCheckpoint state) throws IOException {
    ByteBuffer out =
        ByteBuffer.allocate(BODY_BYTES + Integer.BYTES)
            .putInt(MAGIC)
            .putInt(VERSION)
            .putLong(state.storeId())
            .putLong(state.entry().epoch())
            .putLong(state.entry().index())
            .putLong(state.end())
            .putLong(state.first());
    AtomicFileWriter.write(folder.resolve(NAME), out.putInt(checksum(out)).array());
  }

  static ReplicaCheckpoint read(Path folder) throws IOException {
    Path file = folder.resolve(NAME);
    ByteBuffer in = ByteBuffer.wrap(Files.readAllBytes(file));
    if (in.remaining() != BODY_BYTES + Integer.BYTES
        || in.getInt() != MAGIC
        || in.getInt() != VERSION
        || in.getInt(BODY_BYTES) != checksum(in)) {
      throw new IOException(file + " is not a snapshot of a shard, or is damaged");
    }
    long storeId = in.getLong();
    EntryId entry = new EntryId(in.getLong(), in.getLong());
    return new ReplicaCheckpoint(storeId, entry, in.getLong(), in.getLong());
  }

  private static int checksum(ByteBuffer whole) {
    return HashFunctions.crc32c(whole.slice(0, BODY_BYTES));
  }
}
