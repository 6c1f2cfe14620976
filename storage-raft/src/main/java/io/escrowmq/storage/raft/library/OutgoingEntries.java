package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The data of a leader's request, on its way from JRaft's buffer to the {@link
 * AppendEntriesEncoder}. JRaft may reuse that buffer once the request has completed, and a request
 * can time out before it is encoded. Thread-safe.
 */
final class OutgoingEntries {

  /** The key of this object in the request's invoke context. */
  static final String CONTEXT_KEY = "escrowmq.entries";

  private final int sizeBytes;
  private @Nullable ByteString data;

  OutgoingEntries(ByteString data) {
    this.sizeBytes = data.size();
    this.data = data;
  }

  int sizeBytes() {
    return sizeBytes;
  }

  /** Appends the data to the buffer. Throws if the request has completed. */
  synchronized void writeTo(ByteBuf out) throws IOException {
    if (data == null) {
      throw new IOException("the request has failed or timed out before it could be sent");
    }
    data.copyTo(out.ensureWritable(sizeBytes).nioBuffer(out.writerIndex(), sizeBytes));
    out.writerIndex(out.writerIndex() + sizeBytes);
  }

  /** Returns a callback that ends all access to JRaft's buffer before JRaft learns the result. */
  InvokeCallback revokingBefore(InvokeCallback callback) {
    return new InvokeCallback() {
      @Override
      public void complete(@Nullable Object result, @Nullable Throwable failure) {
        revoke();
        callback.complete(result, failure);
      }

      @Override
      public Executor executor() {
        return callback.executor();
      }
    };
  }

  private synchronized void revoke() {
    data = null;
  }
}
