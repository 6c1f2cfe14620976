package io.escrowmq.broker.operating;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.escrowmq.broker.encryption.EncryptionKey;
import io.escrowmq.broker.encryption.KeyRing;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Encodes users as rows of version 2, in which the secret is encrypted ({@code
 * docs/internals/formats/users.md}). Every release refuses a version above its own, so an older
 * server never takes the ciphertext for a password.
 */
final class EncryptedUserCodec {

  private static final int VERSION = 2;

  /**
   * The size of the fields that begin a row: the version, the flags and the roles, one byte each.
   */
  private static final int ATTRIBUTE_BYTES = 3;

  private static final int HEADER_BYTES = ATTRIBUTE_BYTES + EncryptionKey.ID_BYTES;
  private static final int CIPHERTEXT_START = HEADER_BYTES + EncryptionKey.NONCE_BYTES;

  /** The plaintext is padded to a multiple of this size, which hides the secret's length. */
  private static final int PADDED_BYTES = 64;

  private EncryptedUserCodec() {}

  static Bytes value(User user, EncryptionKey key, byte[] nonce) {
    byte[] header =
        new ByteWriter()
            .int8(VERSION)
            .int8(UserCodec.flags(user))
            .int8(UserCodec.roleBits(user))
            .raw(HexFormat.of().parseHex(key.id()))
            .toArray();
    byte[] secret = new ByteWriter().modifiedUtf8(user.secret().reveal()).toArray();
    byte[] padded = Arrays.copyOf(secret, Math.ceilDiv(secret.length, PADDED_BYTES) * PADDED_BYTES);
    byte[] ciphertext = key.encrypt(nonce, context(header, UserCodec.key(user.name())), padded);
    return Bytes.wrap(new ByteWriter().raw(header).raw(nonce).raw(ciphertext).toArray());
  }

  /**
   * Returns the id of the encryption key of a row, or {@link KeyRing#PLAINTEXT} for a row of
   * version 1.
   */
  static String keyId(TableRow row) {
    ByteReader in = reader(row);
    if (in.rowVersion(VERSION) < VERSION) {
      return KeyRing.PLAINTEXT;
    }
    return HexFormat.of()
        .formatHex(in.raw(HEADER_BYTES - 1), ATTRIBUTE_BYTES - 1, HEADER_BYTES - 1);
  }

  /**
   * Decrypts a user's row. Returns empty if the row is damaged, was tampered with, or was copied
   * from the row of another user.
   */
  static Optional<User> decode(TableRow row, EncryptionKey key) {
    if (row.value().size() < CIPHERTEXT_START) {
      return Optional.empty();
    }
    ByteReader in = reader(row);
    byte[] header = in.raw(HEADER_BYTES);
    byte[] nonce = in.raw(EncryptionKey.NONCE_BYTES);
    String name = row.key().asUtf8();
    return key.decrypt(nonce, context(header, row.key()), in.rest())
        .map(plaintext -> ByteReader.ofRow("user " + name, plaintext))
        .map(secret ->
            UserCodec.user(name, UserCodec.secret(secret, header[1]), header[1], header[2]));
  }

  /**
   * Decodes only the attributes, which are not encrypted. The returned user has a placeholder
   * secret that no password matches.
   */
  static User decodeWithoutSecret(TableRow row) {
    byte[] header = reader(row).raw(HEADER_BYTES);
    return UserCodec.user(row.key().asUtf8(), Secret.NONE, header[1], header[2]);
  }

  private static ByteReader reader(TableRow row) {
    return ByteReader.ofRow("user " + row.key().asUtf8(), row.value().toArray());
  }

  /**
   * Returns the data that is authenticated together with the ciphertext: the table's name, the
   * row's header and the user's name. The store's identity is omitted, so that backups and copies
   * of the store remain readable.
   */
  private static byte[] context(byte[] header, Bytes name) {
    return new ByteWriter()
        .raw(UserCodec.TABLE.getBytes(US_ASCII))
        .raw(header)
        .raw(name.toArray())
        .toArray();
  }
}
