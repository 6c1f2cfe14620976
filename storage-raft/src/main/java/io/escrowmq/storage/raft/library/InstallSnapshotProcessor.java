package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.impl.core.InstallSnapshotRequestProcessor;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import com.google.protobuf.Message;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Responds to each snapshot request only once. A leader that lost its connection repeats the
 * request while the member is still loading; JRaft rejects it, and responds to the same request
 * again when loading ends. The transport throws on a second response, so JRaft would never record
 * the end of loading, and closing the member would hang. A percent sign in a failure's reason would
 * cause the same hang, because JRaft uses the reason as a format string.
 */
public final class InstallSnapshotProcessor extends InstallSnapshotRequestProcessor {

  private static final Logger log = LoggerFactory.getLogger(InstallSnapshotProcessor.class);

  /**
   * Creates a processor without an executor of its own, so that requests run on the transport's
   * threads.
   */
  public InstallSnapshotProcessor() {
    super(null);
  }

  @Override
  public void handleRequest(RpcContext leader, InstallSnapshotRequest request) {
    super.handleRequest(new SingleResponseContext(leader, new AtomicBoolean()), request);
  }

  @Override
  public @Nullable Message processRequest0(
      RaftServerService member, InstallSnapshotRequest request, RpcRequestClosure answer) {
    return super.processRequest0(
        member, request, new VerbatimErrorClosure(answer.getRpcCtx(), defaultResp()));
  }

  /** Forwards only the first response. */
  private record SingleResponseContext(RpcContext leader, AtomicBoolean given)
      implements RpcContext {

    @Override
    public void sendResponse(Object answer) {
      if (given.compareAndSet(false, true)) {
        leader.sendResponse(answer);
      } else {
        log.debug("the leader already has a response, so {} is dropped", answer);
      }
    }

    @Override
    public Connection getConnection() {
      return leader.getConnection();
    }

    @Override
    public String getRemoteAddress() {
      return leader.getRemoteAddress();
    }
  }

  /** Sends a failure's reason verbatim, because JRaft would treat it as a format string. */
  private static final class VerbatimErrorClosure extends RpcRequestClosure {

    private final Message kind;

    VerbatimErrorClosure(RpcContext leader, Message kind) {
      super(leader, kind);
      this.kind = kind;
    }

    @Override
    public void run(Status status) {
      sendResponse(
          RpcFactoryHelper.responseFactory()
              .newResponse(kind, status.getCode(), "%s", status.getErrorMsg()));
    }
  }
}
