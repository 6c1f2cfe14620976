package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;

/**
 * Reuses the arrays in which a follower receives large requests. JRaft copies the entries out of a
 * request, so the array is needed only briefly. The array of a request that is never released is
 * left to the garbage collector. Thread-safe.
 */
public final class RequestBufferPool {

  /** Smaller arrays are cheap to allocate. */
  private static final int MIN_POOLED_BYTES = 64 << 10;

  private static final int MAX_POOLED_BYTES = 5 << 20;
  private static final int MAX_ARRAYS = 4;

  private final Deque<byte[]> free = new ArrayDeque<>();
  private final IdentityHashMap<AppendEntriesRequest, byte[]> inUse = new IdentityHashMap<>();

  /** Reads a request of the given size. Its data is valid until {@link #release}. */
  AppendEntriesRequest parse(ByteBuf source, int sizeBytes) throws IOException {
    boolean pooled = sizeBytes >= MIN_POOLED_BYTES && sizeBytes <= MAX_POOLED_BYTES;
    byte[] array = pooled ? take(sizeBytes) : new byte[sizeBytes];
    source.readBytes(array, 0, sizeBytes);
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(array, 0, sizeBytes).newCodedInput();
    in.enableAliasing(true);
    AppendEntriesRequest request = AppendEntriesRequest.parseFrom(in);
    if (pooled) {
      track(request, array);
    }
    return request;
  }

  /** Allows the request's array to be overwritten. */
  synchronized void release(AppendEntriesRequest request) {
    byte[] array = inUse.remove(request);
    if (array != null) {
      free.push(array);
    }
  }

  private synchronized byte[] take(int sizeBytes) {
    byte[] array = free.poll();
    return array != null && array.length >= sizeBytes ? array : new byte[sizeBytes];
  }

  private synchronized void track(AppendEntriesRequest request, byte[] array) {
    if (inUse.size() + free.size() >= MAX_ARRAYS) {
      inUse.clear(); // the transport drops expired requests without notice
    }
    inUse.put(request, array);
  }
}
