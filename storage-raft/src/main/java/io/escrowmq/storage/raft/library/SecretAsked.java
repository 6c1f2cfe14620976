package io.escrowmq.storage.raft.library;

import io.escrowmq.storage.raft.library.SecretHandshake.Ends;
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

/**
 * The listener's side of a {@link SecretHandshake}. No data from a connection reaches another handler until the peer has proved that it knows the secret.
 */
final class SecretAsked extends ByteToMessageDecoder {

  static final int PATIENCE_SECONDS = 10;

  private final MemberSecret secret;
  private final ByteBuf greeting = SecretHandshake.greeting();
  private @Nullable Expected expected;

  /**
   * The proof that the caller must send.
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Expected(byte[] proof) {}

  SecretAsked(MemberSecret secret) {
    this.secret = secret;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    var _ =
        context
            .executor()
            .schedule(
                () -> {
                  // Members of earlier releases keep connections open that they do not use yet.
                  if (!context.isRemoved() && !secret.isEarlierMember(context.channel())) {
                    refuse(context, "it did not authenticate in time");
                  }
                },
                PATIENCE_SECONDS,
                TimeUnit.SECONDS);
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws IOException {
    if (expected != null) {
      judge(context, in, expected);
    } else if (!greets(in)) {
      if (secret.isEarlierMember(context.channel())) {
        context.pipeline().remove(this);
      } else {
        in.skipBytes(in.readableBytes());
        refuse(context, "it does not show the secret in " + secret.file().path());
      }
    } else if (in.readableBytes() >= greeting.readableBytes() + SecretHandshake.NUMBER_BYTES) {
      in.skipBytes(greeting.readableBytes());
      challenge(context, SecretHandshake.bytes(in, SecretHandshake.NUMBER_BYTES));
    }
  }

  /**
   * Whether the received bytes are a greeting, or the beginning of one.
   */
  private boolean greets(ByteBuf in) {
    int length = Math.min(in.readableBytes(), greeting.readableBytes());
    return in.slice(in.readerIndex(), length).equals(greeting.slice(0, length));
  }

  private void challenge(ChannelHandlerContext context, byte[] callersNumber) throws IOException {
    byte[] number = MemberRandomness.bytes(SecretHandshake.NUMBER_BYTES);
    byte[] known = secret.file().read();
    Ends ends = Ends.accepted(context.channel());
    expected = new Expected(SecretHandshake.proof(known, Side.CALLER, callersNumber, number, ends));
    byte[] own = SecretHandshake.proof(known, Side.LISTENER, callersNumber, number, ends);
    var _ =
        context.writeAndFlush(
            SecretHandshake.challenge(secret.file().path(), number, own), context.voidPromise());
  }

  private void judge(ChannelHandlerContext context, ByteBuf in, Expected wanted) {
    int head = SecretHandshake.PROOF_BYTES + Short.BYTES;
    if (in.readableBytes() < head) {
      return;
    }
    int name = in.getUnsignedShort(in.readerIndex() + SecretHandshake.PROOF_BYTES);
    if (name > SecretHandshake.LONGEST_NAME) {
      refuse(context, "it is not a member");
    } else if (in.readableBytes() >= head + name) {
      byte[] shown = SecretHandshake.bytes(in, SecretHandshake.PROOF_BYTES);
      in.skipBytes(Short.BYTES);
      String member = in.readCharSequence(name, StandardCharsets.UTF_8).toString();
      if (SecretHandshake.same(shown, wanted.proof())) {
        secret.proved(member);
        context.pipeline().remove(this);
      } else {
        in.skipBytes(in.readableBytes());
        refuse(context, "it does not know the secret in " + secret.file().path());
      }
    }
  }

  private void refuse(ChannelHandlerContext context, String why) {
    if (context.channel().isActive()) {
      secret.refused(context.channel(), why);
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
