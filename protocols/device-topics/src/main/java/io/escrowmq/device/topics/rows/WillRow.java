package io.escrowmq.device.topics.rows;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.device.topics.messages.DeviceEnvelope;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.Bytes;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;

/**
 * The stored will of a client.
 *
 * @param from the client's address, for permission checks
 * @param credentialHash a fingerprint of the secret with which the client logged in; 0 if there was
 *     none, or if the user is the administrator defined in the server's configuration
 * @param delaySeconds the delay after the disconnect
 */
public record WillRow(
    InetAddress from, long credentialHash, long delaySeconds, DeviceMessage message) {

  private static final int FORMAT = 1;

  /** Computes the {@link #credentialHash} of a user for the row with the given key. */
  public static long credentialHashOf(Principal user, Bytes key) {
    return user.isConfigured() ? 0 : fingerprint(user, key);
  }

  /**
   * Returns whether the user still has the secret with which this will was registered. For the
   * administrator defined in the server's configuration, the stored hash is 0, or a fingerprint if
   * an earlier release wrote the row.
   */
  public boolean isRegisteredBy(Principal user, Bytes key) {
    return credentialHash == credentialHashOf(user, key)
        || credentialHash == fingerprint(user, key);
  }

  private static long fingerprint(Principal user, Bytes key) {
    return user.secretFingerprint(key.toArray());
  }

  /** Returns the row value. */
  public Bytes value() {
    byte[] payload = new byte[message.payload().remaining()];
    message.payload().duplicate().get(payload);
    ByteWriter out = new ByteWriter().int8(FORMAT).bytes16(from.getAddress());
    out.int64(credentialHash).int32(delaySeconds).text16(message.path()).bytes16(payload);
    return Bytes.wrap(
        new DeviceEnvelope(message.qos(), message.retain(), 0, message.publishProperties())
            .write(out)
            .toArray());
  }

  /** Decodes a row. */
  public static WillRow of(Bytes value) {
    ByteReader in = ByteReader.ofRow("a will", value.toArray());
    DeviceTable.WILLS.requireFormat(in.uint8(), FORMAT);
    InetAddress from = address(in.bytes16());
    long credentialHash = in.int64();
    long delaySeconds = in.uint32();
    String path = in.text16();
    ByteBuffer payload = ByteBuffer.wrap(in.bytes16());
    DeviceEnvelope rest = DeviceEnvelope.read(in);
    return new WillRow(
        from,
        credentialHash,
        delaySeconds,
        new DeviceMessage(path, payload, rest.qos(), rest.retain(), rest.publishProperties()));
  }

  private static InetAddress address(byte[] bytes) {
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalStateException(
          "a stored will has an invalid address length of " + bytes.length + " bytes", e);
    }
  }
}
