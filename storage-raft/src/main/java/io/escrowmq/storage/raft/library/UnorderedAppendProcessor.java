package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.impl.core.AppendEntriesRequestProcessor;
import com.google.protobuf.Message;
import org.jspecify.annotations.Nullable;

/**
 * Responds to a leader's entries and heartbeats immediately. JRaft's own processor orders responses
 * by request sequence number, and restarts the numbering when a connection closes. That processor
 * may then hold back all responses while it waits for a number that was answered long ago, and the
 * leader hears nothing for about 15 s. Unordered responses are safe, because the leader sorts them
 * by sequence number.
 */
public final class UnorderedAppendProcessor extends AppendEntriesRequestProcessor {

  private final RequestBufferPool buffers;

  /** Handles each leader's requests on a dedicated thread, until {@link #destroy}. */
  public UnorderedAppendProcessor(RequestBufferPool buffers) {
    super(null);
    this.buffers = buffers;
  }

  @Override
  public @Nullable Message processRequest0(
      RaftServerService member, AppendEntriesRequest request, RpcRequestClosure answer) {
    Message response = member.handleAppendEntriesRequest(request, answer);
    buffers.release(request); // the node has copied the entries, even if it responds later
    return response;
  }
}
