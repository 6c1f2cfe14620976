package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Names that follow from texts. Stateless. */
public final class Digests {
  private static final int BYTES = 16;

  private Digests() {}

  /** A name and a key have one saga at a time in a store. No two stores have the same id. */
  public static String sagaId(String storeSecret, String saga, String key) {
    return of(storeSecret, "saga", saga, key);
  }

  /**
   * Half of a SHA-256 in hexadecimal digits. If one of the texts is secret, nobody else can make
   * it.
   */
  public static String of(String... texts) {
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has SHA-256", e);
    }
    for (String text : texts) {
      byte[] bytes = text.getBytes(UTF_8);
      digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
      digest.update(bytes);
    }
    return HexFormat.of().formatHex(digest.digest(), 0, BYTES);
  }
}
