package io.escrowmq.storage.raft.library;

import com.alipay.remoting.rpc.protocol.RpcCommandEncoder;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.MessageToByteEncoder;

/**
 * Encodes a request that has {@link OutgoingEntries}, and copies the entries straight into the
 * socket's buffer. The transport would first copy them into a new array for each follower. The
 * bytes sent are the same, because the data is the request's last Protobuf field.
 */
final class AppendEntriesEncoder extends MessageToByteEncoder<RpcRequestCommand> {

  /** The maximum size of a Protobuf field's tag and length. */
  private static final int MAX_FIELD_HEADER_BYTES = 10;

  private final RpcCommandEncoder commands = new RpcCommandEncoder();

  @Override
  public boolean acceptOutboundMessage(Object message) {
    return message instanceof RpcRequestCommand request
        && request.getInvokeContext() != null
        && request.getInvokeContext().get(OutgoingEntries.CONTEXT_KEY) != null;
  }

  @Override
  protected void encode(ChannelHandlerContext context, RpcRequestCommand request, ByteBuf out)
      throws Exception {
    OutgoingEntries entries = request.getInvokeContext().get(OutgoingEntries.CONTEXT_KEY);
    commands.encode(context, request, out);
    int contentAt = out.writerIndex() - request.getContentLength();
    byte[] fieldHeader = new byte[MAX_FIELD_HEADER_BYTES];
    CodedOutputStream field = CodedOutputStream.newInstance(fieldHeader);
    field.writeTag(AppendEntriesRequest.DATA_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    field.writeUInt32NoTag(entries.sizeBytes());
    out.writeBytes(fieldHeader, 0, field.getTotalBytesWritten());
    entries.writeTo(out);
    out.setInt(AppendEntriesDecoder.CONTENT_LENGTH_AT, out.writerIndex() - contentAt);
  }
}
