package io.escrowmq.storage.raft.library;

import com.alipay.remoting.DefaultCustomSerializer;
import com.alipay.remoting.InvokeContext;
import com.alipay.remoting.rpc.RequestCommand;
import com.alipay.remoting.rpc.ResponseCommand;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.remoting.rpc.protocol.RpcResponseCommand;

/** A request between members, or its response, as bytes on JRaft's transport. */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record CallMessage(byte[] bytes) {

  /** Passes the bytes through unchanged. */
  public static final class Serializer extends DefaultCustomSerializer {
    @Override
    public <T extends RequestCommand> boolean serializeContent(T request, InvokeContext context) {
      if (request instanceof RpcRequestCommand command
          && command.getRequestObject() instanceof CallMessage message) {
        command.setContent(message.bytes());
        return true;
      }
      return false;
    }

    @Override
    public <T extends ResponseCommand> boolean serializeContent(T response) {
      if (response instanceof RpcResponseCommand command
          && command.getResponseObject() instanceof CallMessage message) {
        command.setContent(message.bytes());
        return true;
      }
      return false;
    }

    @Override
    public <T extends RequestCommand> boolean deserializeContent(T request) {
      if (request instanceof RpcRequestCommand command) {
        byte[] content = command.getContent();
        command.setRequestObject(new CallMessage(content == null ? new byte[0] : content));
        return true;
      }
      return false;
    }

    @Override
    public <T extends ResponseCommand> boolean deserializeContent(
        T response, InvokeContext context) {
      if (response instanceof RpcResponseCommand command) {
        byte[] content = command.getContent();
        command.setResponseObject(new CallMessage(content == null ? new byte[0] : content));
        return true;
      }
      return false;
    }
  }
}
