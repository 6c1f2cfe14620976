package io.escrowmq.storage.raft.library;

import com.alipay.remoting.rpc.RpcCommandType;
import com.alipay.remoting.rpc.protocol.RpcCommandCode;
import com.alipay.remoting.rpc.protocol.RpcProtocol;
import com.alipay.remoting.rpc.protocol.RpcProtocolDecoder;
import com.alipay.remoting.rpc.protocol.RpcProtocolManager;
import com.alipay.remoting.rpc.protocol.RpcRequestCommand;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The transport's decoder, except that a leader's requests are read into the arrays of a {@link
 * RequestBufferPool}. The offsets are those of a request in SOFABolt's {@link RpcProtocol}.
 */
final class AppendEntriesDecoder extends RpcProtocolDecoder {

  private static final int TYPE_AT = 1;
  private static final int COMMAND_AT = 2;
  private static final int CLASS_LENGTH_AT = 14;
  private static final int HEADER_LENGTH_AT = 16;
  static final int CONTENT_LENGTH_AT = 18;
  private static final int CLASS_AT = 22;
  private static final String CLASS_NAME = AppendEntriesRequest.class.getName();

  private final RequestBufferPool buffers;

  AppendEntriesDecoder(RequestBufferPool buffers) {
    super(RpcProtocolManager.DEFAULT_PROTOCOL_CODE_LENGTH);
    this.buffers = buffers;
    // Joins the parts of a request without copying. The default cumulator copies them into a
    // buffer that grows in steps.
    setCumulator(ByteToMessageDecoder.COMPOSITE_CUMULATOR::cumulate);
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws Exception {
    if (!startsWithRequest(in) || !isCompleteAppend(in)) {
      super.decode(context, in, out);
      return;
    }
    int lengthAt = in.readerIndex() + CONTENT_LENGTH_AT;
    int contentBytes = in.getInt(lengthAt);
    // With a length of 0, the transport decodes everything but the content.
    super.decode(context, in.setInt(lengthAt, 0), out);
    RpcRequestCommand command = (RpcRequestCommand) out.removeLast();
    command.setRequestObject(buffers.parse(in, contentBytes));
    out.add(command);
  }

  private static boolean startsWithRequest(ByteBuf in) {
    int at = in.readerIndex();
    return in.readableBytes() >= CLASS_AT
        && in.getByte(at) == RpcProtocol.PROTOCOL_CODE
        && in.getByte(at + TYPE_AT) == RpcCommandType.REQUEST
        && in.getShort(at + COMMAND_AT) == RpcCommandCode.RPC_REQUEST.value();
  }

  private static boolean isCompleteAppend(ByteBuf in) {
    int at = in.readerIndex();
    int classBytes = in.getShort(at + CLASS_LENGTH_AT);
    int headerBytes = in.getShort(at + HEADER_LENGTH_AT);
    int contentBytes = in.getInt(at + CONTENT_LENGTH_AT);
    return classBytes == CLASS_NAME.length()
        && headerBytes >= 0
        && contentBytes > 0
        && contentBytes <= in.readableBytes() - CLASS_AT - classBytes - headerBytes
        && in.toString(at + CLASS_AT, classBytes, StandardCharsets.US_ASCII).equals(CLASS_NAME);
  }
}
