package io.escrowmq.storage.raft.library;

import io.escrowmq.storage.raft.library.SecretHandshake.ConnectionEndpoints;
import io.escrowmq.storage.raft.library.SecretHandshake.Side;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listener's side of a {@link SecretHandshake}. No data from a connection reaches another
 * handler until the peer has proved that it knows the secret.
 */
final class ServerHandshake extends ByteToMessageDecoder {

  static final int TIMEOUT_SECONDS = 10;

  private static final Logger log = LoggerFactory.getLogger(ServerHandshake.class);

  private final MemberSecret secret;
  private final ByteBuf greeting = SecretHandshake.greeting();
  private @Nullable Expected expected;

  /** The proof that the caller must send. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Expected(byte[] proof) {}

  ServerHandshake(MemberSecret secret) {
    this.secret = secret;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    var _ =
        context
            .executor()
            .schedule(
                () -> {
                  if (!context.isRemoved()) {
                    refuse(context, "it did not authenticate in time");
                  }
                },
                TIMEOUT_SECONDS,
                TimeUnit.SECONDS);
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws IOException {
    if (expected != null) {
      verify(context, in, expected);
    } else if (!startsWithGreeting(in)) {
      in.skipBytes(in.readableBytes());
      refuse(context, "it did not prove that it knows the secret in " + secret.file().path());
    } else if (in.readableBytes() >= greeting.readableBytes() + SecretHandshake.NONCE_BYTES) {
      in.skipBytes(greeting.readableBytes());
      challenge(context, SecretHandshake.bytes(in, SecretHandshake.NONCE_BYTES));
    }
  }

  /** Whether the received bytes are a greeting, or the beginning of one. */
  private boolean startsWithGreeting(ByteBuf in) {
    int length = Math.min(in.readableBytes(), greeting.readableBytes());
    return in.slice(in.readerIndex(), length).equals(greeting.slice(0, length));
  }

  private void challenge(ChannelHandlerContext context, byte[] callerNonce) throws IOException {
    byte[] nonce = MemberRandomness.bytes(SecretHandshake.NONCE_BYTES);
    byte[] known = secret.file().read();
    ConnectionEndpoints connectionEndpoints = ConnectionEndpoints.accepted(context.channel());
    expected =
        new Expected(
            SecretHandshake.proof(known, Side.CALLER, callerNonce, nonce, connectionEndpoints));
    byte[] own =
        SecretHandshake.proof(known, Side.LISTENER, callerNonce, nonce, connectionEndpoints);
    var _ =
        context.writeAndFlush(
            SecretHandshake.challenge(secret.file().path(), nonce, own), context.voidPromise());
  }

  private void verify(ChannelHandlerContext context, ByteBuf in, Expected expectedProof) {
    int head = SecretHandshake.PROOF_BYTES + Short.BYTES;
    if (in.readableBytes() < head) {
      return;
    }
    int name = in.getUnsignedShort(in.readerIndex() + SecretHandshake.PROOF_BYTES);
    if (name > SecretHandshake.MAX_NAME_BYTES) {
      refuse(context, "it is not a member");
    } else if (in.readableBytes() >= head + name) {
      byte[] shown = SecretHandshake.bytes(in, SecretHandshake.PROOF_BYTES);
      in.skipBytes(Short.BYTES);
      String member = in.readCharSequence(name, StandardCharsets.UTF_8).toString();
      if (SecretHandshake.same(shown, expectedProof.proof())) {
        log.debug("member {} has authenticated with this member's secret", member);
        context.pipeline().remove(this);
      } else {
        in.skipBytes(in.readableBytes());
        refuse(context, "it does not know the secret in " + secret.file().path());
      }
    }
  }

  private void refuse(ChannelHandlerContext context, String reason) {
    if (context.channel().isActive()) {
      secret.logRefusal(context.channel(), reason);
      var _ = context.close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof DecoderException) {
      Throwable reason = Objects.requireNonNullElse(cause.getCause(), cause);
      refuse(context, String.valueOf(reason.getMessage()));
    } else {
      var _ = context.close(); // a network failure, not a fault of the caller
    }
  }
}
