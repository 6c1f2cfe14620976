package io.escrowmq.sql.expression;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import java.util.HexFormat;

/** Hashes strings, for SQL functions and for shortened names and signatures. */
public final class StringHasher {
  private StringHasher() {}

  public static String hex(String algorithm, String text) {
    return HexFormat.of()
        .formatHex(HashFunctions.newDigest(algorithm).digest(text.getBytes(UTF_8)));
  }
}
