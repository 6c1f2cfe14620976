package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;

/** Derives ids from strings. Stateless. */
public final class SagaDigests {
  private static final int BYTES = 16;

  private SagaDigests() {}

  /**
   * Returns the id of the saga with this name and key. A store has at most one such saga at a time,
   * and the id differs between stores.
   */
  public static String sagaId(String storeSecret, String saga, String key) {
    return of(storeSecret, "saga", saga, key);
  }

  /**
   * Returns the first 16 bytes of the strings' SHA-256 digest in hexadecimal. If one of the strings
   * is secret, the result cannot be computed without it.
   */
  public static String of(String... texts) {
    MessageDigest digest = HashFunctions.newSha256();
    for (String text : texts) {
      byte[] bytes = text.getBytes(UTF_8);
      digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
      digest.update(bytes);
    }
    return HexFormat.of().formatHex(digest.digest(), 0, BYTES);
  }
}
