package io.escrowmq.protocol.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects TLS by the first byte of a connection: 0x16 begins a TLS handshake, and anything else is plaintext. Both can be served on the same port.
 */
public final class TlsDetector extends ByteToMessageDecoder {

  private static final int HANDSHAKE = 0x16;
  private static final Duration USUAL_PATIENCE = Duration.ofSeconds(10);

  private final @Nullable Supplier<SslContext> tls;
  private final boolean required;
  private final PeerFaults faults;
  private final String prefix;
  private final Duration patience;

  /**
   * Creates the handler for one connection.
   * @param tls null to reject TLS
   * @param required whether plaintext is rejected
   * @param prefix the prefix of the protocol's settings, for example {@code escrowmq.remoting}
   */
  public TlsDetector(
      @Nullable Supplier<SslContext> tls, boolean required, PeerFaults faults, String prefix) {
    this(tls, required, faults, prefix, USUAL_PATIENCE);
  }

  /**
   * Creates the handler with a custom timeout, for a protocol whose clients connect in bursts and so delay each other's handshakes.
   * @param patience the handshake timeout
   */
  public TlsDetector(
      @Nullable Supplier<SslContext> tls,
      boolean required,
      PeerFaults faults,
      String prefix,
      Duration patience) {
    this.patience = patience;
    this.tls = tls;
    this.required = required;
    this.faults = faults;
    this.prefix = prefix;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    boolean handshake = in.getUnsignedByte(in.readerIndex()) == HANDSHAKE;
    if (handshake && tls != null) {
      SslHandler handler = tls.get().newHandler(context.alloc());
      handler.setHandshakeTimeoutMillis(patience.toMillis());
      context.pipeline().addAfter(context.name(), "tls", handler);
    } else if (handshake) {
      refuse(
          context,
          in,
          "it speaks TLS, but TLS is off here; set "
              + prefix
              + ".tls-certificate and tls-key, or turn TLS off in the client");
      return;
    } else if (required) {
      refuse(context, in, "it does not speak TLS, which " + prefix + ".tls=enforced demands");
      return;
    }
    context.pipeline().remove(this);
  }

  private void refuse(ChannelHandlerContext context, ByteBuf in, String why) {
    faults.report(PeerFaults.Kind.TLS, context.channel().remoteAddress(), why);
    in.skipBytes(in.readableBytes());
    var _ = context.close();
  }
}
