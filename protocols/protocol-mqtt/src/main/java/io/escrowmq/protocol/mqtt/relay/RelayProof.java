package io.escrowmq.protocol.mqtt.relay;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.Mac;

/**
 * The challenge-response proof with which a server identifies the client whose connection it relays
 * ({@code docs/internals/formats/devices.md}). The device broker sends a nonce, and receives the
 * client's address with an HMAC of nonce and address, under a key that only the servers of this
 * cluster have. Stateless.
 */
public final class RelayProof {

  /**
   * The label that is passed to {@code DeviceCluster.key} to obtain the HMAC key for these proofs.
   */
  public static final String PURPOSE = "mqtt-relay";

  static final int CHALLENGE_BYTES = 16;

  private static final int FORMAT = 1;
  private static final int ADDRESS_BYTES = 16;
  private static final int CLAIM_BYTES = 1 + 1 + ADDRESS_BYTES + 2;
  private static final int MAC_BYTES = 32;
  static final int BYTES = CLAIM_BYTES + MAC_BYTES;

  private RelayProof() {}

  static byte[] of(byte[] key, byte[] challenge, InetSocketAddress client) {
    byte[] address = client.getAddress().getAddress();
    byte[] claim =
        new ByteWriter()
            .int8(FORMAT)
            .int8(address.length)
            .raw(Arrays.copyOf(address, ADDRESS_BYTES))
            .int16(client.getPort())
            .toArray();
    return new ByteWriter().raw(claim).raw(code(key, challenge, claim)).toArray();
  }

  /** Returns whether a proof can begin with this byte. */
  static boolean isValidFirstByte(int firstByte) {
    return firstByte == FORMAT;
  }

  /**
   * Returns the client's address, or empty if no server of the cluster created this proof for this
   * challenge.
   */
  static Optional<InetSocketAddress> check(byte[] key, byte[] challenge, byte[] proof) {
    byte[] code = code(key, challenge, Arrays.copyOf(proof, CLAIM_BYTES));
    if (!MessageDigest.isEqual(code, Arrays.copyOfRange(proof, CLAIM_BYTES, BYTES))) {
      return Optional.empty();
    }
    try {
      InetAddress address = InetAddress.getByAddress(Arrays.copyOfRange(proof, 2, 2 + proof[1]));
      return Optional.of(
          new InetSocketAddress(address, ByteBuffer.wrap(proof).getChar(CLAIM_BYTES - 2)));
    } catch (UnknownHostException e) {
      throw new IllegalStateException(
          "a relay proof has an invalid address length of " + proof[1] + " bytes", e);
    }
  }

  private static byte[] code(byte[] key, byte[] challenge, byte[] claim) {
    Mac mac = HashFunctions.newHmacSha256(key);
    mac.update(challenge);
    return mac.doFinal(claim);
  }
}
