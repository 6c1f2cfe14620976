package io.escrowmq.protocol.http.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.util.List;
import javax.net.ssl.SSLSession;

/**
 * The handshake in which two servers prove that they know a shard's stored key. With TLS, the
 * proofs cover the shard's certificate (channel binding, as in RFC 5929), so a party in between
 * fails, and the servers need no certificate authority. Confined to the event loop.
 */
final class RelayHandshake extends ByteToMessageDecoder {

  static final String KEY_PURPOSE = "http-relay";
  static final int NONCE_BYTES = 16;

  /** A server without the relay rejects these bytes at once, as a malformed request. */
  static final String PREFACE = "\u0001ESCROWMQ-RELAY 1\r\n\r\n";

  private static final int PROOF_BYTES = 32;

  private final boolean isClient;
  private final byte[] key;
  private final String broker;
  private final byte[] ownNonce;
  private final Runnable proven;
  private byte[] peerNonce = new byte[0];
  private boolean failed;

  /**
   * @param proven adds the handlers for frames
   */
  RelayHandshake(
      boolean isClient, byte[] key, String broker, RelayRandomness random, Runnable proven) {
    this.isClient = isClient;
    this.key = key.clone();
    this.broker = broker;
    this.ownNonce = random.nonce();
    this.proven = proven;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (isClient) {
      var _ = context.writeAndFlush(Unpooled.wrappedBuffer(PREFACE.getBytes(UTF_8)));
    }
    context.fireChannelActive();
  }

  /** The server begins, after it has read the preface. */
  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    if (!isClient) {
      var _ = context.writeAndFlush(Unpooled.copiedBuffer(ownNonce));
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws IOException, GeneralSecurityException {
    if (failed) {
      in.skipBytes(in.readableBytes());
    } else if (peerNonce.length == 0 && in.isReadable(NONCE_BYTES)) {
      peerNonce = ByteBufUtil.getBytes(in.readSlice(NONCE_BYTES));
      if (isClient) {
        var _ = context.writeAndFlush(Unpooled.copiedBuffer(ownNonce, proof(context, true)));
      }
    } else if (in.isReadable(PROOF_BYTES)) {
      verify(context, ByteBufUtil.getBytes(in.readSlice(PROOF_BYTES)));
    }
  }

  private void verify(ChannelHandlerContext context, byte[] peerProof)
      throws IOException, GeneralSecurityException {
    failed = !MessageDigest.isEqual(peerProof, proof(context, !isClient));
    if (failed) {
      throw new IOException(
          "the peer is not an upgraded server of this cluster, or does not mean broker " + broker);
    }
    if (!isClient) {
      var _ = context.writeAndFlush(Unpooled.wrappedBuffer(proof(context, false)));
    }
    proven.run();
    context.pipeline().remove(this);
  }

  private byte[] proof(ChannelHandlerContext context, boolean ofClient)
      throws IOException, GeneralSecurityException {
    ByteWriter signed =
        new ByteWriter()
            .bool(ofClient)
            .raw(isClient ? peerNonce : ownNonce)
            .raw(isClient ? ownNonce : peerNonce)
            .text16(broker);
    SslHandler tls = context.pipeline().get(SslHandler.class);
    if (tls != null) {
      SSLSession session = tls.engine().getSession();
      Certificate[] chain =
          isClient ? session.getPeerCertificates() : session.getLocalCertificates();
      signed.raw(chain[0].getEncoded());
    }
    return HashFunctions.newHmacSha256(key).doFinal(signed.toArray());
  }
}
