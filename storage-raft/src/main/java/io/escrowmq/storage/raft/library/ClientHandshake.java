package io.escrowmq.storage.raft.library;

import io.escrowmq.storage.raft.library.SecretHandshake.Challenge;
import io.escrowmq.storage.raft.library.SecretHandshake.ConnectionEndpoints;
import io.escrowmq.storage.raft.library.SecretHandshake.Side;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The caller's side of a {@link SecretHandshake}. No other data is sent until the handshake is
 * complete.
 */
final class ClientHandshake extends ByteToMessageDecoder {

  private final MemberSecret secret;
  private final PreAuthWriteBuffer writes;
  private final byte[] nonce = MemberRandomness.bytes(SecretHandshake.NONCE_BYTES);

  ClientHandshake(MemberSecret secret, PreAuthWriteBuffer writes) {
    this.secret = secret;
    this.writes = writes;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) throws Exception {
    var _ =
        context.writeAndFlush(SecretHandshake.greeting().writeBytes(nonce), context.voidPromise());
    var _ =
        context
            .executor()
            .schedule(
                () -> {
                  if (!context.isRemoved()) {
                    fail(context, new IOException("it did not authenticate in time"));
                  }
                },
                ServerHandshake.TIMEOUT_SECONDS,
                TimeUnit.SECONDS);
    super.channelActive(context);
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws IOException {
    @Nullable Challenge challenge = SecretHandshake.readChallenge(in);
    if (challenge != null) {
      sendProof(context, challenge);
      finish(context);
    }
  }

  private void sendProof(ChannelHandlerContext context, Challenge challenge) throws IOException {
    byte[] known = secret.file().readOther(challenge.secret());
    ConnectionEndpoints connectionEndpoints = ConnectionEndpoints.connected(context.channel());
    byte[] expected =
        SecretHandshake.proof(known, Side.LISTENER, nonce, challenge.nonce(), connectionEndpoints);
    if (!SecretHandshake.same(expected, challenge.proof())) {
      throw new IOException("it does not know the secret in " + challenge.secret());
    }
    byte[] name = secret.self().getBytes(StandardCharsets.UTF_8);
    var _ =
        context.write(
            Unpooled.buffer()
                .writeBytes(
                    SecretHandshake.proof(
                        known, Side.CALLER, nonce, challenge.nonce(), connectionEndpoints))
                .writeShort(name.length)
                .writeBytes(name),
            context.voidPromise());
  }

  /**
   * Ends the handshake: sends the writes that were held back during it, and removes this handler.
   */
  private void finish(ChannelHandlerContext context) {
    writes.release();
    context.flush();
    context.pipeline().remove(this);
  }

  private void fail(ChannelHandlerContext context, Exception cause) {
    writes.fail(cause);
    var _ = context.close();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    boolean decodingFailed = cause instanceof DecoderException;
    Throwable reason = Objects.requireNonNullElse(decodingFailed ? cause.getCause() : null, cause);
    fail(
        context,
        new IOException("this server rejected the connection: " + reason.getMessage(), reason));
  }
}
