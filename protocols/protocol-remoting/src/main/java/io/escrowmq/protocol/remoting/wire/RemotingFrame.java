package io.escrowmq.protocol.remoting.wire;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * A decoded frame. The body is a retained slice of the connection's read buffer, so the receiver
 * must release the frame exactly once.
 *
 * @param command the header; without fields and remark if the frame was rejected
 * @param body the bytes after the header, possibly empty
 * @param refusal the reason why the frame was dropped, to be reported to the peer; null if the
 *     frame was read
 */
public record RemotingFrame(RemotingCommand command, ByteBuf body, @Nullable Refusal refusal) {

  /** The reason for dropping a frame whose sender can still get a response. */
  public sealed interface Refusal {
    /** The header or the whole frame exceeds the size limit. A retry cannot succeed. */
    record TooLong(int frameBytes, int headerBytes, FrameLimits limits) implements Refusal {}

    /** Too much memory is currently used by other incomplete frames. A retry may succeed. */
    record NoMemory(int frameBytes) implements Refusal {}
  }

  /** Creates a frame that was read completely. */
  public RemotingFrame(RemotingCommand command, ByteBuf body) {
    this(command, body, null);
  }

  /** Releases the body buffer. */
  public void release() {
    body.release();
  }
}
