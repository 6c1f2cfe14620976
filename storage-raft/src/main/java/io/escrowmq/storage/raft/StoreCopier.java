package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.raft.CatchUpSource.CopyList;
import io.escrowmq.storage.raft.members.MemberCall;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches all files of another member's store.
 *
 * @param onWritten is called with the size of each part that has been written, in bytes
 */
record StoreCopier(PeerDataClient others, IntConsumer onWritten) {

  private static final Logger log = LoggerFactory.getLogger(StoreCopier.class);

  /**
   * Asks the member to create a copy, and fetches the copy into a new folder if there is enough
   * disk space.
   */
  void fetch(Endpoint member, Path folder, long usableBytes) throws IOException {
    GroupSettings settings = others.settings();
    CopyList list =
        CopyList.decode(others.request(member, new MemberCall.BeginCopy(settings.shard())));
    long bytes = list.files().values().stream().mapToLong(Long::longValue).sum();
    try {
      if (bytes > usableBytes) {
        throw new StorageException.Full(
            "a copy of "
                + settings.group()
                + " needs "
                + bytes
                + " bytes, but the free disk space is only "
                + usableBytes);
      }
      log.info("{} is fetching a full copy of {} bytes from {}", settings.group(), bytes, member);
      for (Map.Entry<String, Long> file : list.files().entrySet()) {
        fetch(member, list.copy(), file.getKey(), file.getValue(), folder);
      }
    } finally {
      end(member, list.copy());
    }
  }

  private void fetch(Endpoint member, long copy, String name, long size, Path folder)
      throws IOException {
    Path file = folder.resolve(name).normalize();
    if (!file.startsWith(folder)) {
      throw new IOException(member + " listed a file outside its copy: " + name);
    }
    Files.createDirectories(file.getParent());
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      PeerDataClient.PartSize parts = others.partSize();
      while (out.position() < size) {
        int length = (int) Math.min(parts.bytes(), size - out.position());
        int shard = others.settings().shard();
        ByteBuffer part =
            ByteBuffer.wrap(
                others.request(
                    member,
                    new MemberCall.ReadCopy(shard, copy, name, out.position(), length),
                    parts));
        if (part.remaining() != length) {
          throw new IOException(
              member + " sent " + part.remaining() + " bytes instead of " + length);
        }
        while (part.hasRemaining()) {
          int _ = out.write(part);
        }
        out.force(false); // syncing the whole file at once would stall other syncs on the same disk
        onWritten.accept(length);
      }
    }
  }

  private void end(Endpoint member, long copy) {
    try {
      byte[] _ = others.request(member, new MemberCall.EndCopy(others.settings().shard(), copy));
    } catch (IOException e) {
      log.info(
          "the copy on {} could not be released and stays there for a while: {}",
          member,
          e.getMessage());
    }
  }
}
