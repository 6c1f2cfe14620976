package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts the pagination cursors of transaction listings, because a cursor may contain the handle
 * of a transaction that the caller may not see. Uses AES-GCM with a nonce that is derived from the
 * plaintext, so that equal positions have equal cursors and no nonce is used for two plaintexts.
 * Thread-safe.
 */
final class CursorCipher {

  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  private final SecretKeySpec key;
  private final byte[] nonceKey;

  /** Creates a cipher with keys that are the same on every server of the store. */
  CursorCipher(HandleGenerator handleGenerator) {
    this.key = new SecretKeySpec(handleGenerator.keyFor("register cursor"), "AES");
    this.nonceKey = handleGenerator.keyFor("register cursor nonce");
  }

  String encrypt(String text) {
    try {
      byte[] plain = text.getBytes(UTF_8);
      byte[] nonce =
          Arrays.copyOf(HashFunctions.newHmacSha256(nonceKey).doFinal(plain), NONCE_BYTES);
      byte[] sealed = cipher(Cipher.ENCRYPT_MODE, nonce).doFinal(plain);
      byte[] all = Arrays.copyOf(nonce, NONCE_BYTES + sealed.length);
      System.arraycopy(sealed, 0, all, NONCE_BYTES, sealed.length);
      return Base64.getUrlEncoder().withoutPadding().encodeToString(all);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the JDK lacks AES-GCM", e);
    }
  }

  /**
   * Decrypts a cursor.
   *
   * @throws IllegalArgumentException if no server of this store created the cursor
   */
  String decrypt(String cursor) {
    try {
      byte[] all = Base64.getUrlDecoder().decode(cursor);
      byte[] nonce = Arrays.copyOf(all, NONCE_BYTES);
      int length = Math.max(0, all.length - NONCE_BYTES);
      return new String(
          cipher(Cipher.DECRYPT_MODE, nonce).doFinal(all, all.length - length, length), UTF_8);
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "the cursor is malformed or was not issued by this store: " + cursor, e);
    }
  }

  private Cipher cipher(int mode, byte[] nonce) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, nonce));
    return cipher;
  }
}
