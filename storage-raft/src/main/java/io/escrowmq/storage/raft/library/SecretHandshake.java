package io.escrowmq.storage.raft.library;

import io.escrowmq.codec.HashFunctions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import javax.crypto.Mac;
import org.jspecify.annotations.Nullable;

/**
 * The handshake by which two members prove to each other that both can read the listener's secret
 * file, without disclosing the secret.
 *
 * <pre>
 * caller    greeting: a request in version 1 of SOFABolt's protocol, whose content is
 *           0 0x7d  1 version 1  2 nonce (32)
 * listener  0 "EMQS"  4 version 1  5 length of the path (2)  7 path of its secret, nonce (32), proof (32)
 * caller    0 proof (32)  32 length of the name (2)  34 its address in the list of members
 * </pre>
 *
 * A proof is an HMAC-SHA256 of the prover's side, both nonces and both endpoints of the connection,
 * so a proof cannot be replayed on another connection.
 */
final class SecretHandshake {

  static final int NONCE_BYTES = 32;
  static final int PROOF_BYTES = 32;
  static final int MAX_NAME_BYTES = 300;
  static final int MAX_PATH_BYTES = 4096;

  /**
   * The first byte of every frame in version 1 of SOFABolt's protocol, which JRaft uses as its
   * transport.
   */
  private static final byte TRANSPORT = 1;

  private static final int MAGIC = 'E' << 24 | 'M' << 16 | 'Q' << 8 | 'S';
  private static final byte VERSION = 1;

  /** Part of the wire format. Must not change, even if the class is renamed. */
  private static final String REQUEST = "io.escrowmq.storage.raft.library.CallMessage";

  private static final int RESPONSE_TIMEOUT_MS = 5000;

  private SecretHandshake() {}

  /** The listener's challenge. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Challenge(Path secret, byte[] nonce, byte[] proof) {}

  /** Returns the greeting up to the caller's nonce. */
  static ByteBuf greeting() {
    byte[] name = REQUEST.getBytes(StandardCharsets.US_ASCII);
    return Unpooled.buffer()
        .writeByte(TRANSPORT)
        .writeByte(1) // request
        .writeShort(1) // call
        .writeByte(1)
        .writeInt(1) // request id
        .writeByte(1) // serializer, unused for a class with a custom serializer
        .writeInt(RESPONSE_TIMEOUT_MS)
        .writeShort(name.length)
        .writeShort(0)
        .writeInt(2 + NONCE_BYTES)
        .writeBytes(name)
        .writeByte(0x7d)
        .writeByte(VERSION);
  }

  static ByteBuf challenge(Path secret, byte[] nonce, byte[] proof) {
    byte[] path = secret.toString().getBytes(StandardCharsets.UTF_8);
    return Unpooled.buffer()
        .writeInt(MAGIC)
        .writeByte(VERSION)
        .writeShort(path.length)
        .writeBytes(path)
        .writeBytes(nonce)
        .writeBytes(proof);
  }

  /**
   * Reads the listener's challenge, or returns null if it is incomplete. Throws if the bytes are
   * not a challenge.
   */
  static @Nullable Challenge readChallenge(ByteBuf in) throws IOException {
    if (in.readableBytes() < 7) {
      return null;
    }
    int at = in.readerIndex();
    int length = in.getUnsignedShort(at + 5);
    if (in.getInt(at) != MAGIC || in.getByte(at + 4) != VERSION || length > MAX_PATH_BYTES) {
      throw new IOException("it is not a member, or runs an unsupported release");
    }
    if (in.readableBytes() < 7 + length + NONCE_BYTES + PROOF_BYTES) {
      return null;
    }
    in.skipBytes(7);
    String path = in.readCharSequence(length, StandardCharsets.UTF_8).toString();
    try {
      return new Challenge(Path.of(path), bytes(in, NONCE_BYTES), bytes(in, PROOF_BYTES));
    } catch (InvalidPathException e) {
      throw new IOException("it names an invalid path", e);
    }
  }

  static byte[] bytes(ByteBuf in, int length) {
    byte[] bytes = new byte[length];
    in.readBytes(bytes);
    return bytes;
  }

  /** The side that presents a proof. */
  enum Side {
    CALLER,
    LISTENER
  }

  /** The endpoints of one connection, in the same form on both sides. */
  record ConnectionEndpoints(String caller, String listener) {

    static ConnectionEndpoints accepted(Channel channel) {
      return new ConnectionEndpoints(text(channel.remoteAddress()), text(channel.localAddress()));
    }

    static ConnectionEndpoints connected(Channel channel) {
      return new ConnectionEndpoints(text(channel.localAddress()), text(channel.remoteAddress()));
    }

    private static String text(@Nullable SocketAddress address) {
      return address instanceof InetSocketAddress at && !at.isUnresolved()
          ? at.getAddress().getHostAddress().replaceFirst("%.*", "") + " " + at.getPort()
          : String.valueOf(address);
    }
  }

  /** Computes the proof that one side knows the secret. */
  static byte[] proof(
      byte[] secret,
      Side side,
      byte[] callerNonce,
      byte[] listenerNonce,
      ConnectionEndpoints connectionEndpoints) {
    Mac mac = HashFunctions.newHmacSha256(secret);
    mac.update(side.name().getBytes(StandardCharsets.US_ASCII));
    mac.update(callerNonce);
    mac.update(listenerNonce);
    mac.update(
        (connectionEndpoints.caller() + "\n" + connectionEndpoints.listener())
            .getBytes(StandardCharsets.UTF_8));
    return Arrays.copyOf(mac.doFinal(), PROOF_BYTES);
  }

  /** Compares in constant time. */
  static boolean same(byte[] one, byte[] other) {
    return MessageDigest.isEqual(one, other);
  }
}
