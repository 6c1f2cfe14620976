package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.spi.storage.FileRange;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.DefaultFileRegion;
import io.netty.channel.DefaultMessageSizeEstimator;
import io.netty.channel.FileRegion;
import io.netty.channel.MessageSizeEstimator;
import io.netty.handler.ssl.SslHandler;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/**
 * Writes a frame whose body lies partly in files. The kernel sends these parts from the page cache
 * ({@code sendfile}), and the other parts are copied. Must be called on the channel's event loop.
 */
public final class FileBackedFrameWriter {

  /**
   * Counts file regions towards a connection's unsent bytes, which Netty's default does not. A
   * client that does not read could otherwise keep any number of log segment files from being
   * deleted.
   */
  public static final MessageSizeEstimator SIZE_ESTIMATOR =
      () -> {
        MessageSizeEstimator.Handle standard = DefaultMessageSizeEstimator.DEFAULT.newHandle();
        return message ->
            message instanceof FileRegion region ? (int) region.count() : standard.size(message);
      };

  private FileBackedFrameWriter() {}

  /**
   * Returns whether the channel can send file regions. A TLS channel cannot, because it must
   * encrypt the bytes in memory.
   */
  public static boolean isSupported(Channel channel) {
    return channel.pipeline().get(SslHandler.class) == null;
  }

  /**
   * Writes the frame.
   *
   * @param ranges maps the index of a body buffer to a file range with the same bytes; buffers
   *     without an entry are copied
   * @param releaseBody run when the last part was sent or dropped
   */
  public static void write(
      Channel channel,
      RemotingCommand command,
      List<ByteBuffer> body,
      Map<Integer, FileRange> ranges,
      Runnable releaseBody) {
    ByteBuf copied = channel.alloc().ioBuffer(FrameEncoder.HEADER_ESTIMATE_BYTES);
    SharedRelease release = new SharedRelease(releaseBody);
    try {
      FrameEncoder.encodeHeader(command, FrameEncoder.bodyBytes(body), copied);
      for (int i = 0; i < body.size(); i++) {
        FileRange range = ranges.get(i);
        if (range == null) {
          copied.writeBytes(body.get(i).duplicate());
        } else {
          writeCopied(channel, copied);
          var _ = channel.write(new SharedFileRegion(range, release), channel.voidPromise());
        }
      }
      writeCopied(channel, copied);
    } catch (RuntimeException | Error e) {
      // Close the connection, because a partially written frame would corrupt the stream.
      var _ = channel.close();
      throw e;
    } finally {
      copied.release();
      release.run();
    }
  }

  private static void writeCopied(Channel channel, ByteBuf copied) {
    if (copied.isReadable()) {
      var _ = channel.write(copied.copy(), channel.voidPromise());
      copied.clear();
    }
  }

  /**
   * A reference count that starts at 1 and runs an action when it reaches 0. Confined to the event
   * loop.
   */
  private static final class SharedRelease implements Runnable {
    private final Runnable action;
    private int users = 1;

    SharedRelease(Runnable action) {
      this.action = action;
    }

    @Override
    public void run() {
      if (--users == 0) {
        action.run();
      }
    }
  }

  /**
   * A file region that does not close its file when released, because the store owns the file.
   * Netty's native transports need a subclass of {@link DefaultFileRegion}.
   */
  private static final class SharedFileRegion extends DefaultFileRegion {
    private final SharedRelease release;

    SharedFileRegion(FileRange range, SharedRelease release) {
      super(range.file(), range.offset(), range.length());
      this.release = release;
      release.users++;
    }

    @Override
    protected void deallocate() {
      release.run();
    }
  }
}
