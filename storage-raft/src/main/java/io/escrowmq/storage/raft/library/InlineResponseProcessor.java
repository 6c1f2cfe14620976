package io.escrowmq.storage.raft.library;

import com.alipay.remoting.ProtocolCode;
import com.alipay.remoting.ProtocolManager;
import com.alipay.remoting.RemotingCommand;
import com.alipay.remoting.RemotingContext;
import com.alipay.remoting.rpc.RpcRemoting;
import com.alipay.remoting.rpc.protocol.RpcCommandCode;
import com.alipay.remoting.rpc.protocol.RpcProtocol;
import com.alipay.remoting.rpc.protocol.RpcResponseProcessor;
import java.lang.invoke.MethodHandles;
import java.util.concurrent.ExecutorService;

/**
 * Matches a response with its request on the connection's event loop. By default, JRaft's transport
 * (SOFABolt) hands this step to a pool thread. That is a wasted thread switch, because the step
 * only wakes the caller or the executor of JRaft's callback.
 */
final class InlineResponseProcessor extends RpcResponseProcessor {

  /** Replaces the transport's processor for all connections. */
  static void register() {
    try {
      MethodHandles.lookup().ensureInitialized(RpcRemoting.class); // registers the protocol
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("the transport cannot be initialized", e);
    }
    ProtocolManager.getProtocol(ProtocolCode.fromBytes(RpcProtocol.PROTOCOL_CODE))
        .getCommandHandler()
        .registerProcessor(RpcCommandCode.RPC_RESPONSE, new InlineResponseProcessor());
  }

  @Override
  public void process(RemotingContext context, RemotingCommand response, ExecutorService unused) {
    doProcess(context, response);
  }
}
