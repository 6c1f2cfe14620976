package io.escrowmq.broker.encryption;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.escrowmq.codec.HashFunctions;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** An AES-256-GCM key. The string form is the key's id, which is not secret. Immutable. */
public final class EncryptionKey {

  public static final int KEY_BYTES = 32;
  public static final int ID_BYTES = 8;
  public static final int NONCE_BYTES = 12;

  private static final int TAG_BYTES = 16;

  private final String id;
  private final SecretKeySpec key;

  /** Derives the id and the AES key separately, so that the id reveals nothing about the key. */
  EncryptionKey(byte[] material) {
    this.id = HexFormat.of().formatHex(derive(material, "escrowmq key id"), 0, ID_BYTES);
    this.key = new SecretKeySpec(derive(material, "escrowmq user secrets"), "AES");
  }

  private static byte[] derive(byte[] material, String purpose) {
    return HashFunctions.newHmacSha256(material).doFinal(purpose.getBytes(US_ASCII));
  }

  /** Returns the id, in 16 lower-case hexadecimal digits. */
  public String id() {
    return id;
  }

  /**
   * Returns the ciphertext, followed by the authentication tag.
   *
   * @param nonce random bytes that are used only once
   * @param context data that is not encrypted, and without which decryption fails
   */
  public byte[] encrypt(byte[] nonce, byte[] context, byte[] plaintext) {
    try {
      return cipher(Cipher.ENCRYPT_MODE, nonce, context).doFinal(plaintext);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the Java runtime lacks AES-GCM", e);
    }
  }

  /** Returns the plaintext; empty if the nonce, the context or the ciphertext was changed. */
  public Optional<byte[]> decrypt(byte[] nonce, byte[] context, byte[] ciphertext) {
    if (ciphertext.length < TAG_BYTES) {
      return Optional.empty();
    }
    try {
      return Optional.of(cipher(Cipher.DECRYPT_MODE, nonce, context).doFinal(ciphertext));
    } catch (AEADBadTagException changed) {
      return Optional.empty();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the Java runtime lacks AES-GCM", e);
    }
  }

  private Cipher cipher(int mode, byte[] nonce, byte[] context) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
    cipher.updateAAD(context);
    return cipher;
  }

  @Override
  public String toString() {
    return id;
  }
}
