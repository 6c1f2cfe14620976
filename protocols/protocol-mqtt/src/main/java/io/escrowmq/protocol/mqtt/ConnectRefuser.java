package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.mqtt.wire.MqttPacket;
import io.escrowmq.protocol.mqtt.wire.MqttVersion;
import io.escrowmq.protocol.mqtt.wire.PacketDecoder;
import io.escrowmq.protocol.mqtt.wire.PacketWriter;
import io.escrowmq.protocol.mqtt.wire.ReasonCode;
import io.escrowmq.protocol.net.LingeringClose;
import io.escrowmq.protocol.net.ListenerThreads;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.ReloadingSslContext;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.protocol.net.TlsDetector;
import io.escrowmq.spi.protocol.http.PageRules;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the CONNECT of an MQTT 5 client with "Server unavailable" while its connection cannot be
 * relayed. An MQTT 3.1.1 client is only disconnected, because such clients may treat every refusal
 * as final. Thread-safe.
 */
final class ConnectRefuser {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectRefuser.class);

  /** The client has not logged in, so only the log and the findings have the cause. */
  private static final String REASON =
      "the broker for devices or its database is unavailable; connect again later";

  private final MqttSettings settings;
  private final PageRules pages;
  private final PeerFaultLog faults;
  private final @Nullable ReloadingSslContext tls;

  ConnectRefuser(
      MqttSettings settings, ClientAccessSettings access, boolean hasUsers, TcpListener listener) {
    this.settings = settings;
    this.pages = settings.port().pages(hasUsers);
    this.faults = listener.faults();
    this.tls =
        settings
            .port()
            .certificate()
            .map(files -> new ReloadingSslContext(files, access.certificates(), it -> it))
            .orElse(null);
    if (tls != null) {
      tls.scheduleRefresh(listener.threads());
    }
  }

  /** Takes over a connection from which nothing has been read. Call on its event loop. */
  void refuse(Channel client) {
    client
        .pipeline()
        .addLast(
            new TlsDetector(
                tls == null ? null : tls::current,
                !settings.port().plain(),
                faults,
                MqttSettings.PREFIX),
            new WebSocketDetector(pages, faults, PacketDecoder.MAX_CONNECT_BYTES),
            new PacketDecoder(PacketDecoder.MAX_CONNECT_BYTES),
            new RefusalHandler());
    client.config().setAutoRead(true);
    LingeringClose.closeAfter(client, ListenerThreads.CLOSE_TIMEOUT);
  }

  private static final class RefusalHandler extends SimpleChannelInboundHandler<MqttPacket> {
    private boolean answered;

    @Override
    protected void channelRead0(ChannelHandlerContext context, MqttPacket packet) {
      if (answered) {
        return;
      }
      answered = true;
      if (packet instanceof MqttPacket.Connect connect && connect.version() == MqttVersion.V5) {
        PacketWriter writer =
            new PacketWriter(MqttVersion.V5, connect.connectProperties().maxPacketBytes(), true);
        var _ =
            context.write(
                Unpooled.wrappedBuffer(writer.connAckRefused(ReasonCode.UNAVAILABLE, REASON)));
      }
      WebSocketStreamAdapter.sendClose(context.channel());
      LingeringClose.begin(context.channel());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      LOG.debug("Closing a refused connection: {}", failure.toString());
      var _ = context.close();
    }
  }
}
