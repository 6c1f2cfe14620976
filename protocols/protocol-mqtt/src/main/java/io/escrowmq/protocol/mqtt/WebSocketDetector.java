package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.spi.protocol.http.PageRules;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import java.util.List;

/**
 * Detects a WebSocket handshake by its first byte: no valid first MQTT packet begins with the G of
 * {@code GET}.
 */
final class WebSocketDetector extends ByteToMessageDecoder {

  private static final int MAX_HEADER_BYTES = 16 * 1024;

  private final PageRules pages;
  private final PeerFaultLog faults;
  private final int maxPacketBytes;

  WebSocketDetector(PageRules pages, PeerFaultLog faults, int maxPacketBytes) {
    this.pages = pages;
    this.faults = faults;
    this.maxPacketBytes = maxPacketBytes;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    ChannelPipeline pipeline = context.pipeline();
    if (in.getByte(in.readerIndex()) == 'G') {
      HttpDecoderConfig limits =
          new HttpDecoderConfig()
              .setMaxInitialLineLength(MAX_HEADER_BYTES)
              .setMaxHeaderSize(MAX_HEADER_BYTES);
      pipeline.addAfter(context.name(), "http", new HttpServerCodec(limits));
      pipeline.addAfter("http", "request", new HttpObjectAggregator(0));
      pipeline.addAfter(
          "request", "socket", new WebSocketStreamAdapter(pages, faults, maxPacketBytes));
    }
    pipeline.remove(this);
  }
}
