package io.escrowmq.storage.raft.library;

import com.alipay.remoting.exception.DeserializationException;
import com.alipay.remoting.rpc.RequestCommand;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.sofa.jraft.rpc.ProtobufSerializer;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;

/** Parses a leader's request without copying its entries, which JRaft copies again anyway. */
final class AppendEntriesSerializer extends ProtobufSerializer {

  @Override
  public <T extends RequestCommand> boolean deserializeContent(T request)
      throws DeserializationException {
    RpcRequestCommand command = (RpcRequestCommand) request;
    // The transport allocates the array for this request and never modifies it.
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(command.getContent()).newCodedInput();
    in.enableAliasing(true);
    try {
      command.setRequestObject(AppendEntriesRequest.parseFrom(in));
    } catch (IOException e) {
      throw new DeserializationException("a leader's request is malformed", e);
    }
    return true;
  }
}
