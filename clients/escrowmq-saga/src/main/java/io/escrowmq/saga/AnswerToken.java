package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The token with which an application answers a step later; see {@link StepCall#token}. It contains
 * only a digest of the token that the server expects in replies. A holder of this token therefore
 * cannot reply to the server directly, which would bypass the step's row in {@code escrow_step}.
 *
 * @param id the key of the step's row
 * @param proof a digest of the server's token
 */
record AnswerToken(String step, String id, String proof) {
  private static final Pattern FORM =
      Pattern.compile("([A-Za-z0-9_|-]{1,100})\\.([0-9a-f]{32})\\.([0-9a-f]{32})");
  private static final int PROOF_BYTES = 16;

  static AnswerToken of(JsonMembers command) {
    return new AnswerToken(
        command.text("step"), command.text("id"), proofOf(command.text("token")));
  }

  static AnswerToken parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      throw invalid();
    }
    return new AnswerToken(parts.group(1), parts.group(2), parts.group(3));
  }

  /**
   * Throws {@link IllegalArgumentException} unless {@code proof} is the digest of {@code
   * serverToken}.
   */
  void requireMadeFrom(String serverToken) {
    if (!MessageDigest.isEqual(proofOf(serverToken).getBytes(UTF_8), proof.getBytes(UTF_8))) {
      throw invalid();
    }
  }

  String text() {
    return step + "." + id + "." + proof;
  }

  private static IllegalArgumentException invalid() {
    return new IllegalArgumentException(
        "the token is not valid: pass the result of StepCall.token() unchanged");
  }

  private static String proofOf(String serverToken) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(serverToken.getBytes(UTF_8));
      return HexFormat.of().formatHex(digest, 0, PROOF_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the Java runtime lacks SHA-256", e);
    }
  }
}
